# Language level, warnings, linker and sanitizers: one interface target, rift_flags, that every module links.
set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_CXX_FLAGS_RELEASE "-O2")
set(CMAKE_CXX_FLAGS_DEBUG "-O0 -g1")
option(RIFT_SANITIZE_OPTIMIZED "Optimize a sanitized build; it then compiles slower and runs faster" ON)
if(RIFT_SANITIZE AND RIFT_SANITIZE_OPTIMIZED)
  set(CMAKE_CXX_FLAGS_DEBUG "-O1 -g1")
endif()
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release CACHE STRING "" FORCE)
endif()

find_program(RIFT_CCACHE ccache)
if(RIFT_CCACHE)
  # With these settings, ccache caches units that use a precompiled header, and a clone in another
  # folder finds what this one has compiled. In depend mode, a miss preprocesses only once.
  set(CMAKE_CXX_COMPILER_LAUNCHER env "CCACHE_SLOPPINESS=pch_defines,time_macros" CCACHE_DEPEND=1
      "CCACHE_BASEDIR=${CMAKE_SOURCE_DIR}" CCACHE_NOHASHDIR=1 "${RIFT_CCACHE}")
endif()

# GCC 16 links libatomic through a script that mold 2.40 cannot read. Nothing here needs libatomic.
include(CheckLinkerFlag)
check_linker_flag(CXX -fno-link-libatomic RIFT_CAN_OMIT_LIBATOMIC)
set(mold -fuse-ld=mold)
if(RIFT_CAN_OMIT_LIBATOMIC)
  list(APPEND mold -fno-link-libatomic)
endif()
check_linker_flag(CXX "${mold}" RIFT_LINKS_WITH_MOLD)
if(RIFT_LINKS_WITH_MOLD)
  add_link_options(${mold})
endif()

find_package(Threads REQUIRED)
add_library(rift_flags INTERFACE)
# Warnings take compile time, and help only someone who edits the code.
if(RIFT_WERROR)
  set(rift_warnings -Wall -Wextra -Wpedantic -Wconversion -Wshadow -Wswitch-enum -Werror)
else()
  set(rift_warnings -w)
endif()
# libriftkv takes objects from the modules, and users may link it into a shared library.
# Some libraries add -pthread, and a precompiled header must have the same flags as its users.
target_compile_options(rift_flags INTERFACE ${rift_warnings} -pthread -fPIC -fno-semantic-interposition
  $<$<CXX_COMPILER_ID:Clang>:-Wthread-safety> "$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>")
# gcc then collects its garbage from 1 GiB on, not from 256 MiB, which most joined units exceed.
target_compile_options(rift_flags INTERFACE $<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=524288>)
target_link_libraries(rift_flags INTERFACE Threads::Threads)
target_include_directories(rift_flags INTERFACE "${CMAKE_SOURCE_DIR}/src" "${CMAKE_SOURCE_DIR}")
if(CMAKE_BUILD_TYPE STREQUAL "Debug")
  target_compile_definitions(rift_flags INTERFACE RIFT_CHECK_INVARIANTS=1)
endif()

# Generated code stays unsanitised: gcc's undefined-behaviour pass needs 34 s for one stub file.
add_library(rift_sanitize INTERFACE)
if(RIFT_SANITIZE STREQUAL "address")
  # Not vptr: it opens a pipe to look at an object, and calls a sound one broken in a process that has no descriptor left.
  target_compile_options(rift_sanitize INTERFACE -fsanitize=address,undefined -fno-sanitize=vptr
    -fno-sanitize-recover=undefined -fno-omit-frame-pointer)
  add_link_options(-fsanitize=address,undefined)
elseif(RIFT_SANITIZE STREQUAL "thread")
  # asio's fences are an error under tsan's -Wtsan; Debian's gRPC is not instrumented (see scripts/test).
  target_compile_options(rift_sanitize INTERFACE -fsanitize=thread -fno-omit-frame-pointer
    $<$<CXX_COMPILER_ID:GNU>:-Wno-tsan>)
  target_compile_definitions(rift_sanitize INTERFACE ASIO_DISABLE_FENCED_BLOCK)
  add_link_options(-fsanitize=thread)
endif()
if(RIFT_FUZZ)
  target_compile_options(rift_sanitize INTERFACE -fsanitize=fuzzer-no-link)
endif()
target_link_libraries(rift_flags INTERFACE rift_sanitize)

# For code whose speed does not matter. It compiles in about half the time of -O2.
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  set(rift_cold -Og)
else()
  set(rift_cold -O0)
endif()
