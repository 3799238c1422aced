# libriftkv, the C++ SDK, as the target riftkv::client. This file is all that another project runs,
# so it sets nothing global, and asks only for gRPC, protobuf and fmt.
include("${CMAKE_CURRENT_LIST_DIR}/sdk_packages.cmake")
include("${CMAKE_CURRENT_LIST_DIR}/join.cmake")
set(riftkv_top "${PROJECT_SOURCE_DIR}")
set(riftkv_generated "${PROJECT_BINARY_DIR}/sdk_gen")

# The rooms of the client whole, and of the lower ones what they use. The test link.libriftkv fails
# if a file is missing here.
file(GLOB riftkv_sources CONFIGURE_DEPENDS "${riftkv_top}/src/sdk/*.cc" "${riftkv_top}/src/client/*.cc"
     "${riftkv_top}/src/caller/*.cc")
# AdminClient would bring gRPC's health protocol, which clashes with a program's own copy of it.
list(REMOVE_ITEM riftkv_sources "${riftkv_top}/src/client/admin.cc")
foreach(file
    base/address base/assert base/coding base/hash base/ids base/node_list base/outcome base/rng base/utf8
    topology/catalog topology/owners topology/moves topology/verify topology/durability topology/address
    kv/map_age kv/position kv/request kv/request_id kv/token kv/weight
    history/history history/json history/record history/text history/writer
    rpc/catalog rpc/keepalive rpc/kv_replies rpc/kv_requests rpc/loop rpc/tls
    rpc/txn_messages)
  list(APPEND riftkv_sources "${riftkv_top}/src/${file}.cc")
endforeach()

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

add_library(riftkv_client STATIC ${riftkv_sources} ${riftkv_stubs})
add_library(riftkv::client ALIAS riftkv_client)
set_target_properties(riftkv_client PROPERTIES OUTPUT_NAME riftkv EXPORT_NAME client POSITION_INDEPENDENT_CODE ON)
target_compile_features(riftkv_client PUBLIC cxx_std_20)
# BEFORE: the other project's include_directories() may have a base/time.h of its own.
target_include_directories(riftkv_client BEFORE PRIVATE "${riftkv_top}/src" "${riftkv_top}")
target_include_directories(riftkv_client PUBLIC "$<BUILD_INTERFACE:${riftkv_top}/include>")
target_include_directories(riftkv_client SYSTEM PRIVATE "${riftkv_generated}")
target_compile_options(riftkv_client PRIVATE -w)  # the rooms are built with all warnings
target_link_libraries(riftkv_client PRIVATE gRPC::grpc++ protobuf::libprotobuf fmt::fmt riftkv::xxhash Threads::Threads)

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
if(RIFT_EXPECTED_INCLUDE AND NOT PROJECT_IS_TOP_LEVEL)
  add_library(rift_client INTERFACE)
  add_library(rift::client ALIAS rift_client)
  target_include_directories(rift_client INTERFACE "${riftkv_top}/src" "${RIFT_EXPECTED_INCLUDE}")
  target_link_libraries(rift_client INTERFACE riftkv_client fmt::fmt)
endif()
