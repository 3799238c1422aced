# rift_module(NAME [WARM | COLD [HOT file...]] [DIR folder] [DEPS module...] [PUBLIC target...] [PRIVATE target...])
#
# A module is a static library rift_NAME (alias rift::NAME) from the .cc files under DIR (default:
# src/NAME). DEPS are the modules whose headers it includes. PRIVATE are third-party targets that only
# its .cc files may include. A COLD module is on no path whose speed matters, and is hardly optimized,
# except for its HOT files. A WARM one is on no path of a node or client, and gets -O1.
#
# Each module also gets a link test: the whole archive, linked against its declared dependencies and
# an empty main(). An undeclared module is an undefined symbol there.
include(join)
include(sdk_library)
file(CONFIGURE OUTPUT "${CMAKE_BINARY_DIR}/link_test_main.cc" CONTENT "int main() { return 0; }\n")

# rift_precompile(NAME OPTIONS flag... HEADERS header... LIBRARIES target...) adds a target whose
# precompiled header other targets reuse. They must have the same OPTIONS. It holds no header of
# ours, so no edit outdates it.
function(rift_precompile name)
  cmake_parse_arguments(PCH "" "" "OPTIONS;HEADERS;LIBRARIES" ${ARGN})
  file(CONFIGURE OUTPUT "${CMAKE_BINARY_DIR}/empty.cc" CONTENT "")
  add_library(${name} OBJECT EXCLUDE_FROM_ALL "${CMAKE_BINARY_DIR}/empty.cc")
  target_link_libraries(${name} PRIVATE rift_flags tl::expected fmt::fmt ${PCH_LIBRARIES})
  target_compile_options(${name} PRIVATE ${PCH_OPTIONS})
  set(headers algorithm array atomic charconv chrono deque filesystem fstream functional map memory mutex optional set
      span string thread unordered_map variant vector fmt/format.h tl/expected.hpp ${PCH_HEADERS})
  list(TRANSFORM headers REPLACE ".+" "<\\0>")
  target_precompile_headers(${name} PRIVATE ${headers})
endfunction()
rift_precompile(rift_pch)
rift_precompile(rift_cold_pch OPTIONS ${rift_cold} HEADERS nlohmann/json.hpp LIBRARIES nlohmann_json::nlohmann_json)

# Moves those files of the list SOURCES that are in the list CHOSEN to an object library NAME, which
# is compiled like a module. Leaves the objects in the variable `objects`.
function(rift_module_part name sources_variable chosen_variable)
  set(rest ${${sources_variable}})
  list(REMOVE_ITEM rest ${${chosen_variable}})
  set(part ${${sources_variable}})
  list(REMOVE_ITEM part ${rest})
  if(NOT part)
    return()
  endif()
  rift_join(part ${name})
  add_library(rift_${name} OBJECT ${part})
  target_link_libraries(rift_${name} PRIVATE ${dep_targets} ${MODULE_PUBLIC} rift_flags ${MODULE_PRIVATE})
  target_precompile_headers(rift_${name} REUSE_FROM rift_pch)
  set(${sources_variable} ${rest} PARENT_SCOPE)
  set(objects $<TARGET_OBJECTS:rift_${name}> PARENT_SCOPE)
endfunction()

function(rift_module name)
  cmake_parse_arguments(MODULE "COLD;WARM" "DIR" "HOT;DEPS;PUBLIC;PRIVATE" ${ARGN})
  if(NOT MODULE_DIR)
    set(MODULE_DIR "src/${name}")
  endif()
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS "${CMAKE_SOURCE_DIR}/${MODULE_DIR}/*.cc")
  list(FILTER sources EXCLUDE REGEX "_main\\.cc$")
  if(NOT name STREQUAL "base")
    list(APPEND MODULE_DEPS base)
  endif()
  list(TRANSFORM MODULE_DEPS PREPEND "rift_" OUTPUT_VARIABLE dep_targets)
  set_property(GLOBAL APPEND PROPERTY RIFT_MODULES ${name})

  set(objects "")
  if(MODULE_HOT)
    list(TRANSFORM MODULE_HOT REPLACE ".+" "${CMAKE_SOURCE_DIR}/${MODULE_DIR}/\\0.cc")
    rift_module_part(${name}_hot sources MODULE_HOT)
  else()
    rift_module_part(${name}_sdk sources riftkv_sources)
    set_property(GLOBAL APPEND PROPERTY RIFT_SDK_OBJECTS ${objects})
  endif()
  rift_join(sources ${name})
  add_library(rift_${name} STATIC ${objects} ${sources})
  add_library(rift::${name} ALIAS rift_${name})
  target_link_libraries(rift_${name} PUBLIC ${dep_targets} ${MODULE_PUBLIC} PRIVATE rift_flags ${MODULE_PRIVATE})
  target_include_directories(rift_${name} PUBLIC "${CMAKE_SOURCE_DIR}/src" "${CMAKE_SOURCE_DIR}")
  if(MODULE_COLD)
    target_compile_options(rift_${name} PRIVATE ${rift_cold})
  elseif(MODULE_WARM)
    target_compile_options(rift_${name} PRIVATE $<$<CONFIG:Release>:-O1>)
  endif()
  if(MODULE_COLD AND RIFT_JOIN)  # the debug preset has one level for both
    target_precompile_headers(rift_${name} REUSE_FROM rift_cold_pch)
  elseif(sources AND NOT (MODULE_WARM AND RIFT_JOIN AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 13))
    # At -O1, gcc 12 accepts the -O2 header, but gcc 14 rejects it.
    target_precompile_headers(rift_${name} REUSE_FROM rift_pch)
  endif()

  # The optimized modules that a user of this module links.
  set(optimized "")
  if(NOT MODULE_COLD)
    set(optimized rift_${name})
  endif()
  foreach(dep IN LISTS dep_targets)
    get_target_property(below ${dep} RIFT_OPTIMIZED)
    list(APPEND optimized ${below})
  endforeach()
  list(REMOVE_DUPLICATES optimized)
  set_property(TARGET rift_${name} PROPERTY RIFT_OPTIMIZED ${optimized})

  if(RIFT_TESTS AND NOT RIFT_SANITIZE)  # a sanitizer adds nothing to a question about symbols
    add_executable(${name}_link_test "${CMAKE_BINARY_DIR}/link_test_main.cc")
    target_link_libraries(${name}_link_test PRIVATE "$<LINK_LIBRARY:WHOLE_ARCHIVE,rift_${name}>")
    add_test(NAME link.${name} COMMAND ${name}_link_test)
    set_tests_properties(link.${name} PROPERTIES LABELS unit)
  endif()
endfunction()

# rift_link_optimized_first(PROGRAM module...) links the optimized modules among and beneath these first.
# Of each inline function, mold keeps the copy of the first library. So hot code does not call the
# slow copy of a cold module or of a test.
function(rift_link_optimized_first program)
  foreach(module IN LISTS ARGN)
    get_target_property(optimized rift_${module} RIFT_OPTIMIZED)
    target_link_libraries(${program} PRIVATE ${optimized})
  endforeach()
endfunction()
