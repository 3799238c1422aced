set(fuzzed_modules wire rpc history access rows pairs engine redis chaos_experiment chaos_search)
file(GLOB targets CONFIGURE_DEPENDS "*targets.cc" support.cc "${CMAKE_SOURCE_DIR}/tests/unit/redis/port_support.cc")

if(NOT RIFT_FUZZ)
  rift_test_program(fuzz_test DEPS ${fuzzed_modules} server backup cli PRIVATE rift_proto_stubs SOURCES seeded_test.cc ${targets})
  rift_entry(unit.fuzz_test COMMAND fuzz_test NEEDS fuzz_test BUSY)
  return()
endif()

# Of the large modules, only the files with parsers are compiled.
set(in_src api/raw_messages server/config server/config_keys server/http_request backup/layer_file backup/manifest
           backup/records cli/admin/invitation cli/data/context_text cli/data/txn_text cli/command/json)
set(in_chaos lab/body lab/sim/scenario lab_host/gate live/network_names live/packet record/redis_dialogue
             record/redis_operations record/reply_reader stores/protocol stores/recipe)
foreach(folder src chaos)
  list(TRANSFORM in_${folder} REPLACE ".+" "${CMAKE_SOURCE_DIR}/${folder}/\\0.cc")
  rift_join(in_${folder} fuzzed_${folder})
endforeach()
list(APPEND targets "${CMAKE_CURRENT_SOURCE_DIR}/fuzzer.cc")
rift_join(targets fuzz_targets)
list(TRANSFORM fuzzed_modules PREPEND rift_)
add_executable(fuzzer ${targets} ${in_src} ${in_chaos} "${CMAKE_BINARY_DIR}/built_in_recipes.cc" "${CMAKE_BINARY_DIR}/places.cc")
target_compile_options(fuzzer PRIVATE -Wno-shadow)  # files of several modules are joined
target_precompile_headers(fuzzer REUSE_FROM rift_pch)
target_link_options(fuzzer PRIVATE -fsanitize=fuzzer)
target_link_libraries(fuzzer PRIVATE ${fuzzed_modules} rift_flags rift_proto_stubs tomlplusplus::tomlplusplus
                                     nlohmann_json::nlohmann_json ZLIB::ZLIB)
