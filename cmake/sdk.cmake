# libriftkv, the C++ SDK, as the target riftkv::client inside another project. This file is all that
# such a project runs, so it sets nothing global, and asks only for gRPC, protobuf, OpenSSL
# and fmt.
include("${CMAKE_CURRENT_LIST_DIR}/sdk_packages.cmake")
include("${CMAKE_CURRENT_LIST_DIR}/abseil.cmake")
include("${CMAKE_CURRENT_LIST_DIR}/sdk_library.cmake")
include("${CMAKE_CURRENT_LIST_DIR}/join.cmake")
set(riftkv_generated "${PROJECT_BINARY_DIR}/sdk_gen")

rift_join(riftkv_sources riftkv)

set(riftkv_protos "${riftkv_top}/proto/riftkv/v1/kv.proto" "${riftkv_top}/proto/riftkv/v1/admin.proto")
set(riftkv_stubs kv.pb.cc kv.grpc.pb.cc admin.pb.cc admin.grpc.pb.cc)
list(TRANSFORM riftkv_stubs PREPEND "${riftkv_generated}/riftkv/v1/")
list(TRANSFORM riftkv_stubs REPLACE "\\.cc$" ".h" OUTPUT_VARIABLE riftkv_stub_headers)
file(MAKE_DIRECTORY "${riftkv_generated}")
add_custom_command(OUTPUT ${riftkv_stubs} ${riftkv_stub_headers}
  COMMAND protobuf::protoc -I "${riftkv_top}/proto" "--cpp_out=${riftkv_generated}" "--grpc_out=${riftkv_generated}"
          "--plugin=protoc-gen-grpc=$<TARGET_FILE:gRPC::grpc_cpp_plugin>" ${riftkv_protos}
  DEPENDS ${riftkv_protos} VERBATIM)

rift_sdk_library(${riftkv_sources} ${riftkv_stubs})
# BEFORE: the other project's include_directories() may have a base/time.h of its own.
target_include_directories(riftkv_client BEFORE PRIVATE "${riftkv_top}/src" "${riftkv_top}")
target_include_directories(riftkv_client SYSTEM PRIVATE "${riftkv_generated}")
target_compile_options(riftkv_client PRIVATE -w)  # the modules are built with all warnings

find_path(RIFT_XXHASH_INCLUDE xxhash.h)
if(RIFT_XXHASH_INCLUDE)
  target_include_directories(riftkv_client SYSTEM PRIVATE "${RIFT_XXHASH_INCLUDE}")
else()
  target_include_directories(riftkv_client PRIVATE "${CMAKE_CURRENT_LIST_DIR}/fallback/xxhash")
endif()

find_path(RIFT_EXPECTED_INCLUDE tl/expected.hpp)
if(RIFT_EXPECTED_INCLUDE)
  target_include_directories(riftkv_client SYSTEM PRIVATE "${RIFT_EXPECTED_INCLUDE}")
else()
  try_compile(riftkv_has_std_expected SOURCE_FROM_CONTENT expected.cc
              "#include <expected>\nint main() { return *std::expected<int, int>(0); }" CXX_STANDARD 23 NO_CACHE)
  if(NOT riftkv_has_std_expected)
    message(FATAL_ERROR "riftkv needs std::expected (g++ 12 has it) or tl-expected (Debian: libexpected-dev)")
  endif()
  set_target_properties(riftkv_client PROPERTIES CXX_STANDARD 23)
  target_include_directories(riftkv_client PRIVATE "${CMAKE_CURRENT_LIST_DIR}/fallback/expected")
endif()

# client/client.h, the SDK of earlier releases. Its headers need tl-expected, as they always did.
if(RIFT_EXPECTED_INCLUDE)
  add_library(rift_client INTERFACE)
  add_library(rift::client ALIAS rift_client)
  target_include_directories(rift_client INTERFACE "${riftkv_top}/src" "${RIFT_EXPECTED_INCLUDE}")
  target_link_libraries(rift_client INTERFACE riftkv_client fmt::fmt)
endif()
