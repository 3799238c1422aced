// The HTTP listener of a node: /metrics (Prometheus text), /livez, /readyz (with the reason if
// not ready) and /status (JSON). It accepts GET and HEAD, one request per connection, within
// strict limits. One thread serves all connections and gets the status from Admin.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "access/gate.h"
#include "base/result.h"
#include "kv/admin.h"
#include "kv/reply_budget.h"
#include "server/byte_stream.h"

namespace rift::server {

class Http {
 public:
  struct Options {
    std::string listen;  // an IP address and a port; names are not resolved
    PostAdmin post_admin;
    std::shared_ptr<ReplyBudget> replies = std::make_shared<ReplyBudget>();
    StreamMaker streams{};
    // If it is closed, a stranger learns only whether the node is alive and ready.
    access::Gate::Options gate{};
  };
  static Result<std::unique_ptr<Http>> create(const Options& options);
  // Closes the listener and joins the thread. Stop the shard's thread before: its answers to
  // /status use this object.
  ~Http();
  Http(const Http&) = delete;
  Http& operator=(const Http&) = delete;
  std::uint16_t port() const;

 private:
  class Impl;
  explicit Http(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace rift::server
