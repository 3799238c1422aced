rift_test_program(sim_test SOURCES "*_test.cc" DEPS chaos_run)
foreach(name stories judges administrator merge_experiments split_brain)
  rift_test_file(sim.${name} sim_test ${name}_test.cc BUSY)
endforeach()
rift_test_file(sim.rows sim_test rows_test.cc BUSY LONG)

# Every run has the first seeds. The long entries have 500, and demand that the rare branches were
# reached.
foreach(name seeds mixed)
  rift_test_file(sim.${name} sim_test ${name}_test.cc BUSY SECONDS 60)
  set_property(TEST sim.${name} APPEND PROPERTY ENVIRONMENT RIFT_SIM_SEEDS=20)
  if(NOT RIFT_SANITIZE)
    rift_test_file(sim.${name}.long sim_test ${name}_test.cc BUSY LONG TIMEOUT 2400)
  endif()
endforeach()
