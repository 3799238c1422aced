// Storms with transactions (chaos/storm/scenarios/transactions.h), and faults after each message of
// one. With RIFT_SIM_SEEDS, both run only a sample.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>

#include "base/node_list.h"
#include "chaos/storm/runner.h"
#include "chaos/storm/scenarios/transactions.h"
#include "tests/kit/seeds.h"

namespace rift::chaos::sim {
namespace {

using namespace std::chrono_literals;

TEST(Transactions, StayStrictlySerializableInStorms) {
  constexpr std::uint64_t many = 500;
  const std::uint64_t seeds = seed_count(many);
  std::map<std::string, std::uint64_t> reached;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    const storm::RunResult result = storm::run_seed({.seed = seed, .extra = storm::Extra::transactions});
    EXPECT_TRUE(result.passed()) << "rift sim --with transactions --seeds " << seed << "\n  "
                                 << result.failures.front();
    for (const auto& [mark, count] : result.marks) reached[mark] += count;
    for (const auto& [fault, count] : result.faults) reached[fault] += count;
  }
  EXPECT_GE(reached["sim.txn_done"], 20 * seeds);
  EXPECT_GT(reached["cp.large_value_committed"], 0U);
  if (seeds < many) return;
  for (const char* name : {"cp.txn_inquiry_finds_nothing",
                           "cp.txn_inquiry_aborts",
                           "cp.txn_inquiry_finds_commit",
                           "cp.txn_vote_revoked",
                           "cp.write_waits_for_txn",
                           "cp.read_waits_for_txn",
                           "cp.expiry_waits_for_txn",
                           "cp.read_overtaken_by_txn",
                           "cp.write_meets_intent",
                           "cp.snapshot_installed",
                           "sim.txn_replayed",
                           "sim.txn_unknown_took_effect",
                           "sim.txn_fenced",
                           "sim.txn_read_by_token",
                           "sim.backed_up",
                           "sim.restored",
                           "sim.older_node_restarts",
                           "copies_shrunk_and_grown",
                           "member_added",
                           "disk_without_room"})
    EXPECT_GT(reached[name], 0U) << name;
}

// Five nodes, and three partitions with three replicas each. Clients are as far from the nodes as
// the nodes are from each other.
struct ShardedBank {
  explicit ShardedBank(std::uint64_t seed = 1, std::uint32_t protocol_of_n5 = wire::protocol_newest) : world(seed) {
    cluster.node(NodeId(5)).set_protocol(protocol_of_n5);
    MUST(cluster.found());
    MUST(cluster.create_keyspace({.name = "bank", .mode = Mode::cp, .copies = 3, .partitions = 3}));
    MUST(storm::await_end_of_transactions(cluster));
    keyspace = cluster.keyspace("bank").value();
  }

  Bytes key_in(std::size_t partition, std::size_t number = 0) const {
    for (int i = 0;; ++i) {
      std::string key = fmt::format("account{}.{}", number, i);
      if (topology::place(keyspace, key).id == keyspace.partitions[partition].id) return key;
    }
  }
  NodeId leader(std::size_t partition) { return storm::bank_leaders(cluster).value()[partition].leader; }

  // A client of one node sends each request once. Any other chooses its nodes, and retries.
  SimClient& client(NodeId node = {}) {
    const SimNetwork::Options link;
    const caller::Options caller{.pinned = node != NodeId(), .retry = node == NodeId()};
    return *clients.emplace_back(std::make_unique<SimClient>(world, cluster.nodes(),
                                                             SimClient::Options{.sink = SinkId(clients.size() + 1),
                                                                                .pinned = node,
                                                                                .caller = caller,
                                                                                .delay_min = link.delay_min,
                                                                                .delay_max = link.delay_max}));
  }

  Response call(SimClient& sender, caller::Operation operation) {
    std::optional<Response> response;
    operation.keyspace = "bank";
    sender.submit(std::move(operation), [&](caller::Completion done) { response = std::move(done.response); });
    while (!response) world.run_until(world.next_event());
    return *response;
  }

  static caller::Operation on_each(Verb verb, Verb step, const std::vector<Bytes>& keys) {
    Operands txn;
    for (const Bytes& key : keys)
      txn.then_steps.push_back({.verb = step, .key = key, .delta = step == Verb::increment ? 1 : 0});
    return {.keyspace = "bank", .verb = verb, .key = keys.front(), .operands = std::move(txn)};
  }
  static caller::Operation transfer(const Bytes& from, const Bytes& to) {
    caller::Operation txn = on_each(Verb::txn, Verb::increment, {from, to});
    txn.operands->then_steps[0].delta = -1;
    return txn;
  }
  static caller::Operation covered_transfer(const Bytes& from, const Bytes& to) {
    caller::Operation txn = transfer(from, to);
    txn.operands->compares = {{.key = from, .condition = number_condition(Condition::Kind::at_least, 1)}};
    return txn;
  }

