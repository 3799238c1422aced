#include "node/lifecycle.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "base/node_list.h"
#include "node/map/replica_factory.h"
#include "wire/keys.h"
#include "wire/node_messages.h"
#include "wire/records.h"

namespace rift::node {
namespace {

constexpr Duration stop_patience = std::chrono::seconds(2);
constexpr Duration stop_poll = std::chrono::milliseconds(20);
// For a peer's answer to a farewell, beside two round trips.
constexpr Duration farewell_patience = std::chrono::milliseconds(200);
// The least time that the sync of the clean-stop mark gets.
constexpr Duration mark_patience = std::chrono::milliseconds(100);

}  // namespace

Lifecycle::Lifecycle(const Context& context, const Parts& parts)
    : env_(context.env),
      options_(context.options),
      loop_(context.loop),
      map_(context.map),
      router_(context.router),
      identity_(parts.identity),
      peers_(parts.peers),
      transactions_(parts.transactions),
      stamper_(parts.stamper) {}

void Lifecycle::start() {
  has_started_ = true;
  router_.start();
}

void Lifecycle::stop(Task done) {
  router_.stop();
  say_farewell();
  loop_.run([this](Turn& turn) {
    loop_.for_each(turn, [](Replica& replica, Turn& round) { prepare_stop(replica.status().mode, replica, round); });
  });
  poll_later(loop_.now().steady + stop_patience, std::move(done));
}

// The node refuses what peers forward until they have heard this. Then they ask another replica.
void Lifecycle::say_farewell() {
  if (!map_.catalog() || !has_feature(options_.protocol, wire::Feature::farewell)) return;
  const std::vector<NodeId> older = peers_.lacking(wire::Feature::farewell, *map_.catalog());
  for (const NodeId peer : map_.view()->reachable) {
    if (peer == options_.self || holds(older, peer)) continue;
    loop_.outbox().add(peer, env::Lane::data, PartitionId(), wire::encode_message(wire::Farewell()));
    router_.farewells().await_answer(peer, loop_.now().steady + farewell_patience + 2 * map_.view()->round_trip(peer));
  }
}

void Lifecycle::on_farewell(NodeId from, const wire::Farewell& farewell) {
  if (farewell.is_answer) return router_.farewells().note_answer(from);
  router_.farewells().note_stopping(from, loop_.now().steady + stop_patience + mark_patience);
  loop_.outbox().add(from, env::Lane::data, PartitionId(), wire::encode_message(wire::Farewell{.is_answer = true}));
  loop_.schedule_round();
}

// Requests that came before the stop may still be in the inbox: after a pause of the process, they
// and the timers are due together. A replica that has stopped ends nothing more: the router has
// answered its requests.
bool Lifecycle::is_idle() const {
  std::uint64_t pending = loop_.inbox_requests();
  loop_.visit([&pending](const Replica& replica) { pending += replica.status().pending; });
  return pending == 0;
}

// Waits for forwarded requests and transactions too. They do not make the stop unclean, because
// other nodes carry them out.
void Lifecycle::wait_until_idle(Time give_up, Task done) {
  const Time now = loop_.now().steady;
  const bool awaits_others =
      router_.has_forwards() || transactions_.is_busy() || router_.farewells().awaits_answers(now);
  if (is_idle() && (now >= give_up || !awaits_others)) {
    finish_stop(give_up, std::move(done));
  } else if (now >= give_up) {
    LOG_WARN(env_.log, "node.unclean_stop",
             "writes are still in flight; the node will resync with the other replicas at its next start");
    done();
  } else {
    poll_later(give_up, std::move(done));
  }
}

void Lifecycle::poll_later(Time give_up, Task done) {
  loop_.call_at(loop_.now().steady + stop_poll,
                [this, give_up, done = std::move(done)]() mutable { wait_until_idle(give_up, std::move(done)); });
}

void Lifecycle::finish_stop(Time give_up, Task done) {
  // Call `done` once, when the mark is durable or the time is up: a disk that hangs must not keep
  // the process. The mark may still become durable later, with everything before it.
  const auto shared = std::make_shared<Task>(std::move(done));
  loop_.run([this, give_up, shared](Turn& turn) {
    // Jobs run before the replicas of their round, so requests in the inbox would be carried out
    // after the mark.
    if (!is_idle()) {
      MARK(env_.recorder, "node.stop_had_to_wait");
      wait_until_idle(give_up, std::move(*shared));
      return;
    }
    leave_clean_mark(turn);
    loop_.when_durable([shared] {
      if (*shared) (*shared)();
    });
    loop_.call_at(std::max(give_up, turn.now().steady + mark_patience), [this, shared] {
      if (!*shared) return;
      LOG_WARN(env_.log, "node.stop_without_disk", "could not write the clean-shutdown marker to disk");
      (*shared)();
    });
  });
}

// A clean start keeps the incarnation and adds no bulk hints to ap replicas. That is safe only if
// this node's replica runs in every partition that it owns: one that did not start, or has stopped,
// may know of writes that other owners lack. A fallback replica stores each write with its hints.
bool Lifecycle::may_stop_clean() const {
  if (!map_.catalog()) return identity_.cluster.is_zero();
  for (const auto& [name, keyspace] : map_.catalog()->keyspaces) {
    for (const topology::Partition& partition : keyspace.partitions) {
      const bool is_owner =
          holds(topology::holders_of(partition), options_.self) && !holds(partition.evicted, options_.self);
      if (is_owner && !loop_.runs(partition.id)) return false;
    }
  }
  return true;
}

void Lifecycle::leave_clean_mark(Turn& turn) {
  if (!may_stop_clean()) {
    MARK(env_.recorder, "node.stop_without_mark");
    LOG_WARN(env_.log, "node.unclean_stop",
             "some replicas are not running; the node will resync with the other replicas at its next start");
    return;
  }
  marked_sequence_ = stamper_.last_sequence();
  turn.put(env::Table::meta, wire::node_meta_key("clean_stop"), wire::encode_u64(*marked_sequence_));
}

void Lifecycle::check_invariants() const {
  if (marked_sequence_) ASSERT(stamper_.last_sequence() == *marked_sequence_);
}

}  // namespace rift::node
