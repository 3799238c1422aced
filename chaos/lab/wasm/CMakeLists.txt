# The lab for the browser: the simulator as WebAssembly, inside one HTML file.
# `scripts/build wasm` builds it with Emscripten. The native build checks layers and warnings.
cmake_minimum_required(VERSION 3.25)
project(riftkv_wasm LANGUAGES CXX)
set(RIFT_HEADERS "" CACHE PATH "The folder with the headers of the libraries in environment.yml")

# The shared CMake files expect the top folder here.
get_filename_component(PROJECT_SOURCE_DIR ../../.. ABSOLUTE)
set(top "${PROJECT_SOURCE_DIR}")
include("${top}/cmake/join.cmake")

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
include_directories("${top}/src" "${top}")
add_compile_definitions(XXH_INLINE_ALL FMT_HEADER_ONLY)
# -idirafter: that folder also has headers for Linux, which must not hide Emscripten's.
add_compile_options(-Os -fwasm-exceptions "-idirafter${RIFT_HEADERS}" "-ffile-prefix-map=${top}/=")
# size_t has 32 bits here, and the code converts small 64-bit numbers to it.
add_compile_options(-Wno-c++11-narrowing)

add_executable(simulator wasm_main.cc)
set_target_properties(simulator PROPERTIES SUFFIX .mjs)
target_link_options(simulator PRIVATE -O1 -fwasm-exceptions --no-entry
  -sENVIRONMENT=worker -sFILESYSTEM=0 -sDYNAMIC_EXECUTION=0
  -sEXPORTED_FUNCTIONS=_lab_call,_lab_save_scenarios,_lab_load_scenarios,_malloc,_free,_sbrk
  -sEXPORTED_RUNTIME_METHODS=HEAPU8,stringToNewUTF8,UTF8ToString
  -sSTACK_SIZE=2MB -sALLOW_MEMORY_GROWTH -sMAXIMUM_MEMORY=512MB -sABORTING_MALLOC)

file(CONFIGURE OUTPUT empty.cc CONTENT "")
add_library(rift_pch OBJECT "${PROJECT_BINARY_DIR}/empty.cc")
target_precompile_headers(rift_pch PRIVATE <algorithm> <chrono> <deque> <functional> <map> <memory> <optional> <set>
                          <string> <variant> <vector> <fmt/format.h> <tl/expected.hpp>)

foreach(folder
    src/base src/env src/topology src/raft src/causal src/rows src/kv src/history src/replica src/wire src/cp src/ap
    src/caller src/node src/table
    chaos/check chaos/fault chaos/load chaos/experiment chaos/report chaos/sim chaos/run chaos/lab)
  string(REGEX REPLACE "^src/" "" name "${folder}")
  string(REPLACE "/" "_" name "${name}")
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS "${top}/${folder}/*.cc")
  list(FILTER sources EXCLUDE REGEX "(_main|/base/log|/base/private_folder)\\.cc$")  # only for processes
  rift_join(sources ${name})
  add_library(rift_${name} STATIC ${sources})
  target_precompile_headers(rift_${name} REUSE_FROM rift_pch)
  target_link_libraries(simulator PRIVATE rift_${name})
endforeach()
include("${top}/cmake/experiments.cmake")

file(GLOB_RECURSE page CONFIGURE_DEPENDS "${top}/chaos/lab/page/*")
add_custom_command(OUTPUT lab.html COMMAND node "${CMAKE_CURRENT_SOURCE_DIR}/bundle.mjs" "${RIFT_HEADERS}/.."
                   DEPENDS simulator bundle.mjs notices.mjs checkpoints.js worker.js ${page} VERBATIM)
add_custom_target(lab ALL DEPENDS lab.html)
