cmake_minimum_required(VERSION 3.25)

# The version is kept in the Python package, because pip builds that directory without the rest.
set(riftkv_version_file "${CMAKE_CURRENT_LIST_DIR}/clients/python/pyproject.toml")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${riftkv_version_file}")
file(STRINGS "${riftkv_version_file}" riftkv_version_line REGEX "^version = ")
string(REGEX MATCH "[0-9.]+" riftkv_version "${riftkv_version_line}")
project(riftkv VERSION "${riftkv_version}" LANGUAGES C CXX)

# Inside another project (FetchContent, add_subdirectory) there is only the SDK: riftkv::client.
if(NOT PROJECT_IS_TOP_LEVEL)
  include("${CMAKE_CURRENT_LIST_DIR}/cmake/sdk.cmake")
  return()
endif()

set(RIFT_SANITIZE "" CACHE STRING "address, thread or empty")
option(RIFT_TESTS "Build the tests" ON)
option(RIFT_WERROR "Look for warnings, and treat them as errors" OFF)
option(RIFT_FUZZ "Instrument for libFuzzer; needs RIFT_SANITIZE=address" OFF)

list(APPEND CMAKE_MODULE_PATH "${CMAKE_SOURCE_DIR}/cmake")
include(toolchain)   # language level, warnings, linker, sanitizers
include(packages)    # the libraries
include(rift_module)   # rift_module(), rift_link_optimized_first()
enable_testing()

add_subdirectory(proto)

# The modules, lowest layer first. DEPS are the direct includes (base is implied); the linker and
# scripts/tidy hold them to it.
rift_module(base       PUBLIC tl::expected fmt::fmt PRIVATE spdlog::spdlog rift_xxhash Iconv::Iconv)
rift_module(env)
rift_module(topology)
rift_module(raft)
rift_module(causal)
rift_module(rows)
rift_module(table      COLD)
rift_module(pairs      COLD HOT csv_row json_pair pair_file pair_table PRIVATE nlohmann_json::nlohmann_json)
rift_module(kv         DEPS env topology)
rift_module(access     DEPS topology PRIVATE OpenSSL::Crypto)
rift_module(history    DEPS env topology kv)
rift_module(health     COLD DEPS topology kv)
rift_module(replica    DEPS env topology kv)
rift_module(wire       DEPS env raft causal topology kv)
rift_module(cp         DEPS env topology kv replica raft rows wire)
rift_module(ap         DEPS topology kv replica causal wire)
rift_module(caller     DEPS topology kv)
rift_module(node       DEPS env topology causal kv replica rows wire cp ap)
rift_module(redis      DEPS topology kv access caller rows PRIVATE rift_lua OpenSSL::Crypto nlohmann_json::nlohmann_json)
rift_module(engine     DEPS env PRIVATE rift_rocksdb)
rift_module(reactor    DEPS env PRIVATE rift_asio)
rift_module(rpc        DEPS topology kv PRIVATE rift_proto_stubs OpenSSL::Crypto)
rift_module(transport  DEPS env rpc PRIVATE rift_proto_stubs)
rift_module(api        DEPS topology kv access rpc PRIVATE rift_proto_stubs ZLIB::ZLIB)
rift_module(client     DEPS topology kv caller rpc history PRIVATE rift_proto_stubs)
add_library(rift_public_headers INTERFACE)
target_include_directories(rift_public_headers INTERFACE include)
rift_module(sdk        DEPS topology kv caller client PUBLIC rift_public_headers)
rift_module(server     DEPS env topology kv access health wire rpc ap node engine reactor transport api redis
                       PRIVATE tomlplusplus::tomlplusplus prometheus-cpp::core rift_asio OpenSSL::SSL)
target_compile_definitions(rift_server PRIVATE RIFT_VERSION="${PROJECT_VERSION}")

rift_module(admin        COLD DEPS topology kv access health client)
rift_module(cluster      COLD DIR cluster DEPS env PRIVATE rift_asio nlohmann_json::nlohmann_json)
rift_module(backup       COLD HOT layer_file records
                         DEPS topology causal rows kv wire ap caller client PRIVATE nlohmann_json::nlohmann_json)
rift_module(chaos_fault  DIR chaos/fault)
rift_module(chaos_check  WARM DIR chaos/check DEPS history chaos_fault)
rift_module(chaos_load   DIR chaos/load DEPS topology kv caller history)
rift_module(chaos_experiment COLD DIR chaos/experiment
                         DEPS topology kv caller history chaos_check chaos_fault chaos_load
                         PRIVATE tomlplusplus::tomlplusplus)
