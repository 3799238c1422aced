// The HTTP listener of a node: /metrics (Prometheus text), /livez, /readyz (with the reason if
// not ready) and /status (JSON). It accepts GET and HEAD, one request per connection, within
// strict limits. It gets the status from Admin, and formats it on the thread of its HttpServer.
#pragma once

#include <memory>
#include <string>

#include "access/gate.h"
#include "base/result.h"
#include "kv/admin.h"
#include "kv/reply_budget.h"
#include "server/http_server.h"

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
  // Stop the shard's thread before this object ends: its answers to /status use it.
  static Result<std::unique_ptr<Http>> create(const Options& options);
  std::uint16_t port() const { return server_->port(); }

 private:
  explicit Http(const Options& options) : post_admin_(options.post_admin), gate_(options.gate) {}
  void ask_admin(const HttpServer::Respond& respond);
  HttpAnswer answer(const HttpRequest& request, const Result<topology::Catalog>& catalog, Result<NodeStatus> status);

  const PostAdmin post_admin_;
  access::Gate gate_;
  std::unique_ptr<HttpServer> server_;  // last, because its thread uses the other members
};

}  // namespace rift::server
