# The generated code. It is not sanitized, and its headers are SYSTEM, so no warning needs switching
# off.
set(out "${CMAKE_BINARY_DIR}/gen")
file(MAKE_DIRECTORY "${out}")
file(GLOB_RECURSE protos CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" "${CMAKE_CURRENT_SOURCE_DIR}/*.proto")
set(generated "")
foreach(proto IN LISTS protos)
  string(REGEX REPLACE "\\.proto$" "" stem "${proto}")
  file(STRINGS "${proto}" services REGEX "^service ")
  set(outputs "${out}/${stem}.pb.cc" "${out}/${stem}.pb.h")
  set(flags --cpp_out=${out})
  if(services)
    list(APPEND outputs "${out}/${stem}.grpc.pb.cc" "${out}/${stem}.grpc.pb.h")
    list(APPEND flags --grpc_out=${out} --plugin=protoc-gen-grpc=$<TARGET_FILE:gRPC::grpc_cpp_plugin>)
  endif()
  add_custom_command(OUTPUT ${outputs}
    COMMAND protobuf::protoc -I "${CMAKE_CURRENT_SOURCE_DIR}" ${flags} "${CMAKE_CURRENT_SOURCE_DIR}/${proto}"
    DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/${proto}" COMMENT "Generating the code of ${proto}" VERBATIM)
  list(APPEND generated ${outputs})
endforeach()
add_custom_target(rift_generate DEPENDS ${generated})

add_library(rift_generated INTERFACE)
add_dependencies(rift_generated rift_generate)
target_include_directories(rift_generated SYSTEM INTERFACE "${out}")
target_link_libraries(rift_generated INTERFACE rift_grpc Threads::Threads)
# Under tsan, protobuf's map fields would have one member more in our objects than in Debian's
# libprotobuf. libstdc++ must still know about the sanitizer.
if(RIFT_SANITIZE STREQUAL "thread")
  target_compile_options(rift_generated INTERFACE -U__SANITIZE_THREAD__ -D_GLIBCXX_TSAN=1)
endif()

# generated_unit(NAME OPTIONS file...) compiles these generated files as one object library.
function(generated_unit name options)
  list(TRANSFORM ARGN REPLACE ".+" "#include \"\\0.pb.cc\"\n" OUTPUT_VARIABLE includes)
  list(JOIN includes "" includes)
  file(CONFIGURE OUTPUT "${CMAKE_CURRENT_BINARY_DIR}/${name}.cc" CONTENT "${includes}")
  add_library(rift_proto_${name} OBJECT "${CMAKE_CURRENT_BINARY_DIR}/${name}.cc")
  target_link_libraries(rift_proto_${name} PRIVATE rift_generated)
  target_compile_options(rift_proto_${name} PRIVATE -fPIC -fno-semantic-interposition ${options})
endfunction()

# `rift bench` drives etcd too, so its messages are optimized like ours.
generated_unit(kv "" riftkv/v1/kv riftkv/v1/kv.grpc)
generated_unit(admin "${rift_cold}" riftkv/v1/admin riftkv/v1/admin.grpc)
generated_unit(etcd "" etcd/rpc etcd/rpc.grpc)
generated_unit(health "${rift_cold}" grpc/health/v1/health grpc/health/v1/health.grpc)
set(public $<TARGET_OBJECTS:rift_proto_kv> $<TARGET_OBJECTS:rift_proto_admin>)
set_property(GLOBAL APPEND PROPERTY RIFT_SDK_OBJECTS ${public})
add_library(rift_proto_stubs STATIC $<TARGET_OBJECTS:rift_proto_etcd> ${public} $<TARGET_OBJECTS:rift_proto_health>)
target_link_libraries(rift_proto_stubs PUBLIC rift_generated)

# The messages between nodes and on disk. src/wire encodes them by hand; tests compare the bytes.
if(RIFT_TESTS)
  generated_unit(records -O0 riftkv/internal/records)
  generated_unit(messages -O0 riftkv/internal/messages)
  generated_unit(transport -O0 riftkv/internal/transport riftkv/internal/transport.grpc)
  add_library(rift_proto_internal STATIC $<TARGET_OBJECTS:rift_proto_records> $<TARGET_OBJECTS:rift_proto_messages>
              $<TARGET_OBJECTS:rift_proto_transport>)
  target_link_libraries(rift_proto_internal PUBLIC rift_generated)
endif()