rift_module(chaos_report COLD DIR chaos/report
                         DEPS table history chaos_check chaos_fault chaos_experiment
                         PRIVATE nlohmann_json::nlohmann_json)
rift_module(chaos_search COLD DIR chaos/search DEPS chaos_check chaos_fault chaos_experiment)
rift_module(chaos_sim    DIR chaos/sim DEPS env topology causal kv wire cp ap node caller chaos_fault)
rift_module(chaos_run    WARM DIR chaos/run
                         DEPS topology causal kv wire cp caller history chaos_sim chaos_load chaos_check chaos_fault
                              chaos_experiment)
rift_module(chaos_storm  COLD DIR chaos/storm
                         DEPS topology causal kv health wire cp caller history redis admin backup chaos_sim chaos_load chaos_check chaos_fault
                              chaos_run)
rift_module(chaos_record COLD DIR chaos/record
                         DEPS topology access history redis rpc client chaos_check PRIVATE rift_asio rift_proto_stubs)
rift_module(chaos_live   WARM DIR chaos/live
                         DEPS env topology kv client history admin cluster chaos_load chaos_check chaos_fault chaos_experiment
                              chaos_record
                         PRIVATE rift_asio rift_hiredis nlohmann_json::nlohmann_json)

rift_module(bench DEPS topology kv client admin cluster history chaos_check chaos_experiment chaos_live
                  PRIVATE rift_proto_stubs)
rift_module(chaos_stores COLD DIR chaos/stores
                         DEPS history caller cluster chaos_load chaos_check chaos_fault chaos_experiment chaos_live chaos_report
                         PRIVATE nlohmann_json::nlohmann_json)
rift_module(chaos_lab    COLD DIR chaos/lab
                         DEPS topology raft kv wire cp ap caller history chaos_load chaos_check chaos_fault chaos_experiment
                              chaos_sim chaos_run chaos_report
                         PRIVATE nlohmann_json::nlohmann_json)
rift_module(chaos_lab_host COLD DIR chaos/lab_host
                         DEPS client admin cluster rpc server chaos_load chaos_fault chaos_experiment chaos_live chaos_lab
                         PRIVATE nlohmann_json::nlohmann_json)
rift_module(chaos_runner COLD DIR chaos/runner
                         DEPS cluster chaos_check chaos_experiment chaos_live chaos_report chaos_run chaos_search chaos_storm
                              chaos_stores)
target_compile_definitions(rift_chaos_runner PRIVATE RIFT_VERSION="${PROJECT_VERSION}")
rift_module(cli COLD HOT data/read_text
                DEPS rows table pairs env topology kv access health caller client transport server admin cluster backup bench history
                     chaos_check chaos_fault chaos_load chaos_experiment chaos_live chaos_report chaos_run chaos_storm
                     chaos_lab chaos_lab_host chaos_runner chaos_search chaos_stores
                PRIVATE CLI11::CLI11 nlohmann_json::nlohmann_json rift_edit)

include(commands)     # the list of the commands of src/cli
include(experiments)  # the files of chaos/experiment, inside the program
include(lab)          # and those of the lab's page
include(recipes)      # and the recipes for other stores
target_compile_definitions(rift_cli PRIVATE RIFT_VERSION="${PROJECT_VERSION}")
add_executable(rift src/cli/rift_main.cc)
rift_link_optimized_first(rift cli)
if(NOT RIFT_SANITIZE)  # the sanitizers bring an allocator of their own
  target_link_libraries(rift PRIVATE "${RIFT_JEMALLOC_LIBRARY}" RocksDB::rocksdb ${rift_static_rpc} rift_proto_stubs)
  set_property(TARGET rift PROPERTY RIFT_STATIC_RPC ON)
endif()
target_link_libraries(rift PRIVATE rift_cli rift_flags)  # last, because it is cold

if(NOT RIFT_SANITIZE)
  get_property(sdk_objects GLOBAL PROPERTY RIFT_SDK_OBJECTS)
  rift_sdk_library(${sdk_objects})
  include(install)  # cmake --install, cpack
  add_subdirectory(examples)
endif()

# A program against client/client.h, the SDK of earlier releases.
add_executable(example_outcomes tests/compat/outcomes.cc)
target_compile_options(example_outcomes PRIVATE -O0)
target_link_libraries(example_outcomes PRIVATE rift_client rift_flags)

if(RIFT_TESTS)
  include(rift_test)
  add_subdirectory(tests)
  if(NOT RIFT_SANITIZE)
    add_subdirectory(benchmarks)
  endif()
endif()
