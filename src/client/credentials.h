// What a client shows to a closed cluster. This header needs no gRPC.
#pragma once

#include <string>

namespace rift {

// An empty field is taken from the environment: RIFT_TLS, and RIFT_TOKEN or RIFT_TOKEN_FILE.
struct Credentials {
  // A folder with the authority's ca.crt. If it also has tls.crt and tls.key, they identify the
  // user, and no token is needed.
  std::string tls{};
  std::string token{};           // without TLS, it is sent to loopback addresses only
  bool uses_environment = true;  // if false, empty fields stay empty
};

}  // namespace rift
