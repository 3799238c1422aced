# The Redis port, as the clients of Redis see it. One run, so that all tests share one cluster.
add_test(NAME clients.redis COMMAND /usr/bin/python3 -B -m pytest -q -p no:cacheprovider "${CMAKE_CURRENT_SOURCE_DIR}")
set_tests_properties(clients.redis PROPERTIES LABELS clients RUN_SERIAL ON TIMEOUT 600 ENVIRONMENT
  "RIFT_BUILD=${CMAKE_BINARY_DIR};TMPDIR=/tmp")
