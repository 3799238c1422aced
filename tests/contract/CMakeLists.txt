# One suite for each port, run against every implementation of it. So the simulator's stand-ins
# behave like the real ones.
function(contract name files module kind)
  rift_test_program(${name}_contract_test SOURCES ${files} DEPS ${module})
  rift_entry(contract.${name} COMMAND ${name}_contract_test NEEDS ${name}_contract_test ${kind} ${ARGN})
endfunction()
contract(storage "storage_*_test.cc" engine THREADS)
contract(network "network_*_test.cc" transport THREADS)
contract(sim_storage sim_storage_test.cc chaos_sim BUSY)
contract(sim_network sim_network_test.cc chaos_sim BUSY)
contract(large_values large_values_test.cc "cp;engine;kit" THREADS)
