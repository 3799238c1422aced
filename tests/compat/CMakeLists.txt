# What an earlier release offered keeps working: tests/compat/COMMIT holds what that was.
add_executable(program_317f231 317f231/program.cc)
target_link_libraries(program_317f231 PRIVATE rift_client)
target_compile_options(program_317f231 PRIVATE -O0)
rift_test_program(compat_test DEPS admin cluster SOURCES "*_test.cc" PRIVATE rift_proto_stubs nlohmann_json::nlohmann_json)
rift_entry(compat.compat_test COMMAND compat_test NEEDS compat_test rift program_317f231)

# tests/clients/test_examples.py runs these.
if(TARGET riftkv_client)
  file(GLOB examples "${CMAKE_CURRENT_SOURCE_DIR}/80f9542/examples/*.cc")
  foreach(source IN LISTS examples)
    get_filename_component(name "${source}" NAME_WE)
    add_executable(${name}_80f9542 "${source}")
    target_compile_options(${name}_80f9542 PRIVATE -O0)
    target_link_libraries(${name}_80f9542 PRIVATE riftkv::client)
  endforeach()
endif()
