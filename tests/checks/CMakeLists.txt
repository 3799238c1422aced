# The scripts of CI, with stand-ins for what they start.
if(NOT RIFT_SANITIZE)
  rift_pytest(unit.checks test_checks.py SECONDS 15)
endif()
