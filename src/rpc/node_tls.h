// The certificates and the key that a node's gRPC ports use. gRPC can reload only from files, and
// drops its working key if the new files are bad. So it reads copies in memory, which the node
// replaces only with files that it has checked. Any thread.
#pragma once

#include <array>
#include <map>
#include <string>

#include "base/mutex.h"
#include "base/time.h"
#include "rpc/socket.h"
#include "rpc/tls.h"

struct stack_st_X509;

namespace grpc {
class AuthContext;
}

namespace rift::rpc {

// The earliest end of a certificate in the chain.
WallTime chain_end(const stack_st_X509* chain);

class NodeTls {
 public:
  struct Pem {
    std::string authority;
    std::string certificate;
    std::string key;
    bool operator==(const Pem&) const = default;
  };
  // Errors of both: io.
  static Result<std::shared_ptr<NodeTls>> create(const Pem& pem);
  Result<void> replace(const Pem& pem);

  TlsPaths paths() const;  // of the copies; they never change
  // When the chain of the other end of a connection expires, its CA included. WallTime::max() if
  // it has shown no certificate; a time in the past if the chain is not valid now.
  WallTime end_of(const grpc::AuthContext& other);

 private:
  mutable Mutex mutex_;                              // one thread replaces, the polling threads ask
  std::array<Socket, 3> copies_ GUARDED_BY(mutex_);  // in the order of Pem
  std::string authority_ GUARDED_BY(mutex_);
  std::map<std::string, WallTime> ends_ GUARDED_BY(mutex_);  // of verified chains
};

}  // namespace rift::rpc
