# What libriftkv consists of, in this project and inside another one.
set(riftkv_top "${PROJECT_SOURCE_DIR}")

# The modules of the client whole, and of the lower ones what they use. The test link.libriftkv fails
# if a file is missing here.
file(GLOB riftkv_sources CONFIGURE_DEPENDS "${riftkv_top}/src/sdk/*.cc" "${riftkv_top}/src/client/*.cc"
     "${riftkv_top}/src/caller/*.cc")
# AdminClient would bring gRPC's health protocol, which clashes with a program's own copy of it.
list(REMOVE_ITEM riftkv_sources "${riftkv_top}/src/client/admin.cc")
foreach(file
    base/address base/assert base/coding base/hash base/ids base/node_list base/outcome base/rng base/text base/utf8
    topology/catalog topology/owners topology/partitioner topology/moves topology/verify topology/durability topology/address
    topology/regions topology/region_copies
    kv/bulk kv/map_age kv/position kv/request kv/request_id kv/retry kv/token kv/weight
    history/history history/json history/record history/text history/txn history/writer
    rpc/catalog rpc/keepalive rpc/kv_replies rpc/kv_requests rpc/loop rpc/tls
    rpc/txn_messages)
  list(APPEND riftkv_sources "${riftkv_top}/src/${file}.cc")
endforeach()

# rift_sdk_library(source or object...) adds the target riftkv::client.
function(rift_sdk_library)
  add_library(riftkv_client STATIC ${ARGN})
  add_library(riftkv::client ALIAS riftkv_client)
  set_target_properties(riftkv_client PROPERTIES OUTPUT_NAME riftkv EXPORT_NAME client POSITION_INDEPENDENT_CODE ON
                                                 LINKER_LANGUAGE CXX)
  target_compile_features(riftkv_client PUBLIC cxx_std_20)
  target_include_directories(riftkv_client PUBLIC "$<BUILD_INTERFACE:${riftkv_top}/include>")
  target_link_libraries(riftkv_client PRIVATE gRPC::grpc++ protobuf::libprotobuf fmt::fmt riftkv::xxhash
                                              OpenSSL::Crypto Threads::Threads)
endfunction()
