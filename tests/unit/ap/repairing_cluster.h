// An ApCluster whose owners compare, purge and scrub within seconds, with helpers for merge
// policies and moves.
#pragma once

#include "kv/request_id.h"
#include "tests/unit/ap/ap_cluster.h"
#include "topology/moves.h"

namespace rift::ap {

constexpr Tuning quick_tuning{.compare_every = seconds(1), .purge_after = seconds(2), .scrub_every = seconds(60)};
// Long enough for a delete to be purged: its age, and some rounds.
constexpr Duration purge_time = seconds(10);

class RepairingCluster : public ApCluster {
 public:
  explicit RepairingCluster(topology::Merge merge = topology::Merge::lww, std::uint32_t nodes = 3, Tune tune = {})
      : ApCluster(
            nodes, 1,
            [tune](NodeId node, ap::Options& options) {
              options.tuning = quick_tuning;
              if (tune) tune(node, options);
            },
            3) {
    for (const NodeId node : this->nodes()) crash(node);
    change([&](topology::Keyspace& keyspace) {
      keyspace.merge = merge;
      keyspace.partitions[0].owners = kit::nodes_of({1, 2, 3});
    });
    for (const NodeId node : this->nodes()) MUST(restart(node));
    run_for(seconds(1));
  }

  topology::Catalog changed(const std::function<void(topology::Keyspace&)>& edit) const {
    topology::Catalog next = catalog();
    next.epoch = MapEpoch(next.epoch.value() + 1);
    edit(next.keyspaces.at("k"));
    return next;
  }
  void change(const std::function<void(topology::Keyspace&)>& edit) { change_catalog(changed(edit)); }
  void begin_move(std::initializer_list<std::uint32_t> owners) {
    change([&](topology::Keyspace& k) { topology::move_to(k, k.partitions[0], kit::nodes_of(owners)); });
  }
  bool may_finish_move() {
    const NodeId first = keyspace().partitions[0].next_owners.front();
    return at(first).running() && ap(first.value()).may_finish_move();
  }
  void finish_move() {
    ASSERT_TRUE(run_until([this] { return may_finish_move(); }));
    change_catalog(topology::finish_moves(catalog(), {{partition(), keyspace().partitions[0].placement}}));
  }

  // The answer must be done.
  Response must(std::uint32_t node, Request request, Level level = Level::one) {
    const auto reply = call(NodeId(node), at_level(std::move(request), level));
    EXPECT_TRUE(reply && reply->outcome == Outcome::done) << (reply ? reply->why : "no answer");
    return reply.value_or(Response());
  }
  std::vector<std::string> values(std::uint32_t node, Level level = Level::one) {
    const Response read = must(node, kit::get("k"), level);
    std::vector<std::string> all;
    if (!read.collection) return all;
    for (const Bytes& value : read.collection->values) all.push_back(value.to_string());
    return all;
  }
  // Writes `count` keys of 10 bytes through `node`, many in one round.
  void fill(std::uint32_t node, int count, std::size_t value_bytes, char letter = 'v') {
    for (int done = 0; done < count;) {
      std::vector<Request> puts;
      for (const int end = std::min(count, done + 200); done < end; ++done)
        puts.push_back(kit::put("k" + std::to_string(100'000'000 + done), std::string(value_bytes, letter)));
      submit(NodeId(node), std::move(puts));
      run_for(milliseconds(5));
      at(node).take_replies();
    }
  }
  // Restarts the node as after a clean stop in which it had no hints.
  void lose_hints(std::uint32_t node) {
    run_for(seconds(3));  // the low-water stamp passes all writes
    crash(NodeId(node), kit::TurnHarness::Crash::kill);
    auto& store = at(node).store();
    for (const auto& row : MUST(store.scan(env::Table::hint, {}, ~std::size_t{0}, ~std::size_t{0})))
      store.poke(env::Table::hint, row.key, std::nullopt);
    MUST(restart(NodeId(node)));
  }
  std::uint64_t total(Counter which) {
    std::uint64_t sum = 0;
    for (const NodeId node : nodes()) sum += ap(node.value()).status()[which];
    return sum;
  }
  std::string disk_key(std::string_view key) const { return wire::ap_data_key(partition(), Generation(1), key); }
};

// For tests with lose_hints().
inline void start_clean(NodeId, ap::Options& options) { options.unclean_start = false; }

inline Request to_set(Verb verb, std::vector<Bytes> elements) {
  Request request = kit::get("k");
  request.verb = verb;
  request.operands.emplace().elements = std::move(elements);
  return request;
}

inline Request increment(std::int64_t delta, std::string_view id = {}) {
  Request request = kit::get("k");
  request.verb = Verb::increment;
  request.operands.emplace().delta = delta;
  if (!id.empty()) request.op = MUST(op_of_request_id(id, request));
  return request;
}

inline Request replacing(Request write, const Response& read) {
  write.operands.ensure().context = read.collection->context;
  return write;
}

}  // namespace rift::ap