  World world;
  Cluster cluster{world, {}};
  topology::Keyspace keyspace;
  std::vector<std::unique_ptr<SimClient>> clients;
};

// One transaction increments a key in each partition. Its home is bank/0, and its coordinator leads
// nothing, so that all its messages cross the network.
class InterruptedTxn : ShardedBank {
 public:
  enum class Fault { kill, cut, pause };
  static constexpr std::size_t targets = 7;  // three leaders, three quorums, the coordinator

  explicit InterruptedTxn(std::map<std::string, int>& seen) : seen_(seen) {}

  // Returns false if the client had its response before that many frames had arrived.
  bool play(std::size_t frames, std::size_t target, Fault fault) {
    auto idle = cluster.ids();
    for (std::size_t i = 0; i < 3; ++i) std::erase(idle, leader(i));
    victims_ = {target == 6 ? idle.front() : leader(target % 3)};
    for (const NodeId owner : keyspace.partitions[target % 3].owners) {
      if (target / 3 == 1 && victims_.size() == 1 && owner != victims_[0]) victims_.push_back(owner);
    }
    SimClient& sender = client(idle.front());
    caller::Operation txn = on_each(Verb::txn, Verb::increment, keys_);
    txn.deadline = 2s;
    EXPECT_EQ(call(sender, txn).outcome, Outcome::done);
    std::size_t arrived = 0;
    cluster.network().watch([&](NodeId, NodeId, const Bytes&) { ++arrived; });
    sender.submit(txn, [this](caller::Completion done) { completion_ = std::move(done); });
    while (arrived < frames) world.run_until(world.next_event());
    cluster.network().watch({});
    const bool was_open = !completion_;
    inject(fault);
    // An attempt without a conflict is overdue after 1 s, and the next after 3 s more.
    world.run_for(6s);
    check_locks();
    recover();
    check_outcome();
    return was_open;
  }

 private:
  void inject(Fault fault) {
    for (const NodeId id : victims_) {
      auto others = cluster.ids();
      std::erase(others, id);
      if (fault == Fault::cut) cluster.split({{id}, others});
      if (fault == Fault::pause) cluster.node(id).executor().suspend();
      if (fault != Fault::kill) continue;
      cluster.node(id).crash(SimDisk::Crash::power_loss);
      for (const auto& each : clients) each->node_down(id);
    }
  }

  std::optional<ReplicaStatus> healthy_leader(std::size_t partition) {
    for (const NodeId id : cluster.ids()) {
      for (const ReplicaStatus& replica : cluster.status(id).replicas) {
        if (!holds(victims_, id) && replica.leader == id && replica.partition == keyspace.partitions[partition].id)
          return replica;
      }
    }
    return std::nullopt;
  }

  // While the fault lasts, only a home partition without a quorum may keep a key locked.
  void check_locks() {
    for (std::size_t i = 0; i < 3; ++i) {
      const auto status = healthy_leader(i);
      EXPECT_TRUE(status || victims_.size() > 1);
      if (!status || status->counters[Counter::intents] == 0) continue;
      EXPECT_FALSE(healthy_leader(0)) << status->name << " is still locked";
      ++seen_["waited"];
      SimClient& waiter = client(status->leader);
      for (const Verb verb : {Verb::get, Verb::del}) {
        const Response refusal = call(waiter, {.verb = verb, .key = keys_[i]});
        EXPECT_EQ(refusal.outcome, Outcome::not_done);
        EXPECT_TRUE(refusal.why.ends_with("waits for the decision of bank/0")) << refusal.why;
      }
      EXPECT_EQ(call(waiter, {.verb = Verb::put, .key = key_in(i, 1)}).outcome, Outcome::done);
    }
  }

  void recover() {
    cluster.heal();
    for (const NodeId id : victims_) {
      if (!cluster.node(id).is_up()) MUST(cluster.restart(id));
      cluster.node(id).executor().resume();
    }
    world.run_for(100ms);  // former leaders step down
    const auto ended = storm::await_end_of_transactions(cluster);
    EXPECT_TRUE(ended) << ended.error().detail;
  }

