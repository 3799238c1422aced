# Test programs, and their entries in ctest.

# Debian's Python has the packages that scripts/setup installs; another one on PATH may not.
find_program(RIFT_PYTHON python3 HINTS ENV RIFT_PYTHON_DIR REQUIRED)

# The target tests_LABEL builds the GoogleTest programs that `ctest -L LABEL` runs.
foreach(label unit contract sim integration e2e compat clients operate nightly threads)
  add_custom_target(tests_${label})
endforeach()

# rift_entry(LABEL.NAME COMMAND word... [NEEDS target...] [TIMEOUT seconds] [SECONDS seconds]
#            [ALONE | BUSY] [LONG] [THREADS]) adds a test to ctest. Tests run side by side.
#   SECONDS  about how long it takes; ctest starts the longest first
#   ALONE    it judges a time or memory, so nothing runs beside it
#   BUSY     it only computes, so it yields the processor to the real clusters of other tests
#   LONG     only `scripts/test all` runs it
#   THREADS  it runs threads of ours, so the thread sanitizer has something to see
function(rift_entry name)
  cmake_parse_arguments(T "ALONE;BUSY;LONG;THREADS" "TIMEOUT;SECONDS" "COMMAND;NEEDS" ${ARGN})
  string(REGEX MATCH "^[^.]+" labels "${name}")
  if(T_THREADS OR labels STREQUAL "integration")
    list(APPEND labels threads)
  endif()
  foreach(label IN LISTS labels)
    foreach(target IN LISTS T_NEEDS)
      add_dependencies(tests_${label} ${target})
    endforeach()
  endforeach()
  list(APPEND labels ${T_NEEDS})  # for `scripts/test --only`
  if(T_LONG)
    list(APPEND labels long)
  endif()
  if(T_BUSY)
    list(POP_FRONT T_COMMAND program)
    if(TARGET "${program}")
      set(program $<TARGET_FILE:${program}>)
    endif()
    # At a still lower priority, the test would starve beside any other busy program.
    list(PREPEND T_COMMAND nice -n 5 ${program})
  endif()
  if(NOT T_TIMEOUT)
    set(T_TIMEOUT 900)  # only there to end what hangs
  endif()
  if(RIFT_SANITIZE)
    math(EXPR T_TIMEOUT "${T_TIMEOUT} * 4")
  endif()
  add_test(NAME ${name} COMMAND ${T_COMMAND})
  # Some tests look for the folders of throw-away clusters in /tmp.
  set_tests_properties(${name} PROPERTIES LABELS "${labels}" TIMEOUT ${T_TIMEOUT} RUN_SERIAL ${T_ALONE} COST "0${T_SECONDS}"
    SKIP_RETURN_CODE 77 ENVIRONMENT "RIFT_BUILD=${CMAKE_BINARY_DIR};PYTHONPATH=${CMAKE_SOURCE_DIR}/clients/python;TMPDIR=/tmp")
  # Such a test needs a whole core. Without a sanitizer, scripts/test has three slots per core.
  if(T_BUSY AND T_LONG AND NOT RIFT_SANITIZE)
    set_tests_properties(${name} PROPERTIES PROCESSORS 3)
  endif()
endfunction()

# rift_pytest(LABEL.NAME "argument..." option...): an entry that runs pytest in the current folder.
function(rift_pytest name arguments)
  rift_entry(${name} COMMAND "${RIFT_PYTHON}" -B -m pytest -q -s -p no:cacheprovider ${arguments} ${ARGN})
  set_tests_properties(${name} PROPERTIES WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
endfunction()

rift_precompile(rift_test_pch OPTIONS -O0 HEADERS gtest/gtest.h gmock/gmock.h LIBRARIES GTest::gmock)

# rift_test_program(NAME SOURCES glob... DEPS module... [PRIVATE target...]) adds a GoogleTest program.
# The tests themselves are not optimized: what has to be fast is in the modules.
function(rift_test_program name)
  cmake_parse_arguments(T "" "" "SOURCES;DEPS;PRIVATE" ${ARGN})
  file(GLOB sources CONFIGURE_DEPENDS ${T_SOURCES})
  list(TRANSFORM T_DEPS PREPEND "rift_" OUTPUT_VARIABLE modules)
  rift_join(sources ${name})
  add_library(${name}_cases STATIC EXCLUDE_FROM_ALL ${sources})
  target_compile_options(${name}_cases PRIVATE -O0)
  if(RIFT_JOIN)  # the local names of one file would shadow the constants of another
    set_property(SOURCE ${sources} APPEND PROPERTY COMPILE_OPTIONS -Wno-shadow)
  endif()
  target_precompile_headers(${name}_cases REUSE_FROM rift_test_pch)
  target_link_libraries(${name}_cases PRIVATE ${modules} rift_test_support rift_flags GTest::gmock ${T_PRIVATE})
  add_executable(${name} "${CMAKE_BINARY_DIR}/empty.cc")
  rift_link_optimized_first(${name} ${T_DEPS})
  target_link_libraries(${name} PRIVATE "$<LINK_LIBRARY:WHOLE_ARCHIVE,${name}_cases>" rift_test_main)
  if(NOT RIFT_SANITIZE)  # the allocator of `rift`
    target_link_libraries(${name} PRIVATE "${RIFT_JEMALLOC_LIBRARY}")
  endif()
endfunction()

# rift_test_file(LABEL.NAME PROGRAM FILE [--gtest_filter=...] option...): an entry that runs the
# cases of one source file.
function(rift_test_file name program file)
  rift_entry(${name} COMMAND $<TARGET_FILE:${program}> "--file=${file}" ${ARGN} NEEDS ${program})
endfunction()
