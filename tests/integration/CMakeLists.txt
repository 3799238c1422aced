# Real processes: the built `rift`, its supervisor and its proxies. The tests of ../e2e use it as a
# person does, from a shell. All are one program, so each file has a namespace of its own.
set(patterns "*_test.cc" "../e2e/*_test.cc")
rift_test_program(integration_test SOURCES ${patterns} DEPS chaos_live chaos_report client cluster wire sdk bench
                  PRIVATE rift_proto_stubs rift_proto_internal nlohmann_json::nlohmann_json)
target_sources(integration_test PRIVATE test_host.cc)
foreach(preloaded two_networks test_host)
  add_library(${preloaded} MODULE ${preloaded}.cc)
  set_target_properties(${preloaded} PROPERTIES LIBRARY_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/tests")
endforeach()
add_dependencies(integration_test rift two_networks test_host)

# Each file is one entry in ctest, with these options (cmake/rift_test.cmake).
set(options_of_answers SECONDS 40)
set(options_of_burst ALONE)  # a node drops a client that other tests keep from reading
set(options_of_chaos SECONDS 40)
set(options_of_cli_faults SECONDS 35)
set(options_of_expiry ALONE)
set(options_of_far ALONE LONG)
set(options_of_folders SECONDS 40)
set(options_of_large_cluster ALONE)  # its nodes would starve the other tests
set(options_of_lock_terminal SECONDS 40)
set(options_of_members SECONDS 45)
set(options_of_rebalance SECONDS 35)
set(options_of_redis_experiment ALONE)  # on a busy machine, a short run is inconclusive
set(options_of_story SECONDS 30)
set(options_of_trial ALONE LONG)

# These cases have a second entry, NAME.timed: they judge a time, or how well clients are served.
set(timed_in_cli_faults "CliTest.AMinorityRefusesInCp*")
set(timed_in_moved "Named.ANodeWhoseNameLeads*")
set(timed_in_redis_experiment "RedisExperiment.ASplitGives*")
set(timed_in_story "Story.ASplitOfFive*")
# These have a second entry, NAME.long.
set(long_in_chaos "Chaos.ASplitIsJudgedInBothModes*:Chaos.TheSimulatedClusterServes*:Chaos.OrdinaryExperiments*:Chaos.TheSameFile*")
set(long_in_large_cluster "LargeCluster.ThirtyTwoNodes*")
set(options_of_large_cluster_long ALONE)
set(long_in_story "Story.ARunWithTooLittleEvidence*")
set(options_of_story_long ALONE)
set(options_of_redis_experiment_timed LONG)

# These measure memory, disk space, open files or times, which a sanitizer would falsify.
set(only_without_sanitizer trial far expiry lost_store folders crowd address moved burst full_disk large_cluster)

file(GLOB files CONFIGURE_DEPENDS ${patterns})
foreach(file IN LISTS files)
  string(REGEX MATCH "(([a-z0-9]+)/([a-z0-9_]+)_test\\.cc)$" file "${file}")
  set(name ${CMAKE_MATCH_3})
  set(entry ${CMAKE_MATCH_2}.${name})
  if(RIFT_SANITIZE AND name IN_LIST only_without_sanitizer)
    continue()
  endif()
  rift_test_file(${entry} integration_test ${file} "--gtest_filter=-${timed_in_${name}}:${long_in_${name}}" ${options_of_${name}})
  if(timed_in_${name})
    rift_test_file(${entry}.timed integration_test ${file} "--gtest_filter=${timed_in_${name}}" ALONE
                   ${options_of_${name}_timed})
  endif()
  if(long_in_${name})
    rift_test_file(${entry}.long integration_test ${file} "--gtest_filter=${long_in_${name}}" LONG
                   ${options_of_${name}_long})
  endif()
endforeach()
