# The SDKs as their users get them.
if(NOT TARGET riftkv_client)
  return()
endif()

add_executable(libriftkv_link_test "${CMAKE_BINARY_DIR}/link_test_main.cc")
target_link_libraries(libriftkv_link_test PRIVATE "$<LINK_LIBRARY:WHOLE_ARCHIVE,riftkv_client>")
add_test(NAME link.libriftkv COMMAND libriftkv_link_test)
set_tests_properties(link.libriftkv PROPERTIES LABELS unit)
rift_entry(unit.python_lint COMMAND "${CMAKE_SOURCE_DIR}/scripts/python" check BUSY)
rift_pytest(unit.python_imports test_imports.py)

add_executable(trouble trouble.cc)
target_compile_options(trouble PRIVATE -O0 ${rift_warnings})
target_link_libraries(trouble PRIVATE riftkv::client)

foreach(name python discovery fork merges replies trouble install)
  rift_pytest(clients.${name} test_${name}.py SECONDS 40)
endforeach()
rift_pytest(clients.examples "test_examples.py;-k;today" SECONDS 40)
rift_pytest(compat.examples "test_examples.py;-k;80f9542" SECONDS 40)
rift_pytest(nightly.other_languages test_other_languages.py)
rift_pytest(clients.programs test_programs.py SECONDS 130)
