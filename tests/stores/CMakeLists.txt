# Experiments on other stores. stores.go also installs etcd; the nightly tests need
# `scripts/setup --stores`.
if(NOT RIFT_SANITIZE)
  rift_pytest(stores.stage test_stage.py SECONDS 60)
  rift_entry(stores.go ALONE LONG COMMAND "${CMAKE_SOURCE_DIR}/scripts/stores" check)
  foreach(store etcd redis)
    rift_pytest(stores.${store} "test_clients.py;test_recipes.py;-k;${store} and (seed1 or not seed)" LONG SECONDS 180)
  endforeach()
  set_tests_properties(stores.go PROPERTIES FIXTURES_SETUP etcd)
  set_tests_properties(stores.etcd PROPERTIES FIXTURES_REQUIRED etcd)
  rift_pytest(nightly.stores "test_clients.py;test_recipes.py" ALONE TIMEOUT 3600)
  rift_pytest(nightly.store_partitions test_partitions.py ALONE TIMEOUT 3600)
  rift_pytest(nightly.shop test_shop.py ALONE TIMEOUT 1200)
endif()
