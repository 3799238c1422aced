# rift_embed(TARGET NAME HEADER FUNCTION TOP file...) puts text files into the program, as NAME.cc.
# FUNCTION, which HEADER declares, returns them by their paths below TOP.
function(rift_embed target name header function top)
  set(entries "")
  foreach(file IN LISTS ARGN)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${top}/${file}")
    file(READ "${top}/${file}" content)
    string(APPEND entries "{\"${file}\", R\"embedded(${content})embedded\"},\n")
  endforeach()
  file(CONFIGURE OUTPUT "${CMAKE_BINARY_DIR}/${name}.cc" CONTENT [[
#include "@header@"
std::map<std::string, std::string_view> @function@() { return {@entries@}; }
]] @ONLY)
  target_sources(${target} PRIVATE "${CMAKE_BINARY_DIR}/${name}.cc")
endfunction()

# The recipes, their scripts, and all that the installer needs.
set(top "${CMAKE_SOURCE_DIR}/chaos/stores/recipes")
set(patterns *.toml *.py *.sh *.go go.mod go.sum requirements.txt pom.xml)
list(TRANSFORM patterns PREPEND "${top}/")
file(GLOB_RECURSE files CONFIGURE_DEPENDS RELATIVE "${top}" ${patterns})
rift_embed(rift_chaos_stores built_in_recipes chaos/stores/recipe.h rift::chaos::stores::recipe_files "${top}" ${files})

# For `rift chaos example`. Subdirectories stay out, because runs leave their reports there.
set(top "${CMAKE_SOURCE_DIR}/examples")
file(GLOB files CONFIGURE_DEPENDS LIST_DIRECTORIES false RELATIVE "${top}" "${top}/shop/[A-Za-z0-9_]*[A-Za-z0-9]")
rift_embed(rift_cli built_in_examples cli/chaos/chaos_example.h rift::cli::example_files "${top}" ${files})
