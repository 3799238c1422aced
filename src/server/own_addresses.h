// The two addresses that a node advertises: one to clients, and one to its peers. It logs each
// choice and each change. The main thread chooses them; then only the port watch's thread uses it.
#pragma once

#include "base/log.h"
#include "server/advertise.h"
#include "server/config.h"

namespace rift::server {

class OwnAddresses {
 public:
  // Returns the errors of choose_advertised().
  static Result<OwnAddresses> choose(const Config& config, Log& log);

  // The addresses of this machine may change at any time. Returns true if one of the two has.
  bool follow(Log& log);
  // Port 0 stands for the port that the system chooses.
  const std::string& for_clients() const { return clients_.address(); }
  const std::string& for_peers() const { return peers_.address(); }
  // Without a network there is only loopback, which is of no use to peers.
  bool has_network() const { return clients_.has_network() && peers_.has_network(); }

 private:
  Advertised clients_;
  Advertised peers_;
};

}  // namespace rift::server
