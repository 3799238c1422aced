# Two targets, so that wire links without gRPC: messages (protobuf only) and stubs (gRPC). Generated code is unsanitised and
# its headers are SYSTEM, so no warning needs switching off.
set(out "${CMAKE_BINARY_DIR}/gen")
file(MAKE_DIRECTORY "${out}")
file(GLOB_RECURSE protos CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" "${CMAKE_CURRENT_SOURCE_DIR}/*.proto")

set(message_sources "")
set(stub_sources "")
foreach(proto IN LISTS protos)
  string(REGEX REPLACE "\\.proto$" "" stem "${proto}")
  file(STRINGS "${proto}" services REGEX "^service ")
  set(outputs "${out}/${stem}.pb.cc" "${out}/${stem}.pb.h")
  set(flags --cpp_out=${out})
  list(APPEND message_sources "${out}/${stem}.pb.cc")
  if(services)
    list(APPEND outputs "${out}/${stem}.grpc.pb.cc" "${out}/${stem}.grpc.pb.h")
    list(APPEND flags --grpc_out=${out} --plugin=protoc-gen-grpc=$<TARGET_FILE:gRPC::grpc_cpp_plugin>)
    list(APPEND stub_sources "${out}/${stem}.grpc.pb.cc")
  endif()
  add_custom_command(OUTPUT ${outputs}
    COMMAND protobuf::protoc -I "${CMAKE_CURRENT_SOURCE_DIR}" ${flags} "${CMAKE_CURRENT_SOURCE_DIR}/${proto}"
    DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/${proto}" VERBATIM)
endforeach()

add_library(rift_proto_messages STATIC ${message_sources})
target_include_directories(rift_proto_messages SYSTEM PUBLIC "${out}")
target_link_libraries(rift_proto_messages PUBLIC rift_protobuf Threads::Threads)
add_library(rift_proto_stubs STATIC ${stub_sources})
target_link_libraries(rift_proto_stubs PUBLIC rift_proto_messages rift_grpc)
# Under tsan protobuf's map fields would have a member more in our objects than in Debian's libprotobuf. libstdc++ still knows.
if(RIFT_SANITIZE STREQUAL "thread")
  target_compile_options(rift_proto_messages INTERFACE -U__SANITIZE_THREAD__ -D_GLIBCXX_TSAN=1)
endif()
# Sources that include generated headers must wait for protoc.
set_target_properties(rift_proto_messages rift_proto_stubs PROPERTIES LINKER_LANGUAGE CXX)
