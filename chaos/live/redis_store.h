// The load's Store for `protocol = "redis"`: it turns requests into Redis commands, for the Redis
// port of a node. The thread that drives the load owns this object; the thread
// of the Redis client only posts answers to it.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "chaos/experiment/experiment.h"
#include "chaos/live/live_store.h"
#include "chaos/live/redis_calls.h"

namespace rift::chaos::live {

// The command that does a request; empty if Redis has none. `has_sets`: the keyspace holds sets.
RedisCommand command_for(const caller::Operation& request, bool has_sets);
// What the reply to that command tells. An error that is no known refusal leaves the outcome
// unknown.
Response response_to(Verb verb, const RedisReply& reply);
// The same for a txn on lists. The reply to the last command has the results.
std::vector<RedisCommand> commands_for(const std::vector<Step>& steps, load::TxnForm form);

class RedisStore final : public load::Store {
 public:
  struct Options {
    const experiment::Experiment& experiment;
    std::map<NodeId, std::string> ports;  // the Redis ports of the nodes
    std::unique_ptr<RedisCalls> calls;
  };
  RedisStore(Options options, Mailbox& mailbox, const RunClock& clock)
      : mailbox_(mailbox), clock_(clock), options_(std::move(options)) {}
  void submit(const load::Ask& ask, Done done) override;

 private:
  Mailbox& mailbox_;
  const RunClock& clock_;
  Options options_;
};

}  // namespace rift::chaos::live
