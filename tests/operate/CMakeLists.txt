# A cluster as its operator runs it: closed, backed up, watched. Real processes, driven from Python.
if(NOT RIFT_SANITIZE)
  rift_pytest(operate.closed "test_closed.py;test_limits.py;test_addresses.py;test_monitoring.py" SECONDS 90)
  rift_pytest(operate.data "test_backup.py;test_export.py;test_comfort.py;test_examples.py" SECONDS 90)
  rift_pytest(operate.manual test_manual.py LONG)
  foreach(name flood speed deploy)
    rift_pytest(nightly.${name} test_${name}.py ALONE)
  endforeach()
endif()
