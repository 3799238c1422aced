# The Redis port, as the clients of Redis see it. One run, so that all tests share one cluster.
if(NOT RIFT_SANITIZE)
  rift_pytest(clients.redis . SECONDS 40)
endif()
