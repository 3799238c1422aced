# Several programs, so that two cores share them.
rift_test(sim_test LABEL sim SOURCES "${CMAKE_CURRENT_SOURCE_DIR}/seeds_test.cc" "${CMAKE_CURRENT_SOURCE_DIR}/split_brain_test.cc"
          DEPS chaos_run TIMEOUT 1200)
rift_test(sim_rows_test LABEL sim SOURCES "${CMAKE_CURRENT_SOURCE_DIR}/rows_test.cc" "${CMAKE_CURRENT_SOURCE_DIR}/stories_test.cc"
          "${CMAKE_CURRENT_SOURCE_DIR}/judges_test.cc" "${CMAKE_CURRENT_SOURCE_DIR}/administrator_test.cc"
          "${CMAKE_CURRENT_SOURCE_DIR}/merge_experiments_test.cc"
          DEPS chaos_run TIMEOUT 1200)
rift_test(sim_mixed_test LABEL sim SOURCES "${CMAKE_CURRENT_SOURCE_DIR}/mixed_test.cc" DEPS chaos_run TIMEOUT 1200)
