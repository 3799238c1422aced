// Cut and find_torn(), against a node whose two partitions change between any two calls.
#include <gmock/gmock.h>

#include <algorithm>

#include "backup/cut.h"
#include "backup/torn.h"
#include "base/rng.h"

namespace rift::backup {
namespace {

using std::chrono::seconds;
using ::testing::HasSubstr;

struct Transacting final : Nodes {
  struct State {
    DumpPosition position{.index = LogIndex(1)};
    std::vector<wire::TxnRecord> records{};  // an intent is the last
  };
  explicit Transacting(std::uint64_t seed = 1) : random(seed) {
    bank.name = "bank";
    bank.mode = Mode::cp;
    for (const std::uint32_t id : {2U, 3U}) bank.partitions.push_back({.id = PartitionId(id), .owners = {NodeId(1)}});
  }

  // A transaction has four steps: two prepares, then two commits, each pair in any order.
  void step() {
    side = steps % 2 == 0 ? random.below(2) : 1 - side;
    State& state = logs[side].emplace_back(State(logs[side].back()));
    state.position.index = LogIndex(logs[side].size());
    if (steps % 4 < 2) {
      writers[side] = {.partition = bank.partitions[side].id, .index = state.position.index, .key = "k"};
      state.position.write_intent = state.position.index;
      state.position.intent_home = PartitionId(3);
      state.records.push_back({.id = {.high = 1, .low = steps / 4}});
    } else {
      state.position = {.index = state.position.index, .txn_commits = state.position.txn_commits + 1};
      state.records.back().kind = wire::TxnRecord::Kind::commit;
      state.records.back().participants = writers;
    }
    state.records.back().index = state.position.index;
    ++steps;
  }
  void run(std::uint64_t count) {
    while (count-- > 0) step();
  }
  // It ignores the pause, as a member does that the backup cannot reach. It stops after three
  // transactions.
  void go_on() {
    if (is_busy && random.chance(0.25)) run(std::min<std::uint64_t>(random.below(6), 12 - steps));
  }

  Time now() override { return time; }
  void wait(Duration length) override {
    time += length;
    on_wait();
  }
  std::shared_ptr<const topology::Catalog> catalog() override {
    auto map = std::make_shared<topology::Catalog>();
    map->members[NodeId(1)].node = NodeId(1);
    return map;
  }
  Result<topology::Catalog> catalog_of(const topology::Member&) override { return *catalog(); }
  // The revision of a partition is its number of commits.
  Result<std::vector<Response>> execute(std::vector<caller::Operation> reads) override {
    std::vector<Response> responses(reads.size());
    for (std::size_t i = 0; i < reads.size(); ++i) {
      go_on();
      const DumpPosition& position = logs[reads[i].partition == PartitionId(3)].back().position;
      responses[i].receipt.served_by = NodeId(1);
      responses[i].receipt.index = position.index;
      responses[i].results.emplace().revision = Revision(position.txn_commits);
    }
    return responses;
  }
  Result<DumpPage> dump(const topology::Member&, const DumpRequest& request) override {
    go_on();
    if (request.action == DumpAction::pause) pause = request.pause;
    if (request.action == DumpAction::keep) kept_at = time;
    if (request.action == DumpAction::release) pins.clear();
    if (request.partition == PartitionId()) return DumpPage();
    if (request.partition == unreadable) return fail(Code::corruption, "damaged");
    if (request.dump > pins.size()) return fail(Code::compacted, "expired");
    const auto& log = logs[request.partition == PartitionId(3)];
    const bool lags = is_busy && log.size() > 1 && random.chance(0.4);
    const State state = request.dump > 0 ? pins[request.dump - 1] : log[log.size() - (lags ? 2 : 1)];
    if (request.action == DumpAction::pin) pins.push_back(state);
    DumpPage page{.dump = pins.size(), .revision = Revision(state.position.txn_commits), .position = state.position};
    if (request.action != DumpAction::read_transactions) return page;
    for (const wire::TxnRecord& record : state.records) page.records.push_back({.state = wire::encode(record)});
    return page;
  }

