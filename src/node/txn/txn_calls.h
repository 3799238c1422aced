// TxnCalls: sends the messages of two-phase commit to the leaders of their partitions, through
// Router. Coordinators and recovery use it on the shard's thread.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "node/routing/router.h"
#include "wire/two_phase.h"

namespace rift::node {

struct TxnCall {
  std::string keyspace{};
  PartitionId partition{};
  wire::TxnMessage message{};
  Time deadline{};
  Level level = Level::majority;
  std::optional<OpId> op{};
  Boxed<Operands> part{};
};

// The reply of the partition's state machine. Nothing: the call has failed, or the dedup window has
// answered in its place.
std::optional<wire::TxnReply> reply_in(const Response& response);

class TxnCalls {
 public:
  TxnCalls(Router& router, ShardLoop& loop) : router_(router), loop_(loop) {}

  // `done` runs exactly once, in a later deliver(). The message enters the log at most once.
  void send(
      TxnCall call, ResponseCallback done = [](const Response&) {});
  void deliver();
  bool is_busy() const { return open_ > 0; }

  // Every writer has applied this decision. The next decide for `home` carries that news, or else
  // flush_forgotten() does. If it is lost, recovery finds the decision.
  void forget(const std::string& keyspace, PartitionId home, const wire::TxnId& id);
  void flush_forgotten();

 private:
  struct Sent {
    Request request;
    Time deadline;
    ResponseCallback done;
    int redirects = 0;
  };
  struct Forgotten {
    std::string keyspace;
    std::vector<wire::TxnId> ids;
  };
  void route(const std::shared_ptr<Sent>& sent);
  void send_forget(const std::string& keyspace, PartitionId home);

  Router& router_;
  ShardLoop& loop_;
  std::vector<std::pair<std::shared_ptr<Sent>, Response>> answered_;
  std::map<PartitionId, Forgotten> forgotten_;
  std::size_t open_ = 0;
};

}  // namespace rift::node
