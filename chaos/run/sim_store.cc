#include "chaos/run/sim_store.h"

#include "base/hash.h"
#include "causal/clock.h"

namespace rift::chaos::run {
namespace {

history::Kind kind_of(Verb verb) {
  if (verb == Verb::put) return history::Kind::write;
  if (verb == Verb::cas) return history::Kind::cas;
  return verb == Verb::del ? history::Kind::erase : history::Kind::read;
}

bool is_on_one_key(Verb verb) { return is_single(verb) || verb == Verb::cas; }
bool takes_token(Verb verb) { return is_single(verb) || is_update(verb); }

}  // namespace

void run_load(sim::World& world, load::Load& load, Time start, Time end) {
  while (world.now() < end) {
    const auto due = load.next_due();
    const Time until = due ? std::min(start + due->time_since_epoch(), end) : end;
    world.run_until(std::max(until, world.now()));
    load.run_due(Time(world.now() - start));
  }
}

sim::SimClient& SimStore::client(const load::Ask& ask) {
  auto& client = clients_[{ask.client, ask.node}];
  if (client == nullptr) {
    sim::SimClient::Options options{.sink = SinkId(1000 + ask.client), .pinned = ask.node, .caller = {}};
    options.caller.retry = options_.retry;
    options.caller.deduplicate = options_.deduplicate;
    client = std::make_unique<sim::SimClient>(cluster_.world(), cluster_.nodes(), options);
  }
  return *client;
}

caller::Operation SimStore::operation_of(const load::Ask& ask) {
  caller::Operation operation = ask.request;
  if (!options_.tokens || !takes_token(operation.verb)) return operation;
  operation.seen = sessions_[{ask.client, operation.keyspace}].seen(PartitionId(), operation.key);
  operation.mints_token = true;
  if (operation.verb == Verb::put && operation.seen != Version{})
    tokens_.emplace(xxh3_64(operation.value), operation.seen);
  return operation;
}

std::optional<Version> SimStore::token_of(std::uint64_t value_hash) const {
  const auto it = tokens_.find(value_hash);
  return it == tokens_.end() ? std::nullopt : std::optional(it->second);
}

bool SimStore::may_be_beyond_drift(const Version& version, Time since) {
  if (version.hlc == 0) return false;
  sim::SimNode& node = cluster_.node(version.dot_node);
  const bool clock_known = node.is_up() && node.executor().wall_stepped() < since;
  if (!clock_known) return true;
  // The node made the stamp at some time after `since`. Compare with its clock at `since`, when the
  // limit was lowest.
  const auto elapsed = std::chrono::duration_cast<WallTime::duration>(cluster_.world().now() - since);
  return causal::Hlc(version.hlc) > causal::drift_limit(node.executor().now().wall - elapsed);
}

void SimStore::submit(const load::Ask& ask, Done done) {
  const Time invoke = cluster_.world().now();
  client(ask).submit(operation_of(ask),
                     [this, ask, invoke, done = std::move(done)](const caller::Completion& completion) {
                       const Response& response = completion.response;
                       if (response.outcome == Outcome::done) note(ask, response, invoke);
                       cluster_.world().trace("done", ask.client, to_string(response.outcome));
                       done(response, Time(cluster_.world().now() - start_));
                     });
}

void SimStore::note(const load::Ask& ask, const Response& response, Time invoke) {
  const caller::Operation& asked = ask.request;
  if (options_.tokens && takes_token(asked.verb))
    sessions_[{ask.client, asked.keyspace}].note(PartitionId(), asked.key, response.version);
  if (!options_.keeps_answers || !is_on_one_key(asked.verb)) return;
  const Level level = asked.level == Level::unspecified ? response.receipt.asked : asked.level;
  Answered answer{.keyspace = asked.keyspace,
                  .key = asked.key.to_string(),
                  .kind = kind_of(asked.verb),
                  .level = response.receipt.degraded ? response.receipt.reached : level,
                  .version = response.version,
                  .invoke = invoke,
                  .complete = cluster_.world().now(),
                  .is_beyond_drift = may_be_beyond_drift(response.version, invoke)};
  if (response.version.hlc != 0) answer.wiped_at = cluster_.node(response.version.dot_node).wiped_at();
  const bool shows_value = asked.verb == Verb::get ? response.found : asked.verb != Verb::del;
  if (shows_value) answer.value = (asked.verb == Verb::get ? response.value : asked.value).to_string();
  answers_.push_back(std::move(answer));
}

void SimStore::node_down(NodeId node) {
  for (auto& [pin, client] : clients_) client->node_down(node);
}

}  // namespace rift::chaos::run
