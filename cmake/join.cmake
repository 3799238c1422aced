# rift_join(VARIABLE NAME) replaces the list of .cc files in VARIABLE by a few generated files that
# include them (a unity build). Headers and templates are then compiled once for up to 55 files,
# which makes a first build several times as fast. The price: a name that is private to a file must
# be unique in its module.
#
# CMake's own UNITY_BUILD writes absolute paths, so a clone would miss the compiler cache.
option(RIFT_JOIN "Compile several files of a module as one" ON)
set(RIFT_SMALL_UNITS "" CACHE STRING "Folders, such as src/cp, whose units are small, so that edits compile fast")

function(rift_join variable name)
  set(files_max 55)  # the compiler then needs almost 2 GiB for the largest unit, of src/cli
  list(LENGTH ${variable} count)
  if(NOT RIFT_JOIN OR count LESS 2)
    return()
  endif()
  list(GET ${variable} 0 first)
  file(RELATIVE_PATH first "${PROJECT_SOURCE_DIR}" "${first}")
  string(REGEX MATCH "^[^/]+/[^/]+" folder "${first}")
  if(folder IN_LIST RIFT_SMALL_UNITS)
    set(files_max 4)
  endif()
  math(EXPR parts "(${count} + ${files_max} - 1) / ${files_max}")
  set(position 0)
  foreach(source IN LISTS ${variable})
    math(EXPR part "${position} * ${parts} / ${count}")
    math(EXPR position "${position} + 1")
    file(RELATIVE_PATH path "${PROJECT_SOURCE_DIR}" "${source}")
    string(APPEND text_${part} "#include \"${path}\"\n")
  endforeach()
  set(joined "")
  math(EXPR last "${parts} - 1")
  foreach(part RANGE ${last})
    set(file "${PROJECT_BINARY_DIR}/joined/${name}_${part}.cc")
    file(CONFIGURE OUTPUT "${file}" CONTENT "${text_${part}}")
    # gcc takes an included .cc for a header, and warns of the private types in it.
    set_property(SOURCE "${file}" APPEND PROPERTY COMPILE_OPTIONS $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
    if(folder IN_LIST RIFT_SMALL_UNITS)
      # gcc inlines differently here, and may then warn falsely. The usual build checks the warnings.
      set_property(SOURCE "${file}" APPEND PROPERTY COMPILE_OPTIONS -Wno-error)
    endif()
    list(APPEND joined "${file}")
  endforeach()
  set(${variable} ${joined} PARENT_SCOPE)
endfunction()
