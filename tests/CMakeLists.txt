# Where this build lives (tests/places.h), for tests that start programs or read files of the repository.
file(CONFIGURE OUTPUT "${CMAKE_BINARY_DIR}/places.cc" CONTENT [[
#include "tests/places.h"
namespace rift::places {
std::string source_dir() { return "@CMAKE_SOURCE_DIR@"; }
std::string binary_dir() { return "@CMAKE_BINARY_DIR@"; }
}
]] @ONLY)
add_library(rift_test_support STATIC "${CMAKE_BINARY_DIR}/places.cc" json_schema.cc)
target_link_libraries(rift_test_support PRIVATE rift_flags nlohmann_json::nlohmann_json)
add_library(rift_test_main STATIC main.cc)
target_link_libraries(rift_test_main PRIVATE rift_flags GTest::gmock)
foreach(library rift_test_support rift_test_main)
  target_compile_options(${library} PRIVATE -O0)
endforeach()

# tests/kit: the Turn over a map and message builders that every unit test may use.
rift_module(kit DIR tests/kit DEPS env topology kv replica wire)

# One program for each module, from tests/unit/MODULE. The tests of a module share its *_support.cc.
get_property(modules GLOBAL PROPERTY RIFT_MODULES)
set(with_kit kv replica cp ap node caller)
set(with_threads reactor engine transport rpc api client server admin cluster chaos_live chaos_lab_host chaos_stores)
set(with_real_timeouts base redis backup bench cli)
set(libraries_of_bench rift_chaos_run)  # the failure benchmarks also run in the simulator
set(libraries_of_wire rift_proto_internal)  # the oracle for what wire encodes by hand
set(libraries_of_node rift_proto_internal)
set(libraries_of_chaos_lab nlohmann_json::nlohmann_json)
set(libraries_of_rpc rift_proto_stubs)
set(whole_course *LabWholeCourse*)
set(filter_of_chaos_lab --gtest_filter=-${whole_course})
string(APPEND filter_of_chaos_lab ":LabRaftSeeds.*")
foreach(module IN LISTS modules)
  if(NOT EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/unit/${module}")
    continue()
  endif()
  set(deps ${module})
  if(module IN_LIST with_kit)
    list(APPEND deps kit)
  endif()
  set(kind BUSY)
  if(module IN_LIST with_threads)
    set(kind THREADS)
  elseif(module IN_LIST with_real_timeouts)
    set(kind "")
  endif()
  if(module STREQUAL "chaos_live")  # it judges the delays of its proxies
    list(APPEND kind ALONE)
  endif()
  rift_test_program(${module}_test DEPS ${deps} PRIVATE rapidcheck ${libraries_of_${module}}
                    SOURCES "unit/${module}/*_test.cc" "unit/${module}/*_support.cc")
  rift_entry(unit.${module}_test COMMAND ${module}_test ${filter_of_${module}} NEEDS ${module}_test ${kind})
endforeach()
# A suspended script changes stacks, which ThreadSanitizer must follow.
rift_entry(unit.redis_fiber COMMAND redis_test --gtest_filter=RedisScripts.ASuspended* NEEDS redis_test THREADS)
rift_entry(sim.course COMMAND chaos_lab_test --gtest_filter=${whole_course} NEEDS chaos_lab_test BUSY LONG TIMEOUT 1800)

# Split votes and overwritten entries in the lab, on many seeds.
rift_entry(sim.lab_raft COMMAND chaos_lab_test --gtest_filter=LabRaftSeeds.* NEEDS chaos_lab_test BUSY LONG TIMEOUT 900)

# The public server and the SDK against each other, over loopback, with a map behind them.
rift_test_program(api_client_test DEPS api client sdk PRIVATE rift_proto_stubs rift_asio SOURCES "unit/api_client/*_test.cc")
file(GLOB files CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}/unit/api_client" unit/api_client/*_test.cc)
foreach(file IN LISTS files)
  string(REPLACE "_test.cc" "" name "${file}")
  rift_test_file(unit.api_client.${name} api_client_test ${file} THREADS)
endforeach()

# A dropped Result must not compile.
rift_entry(unit.nodiscard BUSY COMMAND ${CMAKE_CXX_COMPILER} -std=c++20 -fsyntax-only -Werror -I "${CMAKE_SOURCE_DIR}/src"
           "${CMAKE_CURRENT_SOURCE_DIR}/unit/base/nodiscard_refused.cc")
set_tests_properties(unit.nodiscard PROPERTIES PASS_REGULAR_EXPRESSION "ignoring return")

rift_entry(unit.tidy BUSY COMMAND "${RIFT_PYTHON}" "${CMAKE_SOURCE_DIR}/scripts/tidy")

foreach(kind contract sim integration compat clients redis operate stores histories docs checks fuzz nightly)
  add_subdirectory(${kind})
endforeach()
