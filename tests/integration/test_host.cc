// Gives the host "riftnode" the IPv4 address in the file that TEST_HOST_FILE names, without a name
// server or root. It wraps the function of c-ares that gRPC calls. moved_test.cc has it in its own
// program, and preloads it into the nodes.
#include <ares.h>
#include <dlfcn.h>

#include <cstdlib>
#include <fstream>
#include <string>

extern "C" void ares_gethostbyname(ares_channel channel, const char* name, int family, ares_host_callback callback,
                                   void* arg) {
  std::string host = name;
  const char* file = std::getenv("TEST_HOST_FILE");
  if (file != nullptr && host == "riftnode") {
    if (family == AF_INET6) return callback(arg, ARES_ENOTFOUND, 0, nullptr);
    std::ifstream(file) >> host;
  }
  using Resolve = void (*)(ares_channel, const char*, int, ares_host_callback, void*);
  reinterpret_cast<Resolve>(::dlsym(RTLD_NEXT, "ares_gethostbyname"))(channel, host.c_str(), family, callback, arg);
}
