# Real processes: the built `rift` binary, its supervisor, its proxies. They measure time, so ctest runs them alone.
if(TARGET rift)
  set(with_proxies answers chaos cli exit_code fault_verbs files merge redis_experiment story watch)
  if(NOT RIFT_SANITIZE)  # its figures are times: instrumented, they are those of the instrument
    list(APPEND with_proxies trial far expiry)
  endif()
  foreach(name IN LISTS with_proxies)
    rift_test(${name}_integration_test LABEL integration DEPS chaos_live chaos_report client cluster
              SOURCES "${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.cc" PRIVATE rift_proto_stubs nlohmann_json::nlohmann_json TIMEOUT 300)
    if(TARGET ${name}_integration_test)
      add_dependencies(${name}_integration_test rift)
      set_tests_properties(integration.${name}_integration_test PROPERTIES RUN_SERIAL ON)
    endif()
  endforeach()
  # Nodes without proxies, seen from their ports and their disks.
  set(without_proxies members snapshot stop kill node_faults pause exactly_once refusal outside_bytes damage limit face lock_job
      lock_terminal rebalance rot sdk shards)
  if(NOT RIFT_SANITIZE)  # most of these measure memory, disk space, open files or times
    list(APPEND without_proxies lost_store folders crowd address moved burst full_disk)
  endif()
  foreach(name IN LISTS without_proxies)
    rift_test(${name}_integration_test LABEL integration DEPS client cluster wire
              SOURCES "${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.cc" PRIVATE rift_proto_stubs nlohmann_json::nlohmann_json TIMEOUT 300)
    if(TARGET ${name}_integration_test)
      add_dependencies(${name}_integration_test rift)
      set_tests_properties(integration.${name}_integration_test PROPERTIES RUN_SERIAL ON)
    endif()
  endforeach()
  target_link_libraries(sdk_integration_test PRIVATE rift_sdk)
  target_link_libraries(merge_integration_test PRIVATE rift_sdk)
  target_link_libraries(rebalance_integration_test PRIVATE rift_bench)
  if(TARGET address_integration_test)
    add_library(two_networks MODULE "${CMAKE_CURRENT_SOURCE_DIR}/two_networks.cc")
    set_target_properties(two_networks PROPERTIES LIBRARY_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/tests")
    add_dependencies(address_integration_test two_networks)
  endif()
endif()
