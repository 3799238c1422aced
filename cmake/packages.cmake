# Debian 12's packages, found once. Protobuf by find module, and before gRPC: gRPC's config would pull a broken one.
find_package(Protobuf MODULE REQUIRED)
find_package(gRPC CONFIG REQUIRED)
find_package(RocksDB CONFIG REQUIRED)
find_package(OpenSSL REQUIRED COMPONENTS Crypto SSL)
find_package(fmt CONFIG REQUIRED)
find_package(spdlog CONFIG REQUIRED)
find_package(tl-expected CONFIG REQUIRED)
find_package(tomlplusplus CONFIG REQUIRED)
find_package(CLI11 CONFIG REQUIRED)
find_package(nlohmann_json CONFIG REQUIRED)
find_package(prometheus-cpp CONFIG REQUIRED COMPONENTS core)
if(RIFT_TESTS)
  find_package(GTest CONFIG REQUIRED)
  find_package(rapidcheck CONFIG REQUIRED)
endif()

# A program with the property RIFT_STATIC_RPC links gRPC, protobuf and absl statically. In their shared libraries, each
# call and each thread-local variable goes through a table: that is a quarter of the CPU of a gRPC call. OpenSSL and the
# other libraries beneath gRPC stay shared, so that the system's updates reach them.
find_package(PkgConfig REQUIRED)
pkg_check_modules(RIFT_RPC REQUIRED QUIET grpc++ protobuf)
set(static_rpc grpc++_reflection ${RIFT_RPC_STATIC_LIBRARIES})
list(REMOVE_DUPLICATES static_rpc)
list(TRANSFORM static_rpc REPLACE "^((grpc|gpr|upb|absl|address_sorting|protobuf).*)" ":lib\\1.a")
list(TRANSFORM static_rpc PREPEND "-l")
list(JOIN static_rpc " " static_rpc)
set(is_static "$<BOOL:$<TARGET_PROPERTY:RIFT_STATIC_RPC>>")
add_library(rift_protobuf INTERFACE)
target_link_libraries(rift_protobuf INTERFACE "$<$<NOT:${is_static}>:protobuf::libprotobuf>"
                      "$<${is_static}:-Wl,--start-group ${static_rpc} -Wl,--end-group>")
add_library(rift_grpc INTERFACE)
target_link_libraries(rift_grpc INTERFACE rift_protobuf "$<$<NOT:${is_static}>:gRPC::grpc++;gRPC::grpc++_reflection>")

find_path(RIFT_ASIO_INCLUDE asio.hpp REQUIRED)
add_library(rift_asio INTERFACE)
target_include_directories(rift_asio SYSTEM INTERFACE "${RIFT_ASIO_INCLUDE}")
target_compile_definitions(rift_asio INTERFACE ASIO_STANDALONE ASIO_NO_DEPRECATED)

find_path(RIFT_XXHASH_INCLUDE xxhash.h REQUIRED)
find_library(RIFT_XXHASH_LIBRARY xxhash REQUIRED)
add_library(rift_xxhash INTERFACE)
target_include_directories(rift_xxhash SYSTEM INTERFACE "${RIFT_XXHASH_INCLUDE}")
target_link_libraries(rift_xxhash INTERFACE "${RIFT_XXHASH_LIBRARY}")

find_path(RIFT_CIVETWEB_INCLUDE civetweb.h REQUIRED)
find_library(RIFT_CIVETWEB_LIBRARY civetweb REQUIRED)
add_library(rift_civetweb INTERFACE)
target_include_directories(rift_civetweb SYSTEM INTERFACE "${RIFT_CIVETWEB_INCLUDE}")
target_link_libraries(rift_civetweb INTERFACE "${RIFT_CIVETWEB_LIBRARY}")

# The Redis client of experiments.
pkg_check_modules(RIFT_HIREDIS REQUIRED QUIET IMPORTED_TARGET hiredis)
add_library(rift_hiredis ALIAS PkgConfig::RIFT_HIREDIS)

# The version of Lua that Redis scripts are written in, built as C++: its errors unwind the stack.
pkg_check_modules(RIFT_LUA REQUIRED QUIET IMPORTED_TARGET lua5.1-c++)
add_library(rift_lua ALIAS PkgConfig::RIFT_LUA)

# The allocator of the program: RocksDB, gRPC and the shard allocate for every operation. Nothing includes its header.
find_library(RIFT_JEMALLOC_LIBRARY jemalloc REQUIRED)

find_library(RIFT_EDIT_LIBRARY edit REQUIRED)
add_library(rift_edit INTERFACE)
target_link_libraries(rift_edit INTERFACE "${RIFT_EDIT_LIBRARY}")
