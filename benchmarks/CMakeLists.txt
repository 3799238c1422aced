# Programs that measure, with the allocator and the checksums of `rift`. docs/reference/benchmarks.md tells how to use them.
add_executable(floors floors.cc)
target_link_libraries(floors PRIVATE rift_api rift_engine rift_flags rift_proto_stubs RocksDB::rocksdb "${RIFT_JEMALLOC_LIBRARY}")
set_property(TARGET floors PROPERTY RIFT_STATIC_RPC ON)

add_executable(repair_load EXCLUDE_FROM_ALL repair_load.cc)
rift_link_optimized_first(repair_load client)
target_link_libraries(repair_load PRIVATE rift_client rift_engine rift_flags RocksDB::rocksdb nlohmann_json::nlohmann_json
                                          "${RIFT_JEMALLOC_LIBRARY}")

add_executable(transfer_load EXCLUDE_FROM_ALL transfer_load.cc)
rift_link_optimized_first(transfer_load client)
target_link_libraries(transfer_load PRIVATE rift_client rift_flags)

add_executable(cluster_size EXCLUDE_FROM_ALL cluster_size.cc)
target_link_libraries(cluster_size PRIVATE rift_chaos_storm rift_flags "${RIFT_JEMALLOC_LIBRARY}")

find_package(benchmark CONFIG REQUIRED)
add_executable(micro micro.cc)
target_link_libraries(micro PRIVATE rift_node rift_engine rift_caller rift_kit rift_flags benchmark::benchmark
                                    GTest::gtest "${RIFT_JEMALLOC_LIBRARY}")

# The tests only keep them working: they judge no speed.
rift_entry(e2e.micro_benchmarks COMMAND micro --benchmark_min_time=0.01 NEEDS micro BUSY)
if(NOT RIFT_SANITIZE)
  rift_pytest(e2e.bench_tools "${CMAKE_SOURCE_DIR}/tests/checks/test_benchmarks.py" SECONDS 15 LONG NEEDS rift)
endif()
rift_entry(e2e.bench_compare COMMAND "${CMAKE_SOURCE_DIR}/scripts/bench_compare" --rift $<TARGET_FILE:rift> --rounds 1
           --seconds 0.4 --no-thresholds --only "^(rift|empty|rocksdb) (get_unary|ap16_put_pipe|put_pipe)$" NEEDS floors rift)
add_dependencies(tests_nightly cluster_size repair_load transfer_load)
