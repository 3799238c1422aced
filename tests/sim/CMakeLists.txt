rift_test_program(sim_test SOURCES "*_test.cc" DEPS chaos_storm engine)
file(GLOB names RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" *_test.cc)
list(TRANSFORM names REPLACE "_test\\.cc$" "")
list(REMOVE_ITEM names engine rows seeds mixed rolling regional transactions scripts outages)
foreach(name IN LISTS names)
  rift_test_file(sim.${name} sim_test ${name}_test.cc BUSY)
endforeach()
rift_test_file(sim.engine sim_test engine_test.cc SECONDS 20)
rift_test_file(sim.rows sim_test rows_test.cc BUSY LONG SECONDS 240)

# Every run has the first seeds. The long entries have many more, and demand that the rare
# branches were reached.
foreach(name seeds mixed rolling regional transactions scripts outages)
  set(seeds 20)
  if(name MATCHES "transactions|scripts|outages")
    set(seeds 8)
  endif()
  rift_test_file(sim.${name} sim_test ${name}_test.cc BUSY SECONDS 60)
  if(NOT RIFT_SANITIZE)  # under a sanitizer, scripts/test sets the number
    set_property(TEST sim.${name} APPEND PROPERTY ENVIRONMENT RIFT_SIM_SEEDS=${seeds})
    rift_test_file(sim.${name}.long sim_test ${name}_test.cc BUSY LONG TIMEOUT 2400)
  endif()
endforeach()
