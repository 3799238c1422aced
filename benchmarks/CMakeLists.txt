# Programs that measure, with the allocator and the checksums of `rift`. docs/performance.md tells how to use them.
add_executable(floors floors.cc)
target_link_libraries(floors PRIVATE rift_api rift_engine rift_flags rift_proto_stubs RocksDB::rocksdb "${RIFT_JEMALLOC_LIBRARY}")
set_property(TARGET floors PROPERTY RIFT_STATIC_RPC ON)

add_executable(repair_load repair_load.cc)
target_link_libraries(repair_load PRIVATE rift_bench rift_flags RocksDB::rocksdb nlohmann_json::nlohmann_json
                                          "${RIFT_JEMALLOC_LIBRARY}")

find_package(benchmark CONFIG REQUIRED)
add_executable(micro micro.cc)
target_link_libraries(micro PRIVATE rift_node rift_engine rift_caller rift_kit rift_flags benchmark::benchmark
                                    GTest::gtest "${RIFT_JEMALLOC_LIBRARY}")

# The tests only keep them working: they judge no speed.
add_test(NAME benchmarks.micro COMMAND micro --benchmark_min_time=0.01)
add_test(NAME benchmarks.compare COMMAND "${CMAKE_SOURCE_DIR}/scripts/bench_compare" --rift $<TARGET_FILE:rift> --rounds 1
         --seconds 0.4 --no-thresholds --only "^(rift|empty|rocksdb) (get_unary|ap16_put_pipe|put_pipe)$")
set_tests_properties(benchmarks.micro benchmarks.compare PROPERTIES LABELS e2e TIMEOUT 300)
add_dependencies(tests_e2e floors micro)
