# The Redis port, as the clients of Redis see it. One run, so that all tests share one cluster.
if(NOT RIFT_SANITIZE)
  rift_pytest(clients.redis . SECONDS 90)
  rift_pytest(nightly.redis "-k;test_programs or test_failover or random_formats or (random_mix and cp)" TIMEOUT 3600)
  set_property(TEST nightly.redis APPEND PROPERTY ENVIRONMENT RIFT_REDIS_JOBS=1000 RIFT_REDIS_SEEDS=2000)
endif()
