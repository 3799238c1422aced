# The SDKs as their users get them. Debian's Python runs these tests: it has the oldest grpcio that
# the package allows.
if(NOT TARGET riftkv_client)
  return()
endif()

add_executable(libriftkv_link_test "${CMAKE_BINARY_DIR}/link_test_main.cc")
target_link_libraries(libriftkv_link_test PRIVATE "$<LINK_LIBRARY:WHOLE_ARCHIVE,riftkv_client>")
add_test(NAME link.libriftkv COMMAND libriftkv_link_test)
add_test(NAME python_lint COMMAND "${CMAKE_SOURCE_DIR}/scripts/python" check)
set_tests_properties(link.libriftkv python_lint PROPERTIES LABELS unit)

add_executable(trouble trouble.cc)
target_compile_options(trouble PRIVATE -O0 -Wall -Wextra -Werror)
target_link_libraries(trouble PRIVATE riftkv::client)

foreach(name python merges examples trouble install other_languages)
  add_test(NAME clients.${name}
           COMMAND /usr/bin/python3 -B -m pytest -q -p no:cacheprovider "${CMAKE_CURRENT_SOURCE_DIR}/test_${name}.py")
  set_tests_properties(clients.${name} PROPERTIES LABELS clients RUN_SERIAL ON TIMEOUT 600 ENVIRONMENT
    "RIFT_BUILD=${CMAKE_BINARY_DIR};PYTHONPATH=${CMAKE_SOURCE_DIR}/clients/python;TMPDIR=/tmp")
endforeach()
set_tests_properties(clients.other_languages PROPERTIES LABELS nightly)
