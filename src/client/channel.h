// Creates gRPC channels to a node, with the credentials of a client. Each channel has a connection
// of its own.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "base/result.h"
#include "client/credentials.h"

namespace grpc {
class Channel;
class ChannelCredentials;
class ClientContext;
}  // namespace grpc

namespace rift::client {

enum class Traffic : std::uint8_t {
  // The Pipe stream and administration: messages of any size. gRPC's pings wait behind them, so
  // they detect only connections that died long ago.
  any,
  // Only fetches of the cluster map, so that nothing delays gRPC's pings. They detect a silent node
  // within 1.5 s.
  small,
};

// A value that any thread may use.
class Dialer {
 public:
  Dialer() = default;  // plain text, and no token
  // Errors: invalid, if a file cannot be read or the token is none.
  static Result<Dialer> create(Credentials credentials);

  std::shared_ptr<grpc::Channel> channel(const std::string& address, Traffic traffic = Traffic::any) const;
  // Adds the token to a call that goes to this address.
  void authorize(grpc::ClientContext& call, const std::string& address) const;

 private:
  std::shared_ptr<grpc::ChannelCredentials> tls_;  // null: plain text
  std::string token_;
};

}  // namespace rift::client
