# A recent Abseil that was built with NDEBUG links only with code that has NDEBUG too. Our own
# assertions do not depend on that macro.
try_compile(RIFT_ABSEIL_LINKS_WITHOUT_NDEBUG SOURCE_FROM_CONTENT abseil.cc
            "#undef NDEBUG\n#include <absl/synchronization/mutex.h>\nint main() { absl::Mutex mutex; }"
            LINK_LIBRARIES gRPC::grpc++ CXX_STANDARD 20 NO_CACHE)
if(NOT RIFT_ABSEIL_LINKS_WITHOUT_NDEBUG)
  add_compile_definitions(NDEBUG)
endif()