  void check_outcome() {
    ASSERT_TRUE(completion_);
    const Outcome told = completion_->response.outcome;
    const Outcome resolved = call(client(), {.verb = Verb::resolve, .key = keys_[0], .about = completion_->op}).outcome;
    EXPECT_NE(resolved, Outcome::unknown);
    EXPECT_TRUE(told == resolved || told == Outcome::unknown);
    for (const Bytes& key : keys_)
      EXPECT_EQ(call(client(), {.key = key}).value.view(), resolved == Outcome::done ? "2" : "1");
    ++seen_[fmt::format("{}, {}", told == Outcome::unknown ? "unknown" : "known",
                        resolved == Outcome::done ? "committed" : "aborted")];
  }

  std::map<std::string, int>& seen_;
  const std::vector<Bytes> keys_{key_in(0), key_in(1), key_in(2)};
  std::vector<NodeId> victims_;
  std::optional<caller::Completion> completion_;
};

TEST(Transactions, AreAtomicWithAFaultAfterAnyMessage) {
  const std::size_t stride = std::getenv("RIFT_SIM_SEEDS") == nullptr ? 1 : 64;
  std::map<std::string, int> seen;
  for (std::size_t play = 0;; play += stride) {
    const std::size_t fault = play % 3;
    const std::size_t target = play / 3 % InterruptedTxn::targets;
    const std::size_t frames = play / 3 / InterruptedTxn::targets;
    SCOPED_TRACE(fmt::format("fault {} at target {} after {} frames", fault, target, frames));
    const bool was_open = InterruptedTxn(seen).play(frames, target, static_cast<InterruptedTxn::Fault>(fault));
    if (!was_open && (stride > 1 || (play + 1) % (3 * InterruptedTxn::targets) == 0)) break;
  }
  if (stride > 1) return;
  for (const char* name : {"waited", "known, committed", "known, aborted", "unknown, committed", "unknown, aborted"})
    EXPECT_GT(seen[name], 0) << name;
}

TEST(Transactions, StarveNobodyOnTenHotAccounts) {
  ShardedBank bank;
  std::vector<Bytes> accounts(10);
  for (std::size_t i = 0; i < accounts.size(); ++i) accounts[i] = bank.key_in(i % 3, i);
  const auto draw = [&](std::size_t client) -> caller::Operation {
    const std::size_t from = bank.world.random().below(10);
    if (client == 0) return bank.on_each(Verb::txn, Verb::get, accounts);
    if (client == 1)
      return {.keyspace = "bank", .verb = Verb::increment, .key = accounts[from], .operands = Operands()};
    if (client <= 6)
      return bank.on_each(Verb::multi_get, Verb::get, {accounts[0], accounts[3], accounts[6], accounts[9]});
    return bank.transfer(accounts[from], accounts[(from + 1 + bank.world.random().below(9)) % 10]);
  };
  std::vector<int> done(19);  // an auditor, a writer, a reader on each node, and twelve transfers
  const std::function<void(std::size_t)> go_on = [&](std::size_t client) {
    bank.clients[client]->submit(draw(client), [&, client](const caller::Completion& completion) {
      const Response& response = completion.response;
      ++done[client];
      ASSERT_EQ(response.outcome, Outcome::done) << "client " << client << ": " << response.why;
      bank.world.after(5ms, [&, client] { go_on(client); });
      if (client != 0) return;
      int total = 0;
      for (const Item& item : response.results->items) total += item.found ? std::stoi(item.value.to_string()) : 0;
      EXPECT_EQ(total, 0);
    });
  };
  for (std::uint32_t client = 0; client < done.size(); ++client) {
    // The node learns who leads.
    bank.call(bank.client(NodeId(1 + client % 5)), draw(0));
  }
  for (std::size_t client = 0; client < done.size(); ++client) go_on(client);
  for (int second = 0; second < 3; ++second) {
    bank.world.run_for(1s);
    EXPECT_GE(std::ranges::min(done), 2) << testing::PrintToString(done);
    std::ranges::fill(done, 0);
  }
}

// Six accounts hold three coins, so that most transfers find an empty account.
TEST(Transactions, NeverOverdrawAnAccountThatTheyCompare) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    ShardedBank bank(seed);
    std::vector<Bytes> accounts(6);
    for (std::size_t i = 0; i < accounts.size(); ++i) accounts[i] = bank.key_in(i % 3, i);
    ASSERT_EQ(bank.call(bank.client(), {.verb = Verb::put, .key = accounts[0], .value = "3"}).outcome, Outcome::done);
    std::map<bool, int> covered;
    const std::function<void(SimClient&)> go_on = [&](SimClient& client) {
      const std::size_t from = bank.world.random().below(6);
      const Bytes& to = accounts[(from + 1 + bank.world.random().below(5)) % 6];
      client.submit(bank.covered_transfer(accounts[from], to), [&](const caller::Completion& completion) {
        bank.world.after(5ms, [&] { go_on(client); });
        if (completion.response.outcome != Outcome::done) return;
        const Results& results = *completion.response.results;
        ++covered[results.succeeded];
        if (!results.succeeded) return;
        EXPECT_GE(std::stoi(results.items.at(0).value.to_string()), 0) << "seed " << seed;
      });
    };
    for (int i = 0; i < 8; ++i) go_on(bank.client());
    bank.world.run_for(500ms);
    const NodeId leader = bank.leader(seed % 3);
    bank.cluster.node(leader).crash(SimDisk::Crash::power_loss);
    for (const auto& client : bank.clients) client->node_down(leader);
    bank.world.run_for(5s);
    const Response audit = bank.call(bank.client(), bank.on_each(Verb::txn, Verb::get, accounts));
    ASSERT_EQ(audit.outcome, Outcome::done) << audit.why;
    int total = 0;
    for (const Item& item : audit.results->items) total += item.found ? std::abs(std::stoi(item.value.to_string())) : 0;
    EXPECT_EQ(total, 3);
    EXPECT_GT(std::min(covered[true], covered[false]), 50);
  }
}

