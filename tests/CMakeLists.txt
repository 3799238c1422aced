# Where this build lives (tests/places.h), for tests that start programs or read files of the repository.
file(CONFIGURE OUTPUT "${CMAKE_BINARY_DIR}/places.cc" CONTENT [[
#include "tests/places.h"
namespace rift::places {
std::string source_dir() { return "@CMAKE_SOURCE_DIR@"; }
std::string binary_dir() { return "@CMAKE_BINARY_DIR@"; }
}
]] @ONLY)
add_library(rift_places STATIC "${CMAKE_BINARY_DIR}/places.cc")
target_link_libraries(rift_places PRIVATE rift_flags)

# tests/kit: the Turn over a map and message builders that every unit test may use.
rift_room(kit DIR tests/kit DEPS env topology kv replica wire)

# One unit-test binary per room, from tests/unit/<room>/*_test.cc; *_support.cc is shared between the tests of a room.
get_property(rooms GLOBAL PROPERTY RIFT_ROOMS)
set(with_kit kv replica cp ap node caller)
set(with_threads reactor engine transport rpc api client server cluster chaos_live chaos_lab)
foreach(room IN LISTS rooms)
  set(deps ${room})
  if(room IN_LIST with_kit)
    list(APPEND deps kit)
  endif()
  set(threads "")
  if(room IN_LIST with_threads)
    set(threads THREADS)
  endif()
  rift_test(${room}_test ${threads} LABEL unit DEPS ${deps} PRIVATE rapidcheck
            SOURCES "${CMAKE_CURRENT_SOURCE_DIR}/unit/${room}/*_test.cc" "${CMAKE_CURRENT_SOURCE_DIR}/unit/${room}/*_support.cc")
endforeach()
if(TARGET wire_test)
  target_link_libraries(wire_test PRIVATE rift_proto_messages)  # the oracle of what wire writes by hand
endif()
if(TARGET node_test)
  target_link_libraries(node_test PRIVATE rift_proto_messages)
endif()
if(TARGET rpc_test)
  target_link_libraries(rpc_test PRIVATE rift_proto_stubs)
endif()

# The public server and the SDK against each other, over loopback, with a map behind them.
rift_test(api_client_test THREADS LABEL unit DEPS api client sdk PRIVATE rift_proto_stubs rift_asio
          SOURCES "${CMAKE_CURRENT_SOURCE_DIR}/unit/api_client/*_test.cc")

# A dropped Result must not compile.
add_test(NAME unit.nodiscard COMMAND ${CMAKE_CXX_COMPILER} -std=c++20 -fsyntax-only -Werror -I "${CMAKE_SOURCE_DIR}/src"
         "${CMAKE_CURRENT_SOURCE_DIR}/unit/base/nodiscard_refused.cc")
set_tests_properties(unit.nodiscard PROPERTIES LABELS unit PASS_REGULAR_EXPRESSION "ignoring return")

foreach(kind contract sim integration e2e compat clients redis operate fuzz nightly)
  if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/${kind}/CMakeLists.txt")
    add_subdirectory(${kind})
  endif()
endforeach()

find_program(RIFT_PYTHON NAMES /usr/bin/python3 python3)
if(EXISTS "${CMAKE_SOURCE_DIR}/scripts/tidy")
  add_test(NAME tidy COMMAND "${CMAKE_SOURCE_DIR}/scripts/tidy" WORKING_DIRECTORY "${CMAKE_SOURCE_DIR}")
  set_tests_properties(tidy PROPERTIES LABELS unit)
endif()
