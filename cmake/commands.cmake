# Writes listed_commands(), which calls the description of every command (src/cli/command/command.h).
# The build runs this file as a script whenever a source of src/cli has changed.
if(NOT CMAKE_SCRIPT_MODE_FILE)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS "${CMAKE_SOURCE_DIR}/src/cli/*.cc")
  add_custom_command(OUTPUT listed_commands.cc
    COMMAND "${CMAKE_COMMAND}" -P "${CMAKE_CURRENT_LIST_FILE}"
    DEPENDS ${sources} "${CMAKE_CURRENT_LIST_FILE}"
    COMMENT "Listing the commands" VERBATIM)
  target_sources(rift_cli PRIVATE "${CMAKE_BINARY_DIR}/listed_commands.cc")
  return()
endif()

file(GLOB_RECURSE sources "${CMAKE_CURRENT_LIST_DIR}/../src/cli/*.cc")
foreach(source IN LISTS sources)
  file(STRINGS "${source}" lines REGEX "^Commands? [a-z_]+_commands?\\(\\) {")
  foreach(line IN LISTS lines)
    string(REGEX MATCH "^(Commands?) ([a-z_]+)" declaration "${line}")
    if(CMAKE_MATCH_2 STREQUAL "")
      continue()  # a semicolon has split the line
    endif()
    string(APPEND declarations "${declaration}();\n")
    if(CMAKE_MATCH_1 STREQUAL "Command")
      string(APPEND calls "  all.push_back(${CMAKE_MATCH_2}());\n")
    else()
      string(APPEND calls "  for (Command& command : ${CMAKE_MATCH_2}()) all.push_back(std::move(command));\n")
    endif()
  endforeach()
endforeach()

file(CONFIGURE OUTPUT listed_commands.cc CONTENT [[
#include "cli/command/command.h"
namespace rift::cli {
@declarations@
Commands listed_commands() {
  Commands all;
@calls@  return all;
}
}  // namespace rift::cli
]] @ONLY)