TEST(Transactions, CompareNoNumberUntilAllNodesCanReadTheCondition) {
  ShardedBank bank(1, first_protocol_with(wire::Feature::number_conditions) - 1);
  const Condition is_small = number_condition(Condition::Kind::less_than, 1);
  for (const caller::Operation& operation :
       {bank.covered_transfer(bank.key_in(0), bank.key_in(0, 1)), bank.covered_transfer(bank.key_in(0), bank.key_in(1)),
        caller::Operation{.verb = Verb::cas, .key = bank.key_in(0), .condition = is_small}}) {
    const Response refusal = bank.call(bank.client(NodeId(1)), operation);
    EXPECT_EQ(refusal.outcome, Outcome::not_done);
    EXPECT_EQ(refusal.why, "conditions on numbers need the current release on all nodes");
  }
}

TEST(Transactions, LeaveNoLockBehindInARollingRestart) {
  ShardedBank bank;
  int done = 0;
  const std::function<void(std::size_t)> go_on = [&](std::size_t i) {
    bank.clients[i]->submit(bank.transfer(bank.key_in(i % 3, i), bank.key_in((i + 1) % 3, i)),
                            [&, i](const caller::Completion& completion) {
                              done += completion.response.outcome == Outcome::done ? 1 : 0;
                              bank.world.after(1ms, [&, i] { go_on(i); });
                            });
  };
  for (std::size_t i = 0; i < 6; ++i) {
    bank.client();
    go_on(i);
  }
  for (const NodeId id : bank.cluster.ids()) {
    bank.world.run_for(300ms);
    SimNode& node = bank.cluster.node(id);
    node.executor().post([&] { node.stop_cleanly([] {}); });
    while (node.is_up()) bank.world.run_until(bank.world.next_event());
    for (const auto& client : bank.clients) client->node_down(id);
    MUST(bank.cluster.restart(id));
    bank.world.run_for(500ms);
    for (const NodeId other : bank.cluster.ids()) {
      for (const ReplicaStatus& replica : bank.cluster.status(other).replicas) {
        if (replica.leader != other) continue;
        EXPECT_LT(replica[Counter::intent_age_ms], 400U) << replica.name << " after " << to_string(id);
      }
    }
  }
  EXPECT_GT(done, 500);
}

TEST(Transactions, TakeAtMostThreeAndAHalfTimesAsLongAcrossPartitions) {
  ShardedBank bank;
  ASSERT_NE(bank.leader(0), bank.leader(1));
  SimClient& client = bank.client();
  const auto median_to = [&](const Bytes& to) {
    std::vector<Duration> times(101);
    for (Duration& time : times) {
      const Time began = bank.world.now();
      EXPECT_EQ(bank.call(client, bank.transfer(bank.key_in(0), to)).outcome, Outcome::done);
      time = bank.world.now() - began;
    }
    std::ranges::sort(times);
    return to_seconds(times[times.size() / 2]);
  };
  const double within = median_to(bank.key_in(0, 1));
  const double across = median_to(bank.key_in(1));
  fmt::print("{:.2f} ms within a partition, {:.2f} ms across two\n", 1000 * within, 1000 * across);
  EXPECT_LE(across, 3.5 * within);
}

}  // namespace
}  // namespace rift::chaos::sim
