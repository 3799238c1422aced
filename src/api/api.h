// The public gRPC server of a node: KvService (unary calls and the Pipe stream), AdminService,
// health and reflection. It converts messages and passes them on: requests to `front`, which is the
// node, and administration to `post_admin`. Both are called on the polling threads of this class,
// must not block, and may answer on any thread. Created by `rift serve`.
//
// Several Servers share the port. Each has its own polling thread, and its own memory for messages
// that are arriving. All connections from one IP address go to the same server, so a flood of
// connections or messages spares the addresses of the others. The servers share the node's limits
// for streams, and for the bytes of requests and answers.
#pragma once

#include <memory>
#include <string>

#include "access/gate.h"
#include "base/log.h"
#include "base/result.h"
#include "kv/admin.h"
#include "kv/reply_budget.h"
#include "kv/request_handler.h"

namespace rift::rpc {
class NodeTls;
}

namespace rift::api {

struct Options {
  std::string listen = "127.0.0.1:0";  // port 0 picks a free one
  // The advertised address. If empty, it is `listen`. Port 0 stands for the bound port.
  std::string client_address;
  std::string peer_address;         // the advertised address
  RequestHandler* front = nullptr;  // required; must outlive the Api
  PostAdmin post_admin;             // required
  Log* log = nullptr;               // required; must outlive the Api
  // The memory for the unsent answers of all clients together.
  std::shared_ptr<ReplyBudget> replies = std::make_shared<ReplyBudget>();
  std::shared_ptr<rpc::NodeTls> tls{};  // null: plain text
  bool requires_client_certificate = false;
  access::Gate::Options gate{};
  std::shared_ptr<const topology::Catalog> catalog{};  // until the first on_map()
  // Connections from one IP address; 0: no limit.
  std::size_t per_address_max = 0;
};

class Api {
 public:
  // The server accepts requests when this returns. Code::io: the port is busy or the address is
  // wrong.
  static Result<std::unique_ptr<Api>> create(Options options);
  ~Api();  // calls shutdown()
  Api(const Api&) = delete;
  Api& operator=(const Api&) = delete;

  std::uint16_t port() const;
  // Changes the advertised addresses. From any thread.
  void set_addresses(const std::string& client, const std::string& peer);
  // Connections refused since the start for lack of descriptors. From any thread.
  std::uint64_t refused_connections() const;
  std::uint64_t refused_by_address() const;  // for Options::per_address_max
  // Blocks until every polling thread has run, or the time is up. Not on a polling thread.
  bool all_threads_answer(Duration patience);
  // The users in this map decide who is admitted. From any thread.
  void on_map(const std::shared_ptr<const topology::Catalog>& catalog);
  // While this is false, as at the start, the health service reports NOT_SERVING, whatever the node
  // says. From any thread.
  void set_ready(bool ready);
  // Refuses new requests as `not_ready`, waits half a second for answers to open ones, then ends
  // every call; a request without an answer has an unknown outcome. Detaches the sinks and joins
  // the threads. Takes about a second. Stop the node first, so that open requests get an answer.
  void shutdown();

 private:
  class Impl;
  explicit Api(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace rift::api
