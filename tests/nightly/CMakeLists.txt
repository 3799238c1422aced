# What only shows after minutes, or with gigabytes. `scripts/nightly` builds and runs it.
if(NOT RIFT_SANITIZE)
  rift_test_program(long_test DEPS client admin cluster SOURCES long_test.cc PRIVATE nlohmann_json::nlohmann_json)
  rift_entry(nightly.long_test COMMAND long_test NEEDS long_test rift ALONE TIMEOUT 3600)
  rift_test_program(hour_test DEPS chaos_report SOURCES hour_test.cc)
  rift_entry(nightly.hour_test COMMAND hour_test NEEDS hour_test ALONE)
  set_target_properties(long_test hour_test PROPERTIES EXCLUDE_FROM_ALL ON)
endif()
