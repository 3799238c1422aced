# Puts the recipes of chaos/stores/recipes and their scripts into the program, as C++ text.
set(top "${CMAKE_SOURCE_DIR}/chaos/stores/recipes")
file(GLOB_RECURSE files CONFIGURE_DEPENDS RELATIVE "${top}" "${top}/*.toml" "${top}/*.py" "${top}/*.sh")
set(entries "")
foreach(file IN LISTS files)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${top}/${file}")
  file(READ "${top}/${file}" content)
  string(APPEND entries "{\"${file}\", R\"recipe(${content})recipe\"},\n")
endforeach()
file(CONFIGURE OUTPUT "${CMAKE_BINARY_DIR}/built_in_recipes.cc" CONTENT [[
#include "chaos/stores/recipe.h"
std::map<std::string, std::string_view> rift::chaos::stores::recipe_files() { return {@entries@}; }
]] @ONLY)
target_sources(rift_chaos_stores PRIVATE "${CMAKE_BINARY_DIR}/built_in_recipes.cc")
