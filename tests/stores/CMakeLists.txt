# Experiments on other stores. `scripts/test all` installs etcd and Redis; the nightly tests need
# `scripts/setup --stores`.
if(NOT RIFT_SANITIZE)
  rift_pytest(stores.stage test_stage.py SECONDS 60)
  rift_entry(stores.go BUSY LONG COMMAND "${CMAKE_SOURCE_DIR}/scripts/stores" check)
  foreach(store etcd redis)
    rift_pytest(stores.${store} "test_clients.py;test_recipes.py;-k;${store} and (seed1 or not seed)" LONG SECONDS 180)
  endforeach()
  rift_pytest(nightly.stores "test_clients.py;test_recipes.py" ALONE TIMEOUT 3600)
endif()
