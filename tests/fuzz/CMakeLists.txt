set(fuzzed_modules wire rpc history access redis chaos_experiment)
set(targets "${CMAKE_CURRENT_SOURCE_DIR}/targets.cc" "${CMAKE_SOURCE_DIR}/tests/unit/redis/port_support.cc")

if(NOT RIFT_FUZZ)
  rift_test_program(fuzz_test DEPS ${fuzzed_modules} server backup cli PRIVATE rift_proto_stubs SOURCES seeded_test.cc ${targets})
  rift_entry(unit.fuzz_test COMMAND fuzz_test NEEDS fuzz_test BUSY)
  return()
endif()

# Of the large modules, only the files with parsers are compiled.
set(parsers server/config server/config_keys server/http_request backup/layer_file backup/manifest backup/records
            cli/admin/invitation cli/data/context_text cli/data/txn_text cli/import_export/csv_row cli/import_export/json_pair)
list(TRANSFORM parsers REPLACE ".+" "${CMAKE_SOURCE_DIR}/src/\\0.cc")
rift_join(parsers fuzzed)
list(TRANSFORM fuzzed_modules PREPEND rift_)
add_executable(fuzzer fuzzer.cc ${targets} ${parsers})
target_link_options(fuzzer PRIVATE -fsanitize=fuzzer)
target_link_libraries(fuzzer PRIVATE ${fuzzed_modules} rift_test_support rift_flags rift_proto_stubs tomlplusplus::tomlplusplus
                                     nlohmann_json::nlohmann_json)