  Rng random;
  topology::Keyspace bank;
  std::vector<State> logs[2] = {{State()}, {State()}};
  std::vector<State> pins;
  std::vector<wire::TxnParticipant> writers{2};
  std::uint64_t steps = 0, side = 0;
  bool is_busy = false;
  PartitionId unreadable{};
  Time time{}, kept_at{};
  Duration pause{};
  std::function<void()> on_wait = [] {};
};

TEST(Cut, HoldsWholeTransactionsEvenIfNobodyPauses) {
  for (std::uint64_t seed = 1; seed <= 600; ++seed) {
    Transacting nodes(seed);
    nodes.is_busy = true;
    auto cut = MUST(Cut::take(nodes, nodes.bank, seconds(100)));
    const Revision first = MUST(cut->read(nodes.bank.partitions[0])).revision;
    ASSERT_EQ(MUST(cut->read(nodes.bank.partitions[1])).revision, first) << seed;
    ASSERT_EQ(nodes.pause, Duration());
    cut.reset();
    ASSERT_TRUE(nodes.pins.empty());
  }
}

TEST(Cut, GivesUpAtAStuckIntentAndEndsThePause) {
  Transacting nodes;
  nodes.run(2);
  const auto cut = Cut::take(nodes, nodes.bank);
  ASSERT_FALSE(cut);
  EXPECT_THAT(cut.error().detail, HasSubstr("bank/0: a transaction is still open, and waits for bank/1"));
  EXPECT_LE(nodes.time, Time() + seconds(21));
  EXPECT_EQ(nodes.pause, Duration());
}

TEST(Cut, KeepsOnePauseUntilTheSlowestTransactionHasEnded) {
  Transacting nodes;
  nodes.run(2);
  nodes.on_wait = [&] {
    EXPECT_GT(nodes.pause, Duration());
    if (nodes.time > Time() + seconds(9) && nodes.steps == 2) nodes.run(2);
  };
  EXPECT_TRUE(Cut::take(nodes, nodes.bank));
}

TEST(Cut, KeepsItsDumpsAndReplacesALostOneOnlyWithTheSameTransactions) {
  Transacting nodes;
  const auto cut = MUST(Cut::take(nodes, nodes.bank));
  nodes.pins.clear();
  const LiveRecords live = MUST(cut->read(nodes.bank.partitions[0]));
  nodes.wait(seconds(11));
  MUST(live.records());
  EXPECT_EQ(nodes.kept_at, nodes.time);
  nodes.run(4);
  EXPECT_FALSE(cut->read(nodes.bank.partitions[1]));
}

TEST(FindTorn, ReportsNoRunningTransaction) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    Transacting nodes(seed);
    nodes.run(4);
    nodes.is_busy = true;
    const TornReport report = find_torn(nodes, nodes.bank, seconds(60));
    ASSERT_TRUE(report.torn.empty()) << seed;
    ASSERT_TRUE(report.unchecked.empty()) << seed;
    ASSERT_GT(report.whole, 0U);
  }
}

TEST(FindTorn, TellsALostRecordFromOneThatIsDroppedOrUnread) {
  Transacting nodes;
  nodes.run(16);
  Transacting::State& state = nodes.logs[1].back();
  state.records = {state.records[1], state.records[2]};
  EXPECT_TRUE(find_torn(nodes, nodes.bank, {}).torn.empty());  // it has counted more: corruption
  state.position.txn_commits = 2;
  EXPECT_EQ(find_torn(nodes, nodes.bank, {}).torn.size(), 2U);
  state.position.txn_commits = wire::txn_commits_kept + 1;
  state.records.resize(wire::txn_commits_kept, {.kind = wire::TxnRecord::Kind::commit, .index = state.position.index});
  TornReport report = find_torn(nodes, nodes.bank, {});
  ASSERT_EQ(report.torn.size(), 1U);
  EXPECT_EQ(report.torn[0].id.low, 3U);
  EXPECT_EQ(report.truncated, std::vector<std::string>{"bank/1"});
  nodes.unreadable = PartitionId(3);
  report = find_torn(nodes, nodes.bank, {});
  EXPECT_TRUE(report.torn.empty());
  EXPECT_EQ(report.unchecked.at(0).partition, "bank/1");
}

TEST(FindTorn, BlamesAPartitionOnlyForCommitsAfterThoseThatItHasDropped) {
  Transacting nodes;
  nodes.run(16);
  Transacting::State& state = nodes.logs[1].back();
  state.position.txn_commits = state.position.txn_records_dropped = 3;
  state.position.txn_dropped_index = state.records[2].index;
  state.records.clear();
  const TornReport report = find_torn(nodes, nodes.bank, {});
  ASSERT_EQ(report.torn.size(), 1U);
  EXPECT_EQ(report.torn[0].id.low, 3U);
}

TEST(FindTorn, NeedsOnlyOneRecordOfAWideTransaction) {
  Transacting nodes;
  nodes.run(4);
  nodes.logs[0].back().records.back().writers = 64;
  nodes.logs[1].back() = {.position = {.index = nodes.logs[1].back().position.index}};
  const TornReport report = find_torn(nodes, nodes.bank, {});
  ASSERT_EQ(report.torn.size(), 1U);
  EXPECT_EQ(report.torn[0].unnamed, 62U);
}

TEST(FindTorn, LeavesAStuckIntentUnchecked) {
  Transacting nodes;
  nodes.run(3);
  const TornReport report = find_torn(nodes, nodes.bank, seconds(1));
  EXPECT_TRUE(report.torn.empty());
  EXPECT_THAT(report.unchecked.at(0).why, HasSubstr("still open"));
}

}  // namespace
}  // namespace rift::backup
