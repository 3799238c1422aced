# The libraries, found once: Debian's or conda-forge's.
include(sdk_packages)  # gRPC, protobuf, fmt and xxHash
include(abseil)
find_package(RocksDB CONFIG REQUIRED)
find_package(OpenSSL REQUIRED COMPONENTS Crypto SSL)
find_package(Iconv REQUIRED)
find_package(ZLIB REQUIRED)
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

# A program with the property RIFT_STATIC_RPC links gRPC, protobuf and absl statically, where their
# archives are installed. In their shared libraries, each call and each thread-local variable goes
# through a table: that is a quarter of the CPU of a gRPC call. OpenSSL and the other libraries
# beneath gRPC stay shared, so that the system's updates reach them. RE2 is static too, because
# its shared library would load a second Abseil.
find_package(PkgConfig REQUIRED)
get_target_property(grpc_library gRPC::grpc++ LOCATION)
cmake_path(GET grpc_library PARENT_PATH grpc_folder)
set(is_static 0)
if(EXISTS "${grpc_folder}/libgrpc++.a")
  # One call: each takes seconds on Debian 13, and pkg_check_modules() makes more than a dozen.
  execute_process(COMMAND "${PKG_CONFIG_EXECUTABLE}" --static --libs-only-l grpc++ protobuf re2
                  OUTPUT_VARIABLE rpc_libraries COMMAND_ERROR_IS_FATAL ANY)
  separate_arguments(rpc_libraries UNIX_COMMAND "${rpc_libraries}")
  list(TRANSFORM rpc_libraries REPLACE "^-l" "")
  set(static_rpc "")
  foreach(library grpc++_reflection ${rpc_libraries})
    if(library MATCHES "^(grpc|gpr|upb|utf8_|absl|address_sorting|protobuf|re2)" AND EXISTS "${grpc_folder}/lib${library}.a")
      set(library ":lib${library}.a")
    endif()
    list(APPEND static_rpc "-l${library}")
  endforeach()
  list(REMOVE_DUPLICATES static_rpc)
  list(JOIN static_rpc " " static_rpc)
  set(rift_static_rpc "-Wl,--start-group ${static_rpc} -Wl,--end-group")
  set(is_static "$<BOOL:$<TARGET_PROPERTY:RIFT_STATIC_RPC>>")
endif()
add_library(rift_protobuf INTERFACE)
target_link_libraries(rift_protobuf INTERFACE "$<$<NOT:${is_static}>:protobuf::libprotobuf>"
                      "$<${is_static}:${rift_static_rpc}>")
add_library(rift_grpc INTERFACE)
target_link_libraries(rift_grpc INTERFACE rift_protobuf "$<$<NOT:${is_static}>:gRPC::grpc++;gRPC::grpc++_reflection>")

if(gRPC_VERSION VERSION_GREATER_EQUAL 1.65)
  target_compile_definitions(rift_grpc INTERFACE RIFT_GRPC_LOGS_WITH_ABSEIL)
  target_link_libraries(rift_grpc INTERFACE absl::log_globals)
endif()

# Only for speed: see src/engine/checksum.cc.
add_library(rift_rocksdb INTERFACE)
target_link_libraries(rift_rocksdb INTERFACE RocksDB::rocksdb)
set(crc _ZN7rocksdb6crc32c6ExtendEjPKcm)
include(CheckCXXSourceCompiles)
include(CMakePushCheckState)
cmake_push_check_state(RESET)
set(CMAKE_REQUIRED_LIBRARIES RocksDB::rocksdb)
check_cxx_source_compiles("extern \"C\" void ${crc}(); int main() { ${crc}(); }" RIFT_WRAPS_ROCKSDB_CRC)
cmake_pop_check_state()
if(RIFT_WRAPS_ROCKSDB_CRC)
  target_link_options(rift_rocksdb INTERFACE "LINKER:--wrap=${crc},--undefined=__wrap_${crc}")
endif()

find_path(RIFT_ASIO_INCLUDE asio.hpp REQUIRED)
add_library(rift_asio INTERFACE)
target_include_directories(rift_asio SYSTEM INTERFACE "${RIFT_ASIO_INCLUDE}")
target_compile_definitions(rift_asio INTERFACE ASIO_STANDALONE ASIO_NO_DEPRECATED)

find_path(RIFT_XXHASH_INCLUDE xxhash.h REQUIRED)
add_library(rift_xxhash INTERFACE)
target_include_directories(rift_xxhash SYSTEM INTERFACE "${RIFT_XXHASH_INCLUDE}")
target_link_libraries(rift_xxhash INTERFACE riftkv::xxhash)

# The Redis client of experiments.
find_path(RIFT_HIREDIS_INCLUDE hiredis/hiredis.h REQUIRED)
find_library(RIFT_HIREDIS_LIBRARY hiredis REQUIRED)
add_library(rift_hiredis INTERFACE)
target_include_directories(rift_hiredis SYSTEM INTERFACE "${RIFT_HIREDIS_INCLUDE}")
target_link_libraries(rift_hiredis INTERFACE "${RIFT_HIREDIS_LIBRARY}")

# Redis scripts are written in Lua 5.1.
pkg_search_module(RIFT_LUA REQUIRED QUIET IMPORTED_TARGET lua5.1 lua-5.1 lua<5.2)
add_library(rift_lua ALIAS PkgConfig::RIFT_LUA)

# The allocator of the program: RocksDB, gRPC and the shard allocate for every operation. Nothing includes its header.
find_library(RIFT_JEMALLOC_LIBRARY jemalloc REQUIRED)

find_library(RIFT_EDIT_LIBRARY edit REQUIRED)
add_library(rift_edit INTERFACE)
target_link_libraries(rift_edit INTERFACE "${RIFT_EDIT_LIBRARY}")

# Like warnings, the check of format strings is for those who edit the code. Later releases of fmt
# do not have this switch.
if(NOT RIFT_WERROR AND fmt_VERSION VERSION_LESS 11)
  target_compile_definitions(rift_flags INTERFACE FMT_CONSTEVAL=)
endif()
