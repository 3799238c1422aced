# A cluster as its operator runs it: closed, backed up, watched. Real processes, driven from Python.
function(operate_test name label timeout)
  add_test(NAME operate.${name} COMMAND /usr/bin/python3 -B -m pytest -q -s -p no:cacheprovider ${ARGN}
           WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
  set_tests_properties(operate.${name} PROPERTIES LABELS ${label} RUN_SERIAL ON TIMEOUT ${timeout} ENVIRONMENT
    "RIFT_BUILD=${CMAKE_BINARY_DIR};PYTHONPATH=${CMAKE_SOURCE_DIR}/clients/python;TMPDIR=/tmp")
endfunction()

if(TARGET riftkv_client)
  operate_test(closed operate 600 test_closed.py test_limits.py test_addresses.py test_monitoring.py)
  operate_test(data operate 600 test_backup.py test_export.py test_comfort.py test_examples.py)
  operate_test(manual operate 600 test_manual.py)
  operate_test(flood nightly 900 test_flood.py)
  operate_test(speed nightly 900 test_speed.py)
  operate_test(deploy nightly 900 test_deploy.py)
endif()
