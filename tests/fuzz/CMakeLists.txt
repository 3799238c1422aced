# For scripts/fuzz. The room is compiled again, so that libFuzzer sees which branches an input takes.
if(RIFT_SANITIZE STREQUAL "address")
  file(GLOB redis_sources CONFIGURE_DEPENDS "${CMAKE_SOURCE_DIR}/src/redis/*.cc")
  add_executable(redis_fuzzer EXCLUDE_FROM_ALL redis_fuzzer.cc ../unit/redis/port_support.cc ${redis_sources})
  target_compile_options(redis_fuzzer PRIVATE -fsanitize=fuzzer)
  target_link_options(redis_fuzzer PRIVATE -fsanitize=fuzzer)
  target_link_libraries(redis_fuzzer PRIVATE rift_caller rift_flags rift_lua OpenSSL::Crypto)
endif()
