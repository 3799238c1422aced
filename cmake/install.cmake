# What `cmake --install` installs, in two components. `cpack` makes a Debian package of each.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)
set(made "${CMAKE_BINARY_DIR}/packaging")
set(given "${CMAKE_SOURCE_DIR}/packaging")
file(MAKE_DIRECTORY "${made}")

# The program.
set(printed "${made}/rift.1.gz" "${made}/rift.bash" "${made}/_rift" "${made}/rift.fish" "${made}/node.toml")
add_custom_command(OUTPUT ${printed}
  COMMAND rift manual > rift.1
  COMMAND gzip -9nf rift.1
  COMMAND rift completion bash > rift.bash
  COMMAND rift completion zsh > _rift
  COMMAND rift completion fish > rift.fish
  COMMAND rift config default > node.toml
  WORKING_DIRECTORY "${made}" DEPENDS rift)
add_custom_target(manual ALL DEPENDS ${printed})
install(TARGETS rift COMPONENT program)
install(FILES "${made}/rift.1.gz" DESTINATION "${CMAKE_INSTALL_MANDIR}/man1" COMPONENT program)
install(FILES "${made}/rift.bash" RENAME rift DESTINATION "${CMAKE_INSTALL_DATADIR}/bash-completion/completions"
        COMPONENT program)
install(FILES "${given}/riftkv.service" DESTINATION lib/systemd/system COMPONENT program)
install(FILES "${made}/_rift" DESTINATION "${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions" COMPONENT program)
install(FILES "${made}/rift.fish" DESTINATION "${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d" COMPONENT program)
install(FILES "${made}/node.toml" DESTINATION "${CMAKE_INSTALL_DATADIR}/riftkv" COMPONENT program)
install(DIRECTORY cluster/deploy DESTINATION "${CMAKE_INSTALL_DATADIR}/riftkv" COMPONENT program)
install(DIRECTORY proto/riftkv/v1 DESTINATION "${CMAKE_INSTALL_DATADIR}/riftkv/proto/riftkv" COMPONENT program)
# The manual. A program that is installed has no other.
install(DIRECTORY docs/ DESTINATION "${CMAKE_INSTALL_DOCDIR}" COMPONENT program)
install(FILES CHANGELOG.md DESTINATION "${CMAKE_INSTALL_DOCDIR}" COMPONENT program)

# The SDK.
set(package_dir "${CMAKE_INSTALL_LIBDIR}/cmake/riftkv")
install(TARGETS riftkv_client EXPORT riftkv ARCHIVE COMPONENT sdk INCLUDES DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}")
install(DIRECTORY include/riftkv DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}" COMPONENT sdk)
install(EXPORT riftkv NAMESPACE riftkv:: FILE riftkv-targets.cmake DESTINATION "${package_dir}" COMPONENT sdk)
# Not SameMajorVersion: programs that ask for 0.1 build with 1.x.
write_basic_package_version_file("${made}/riftkv-config-version.cmake" COMPATIBILITY AnyNewerVersion)
install(FILES "${given}/riftkv-config.cmake" "${made}/riftkv-config-version.cmake" cmake/sdk_packages.cmake
        DESTINATION "${package_dir}" COMPONENT sdk)
# Relative to the file itself, so that it is right under every prefix.
file(RELATIVE_PATH includes_from_pc "${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig" "${CMAKE_INSTALL_FULL_INCLUDEDIR}")
configure_file("${given}/riftkv.pc.in" "${made}/riftkv.pc" @ONLY)
install(FILES "${made}/riftkv.pc" DESTINATION "${CMAKE_INSTALL_LIBDIR}/pkgconfig" COMPONENT sdk)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_CONTACT "The RiftKV project")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "replicated key-value store whose keyspaces choose their side of CAP")
set(CPACK_STRIP_FILES ON)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PROGRAM_PACKAGE_NAME riftkv)
set(CPACK_DEBIAN_PROGRAM_PACKAGE_SECTION database)
set(CPACK_DEBIAN_PROGRAM_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PROGRAM_PACKAGE_DEPENDS passwd)
set(CPACK_DEBIAN_PROGRAM_PACKAGE_CONTROL_EXTRA "${given}/postinst")
set(CPACK_DEBIAN_PROGRAM_DESCRIPTION "The program rift: nodes, local clusters, experiments and checkers.")
set(CPACK_DEBIAN_SDK_PACKAGE_NAME libriftkv-dev)
set(CPACK_DEBIAN_SDK_PACKAGE_SECTION libdevel)
# gRPC's CMake package does not load without its plugins.
set(CPACK_DEBIAN_SDK_PACKAGE_DEPENDS "libgrpc++-dev, libprotobuf-dev, protobuf-compiler-grpc, libfmt-dev, libxxhash-dev")
set(CPACK_DEBIAN_SDK_DESCRIPTION "The C++ SDK: library, headers, CMake package and pkg-config file.")
include(CPack)
