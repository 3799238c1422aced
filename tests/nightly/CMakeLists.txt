# What only shows after minutes, or with gigabytes: `scripts/nightly` runs it.
if(TARGET rift AND NOT RIFT_SANITIZE)
  rift_test(long_test LABEL nightly DEPS client cluster SOURCES "${CMAKE_CURRENT_SOURCE_DIR}/long_test.cc" TIMEOUT 3600)
  add_dependencies(long_test rift)
  set_tests_properties(nightly.long_test PROPERTIES RUN_SERIAL ON)
  rift_test(hour_test LABEL nightly DEPS chaos_report SOURCES "${CMAKE_CURRENT_SOURCE_DIR}/hour_test.cc"
            PRIVATE "${RIFT_JEMALLOC_LIBRARY}" TIMEOUT 600)  # the allocator of `rift`
  set_tests_properties(nightly.hour_test PROPERTIES RUN_SERIAL ON)
endif()
