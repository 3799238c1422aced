// Writes to collections when a disk is full or nearly so.
#include "group.h"

#include "env/batch_room.h"

namespace rift::cp {
namespace {

struct CpFullDisk : testing::Test {
  static constexpr std::size_t pairs = 1500;
  static constexpr env::Space tight{.free_bytes = 20 * limits::mebi, .reserve_bytes = 16 * limits::mebi};

  // Each leaf of "h" has a large row and a small one.
  CpFullDisk() {
    for (std::size_t filled = 0; filled < pairs; filled += 250) {
      rows::Splice part{.position = 2 * filled};
      for (int i = 0; i < 250; ++i) part.rows.insert(part.rows.end(), {{"l", std::string(3500, 'v')}, {"s", "0"}});
      Request request = splice({part});
      if (filled == 0) request.operands->then_steps.front().rows_of = {};
      EXPECT_EQ(code_of(request), Code::ok);
    }
    group.run_for(100ms);
  }
  static Request bulk(Step step) {
    Request request = kit::del(step.key.view());
    request.verb = Verb::txn;
    step.verb = Verb::put;
    step.is_checked = true;
    request.operands = Operands{.revision = Revision(1'000'000), .then_steps = {step}, .is_bulk = true};
    return request;
  }
  static Request splice(const std::vector<rows::Splice>& splices) {
    std::string encoded;
    for (const rows::Splice& one : splices) rows::append(one, encoded);
    return bulk({.key = "h", .value = "H", .rows = encoded, .rows_of = "h"});
  }
  // Replaces the first `count` small rows.
  static Request scattered(std::size_t count, const std::vector<rows::Row>& by = {{"s", "1"}}) {
    std::vector<rows::Splice> splices;
    for (; count > 0; --count) splices.push_back({.position = 2 * count - 1, .erased = 1, .rows = by});
    return splice(splices);
  }
  Code code_of(Request request) { return group.must_call(leader, std::move(request)).code; }
  void tell_full(std::set<NodeId> full) {
    topology::View view = *kit::view_of(group.catalog(), leader, group.all());
    view.full = std::move(full);
    group.at(leader).observe(std::make_shared<const topology::View>(view));
  }

  Group group{{}, {.spread_after = 1h}};
  NodeId leader = group.elect();
  NodeId follower = group.follower_of(leader);
};

TEST_F(CpFullDisk, RandomWritesAreRefusedOrFitTheBatch) {
  for (const NodeId node : group.all()) group.at(node).store().set_space(tight);
  Rng random(1);
  std::map<Code, int> seen;
  for (int round = 0; round < 8; ++round) {
    const Request request = scattered(1 + random.below(pairs));
    for (const RequestId id : group.submit(leader, {request, request})) {
      std::optional<Response> reply;
      ASSERT_TRUE(group.run_until([&] { return (reply = group.take_reply(leader, id)).has_value(); }));
      ++seen[reply->code];
    }
  }
  EXPECT_TRUE(seen.size() == 2 && seen.contains(Code::ok) && seen.contains(Code::disk_full));
  EXPECT_EQ(code_of(kit::del("h")), Code::ok);
  group.expect_convergence();
  for (const NodeId node : group.all()) EXPECT_LE(group.at(node).store().largest_batch(), env::batch_room(tight));
}

TEST_F(CpFullDisk, OneFullFollowerStopsOnlyWideWrites) {
  tell_full({follower});
  EXPECT_EQ(code_of(scattered(pairs)), Code::disk_full);
  EXPECT_EQ(code_of(scattered(100)), Code::ok);
  tell_full({});
  EXPECT_EQ(code_of(scattered(pairs)), Code::ok);
}

TEST_F(CpFullDisk, AnEntryThatDoesNotFitStaysOutOfTheBatchAlsoAfterARestart) {
  kit::MapStore& store = group.at(follower).store();
  store.set_space(tight);
  EXPECT_EQ(code_of(scattered(pairs)), Code::ok);
  group.run_for(100ms);
  group.crash(follower);
  MUST(group.restart(follower));
  const Response deleted = group.must_call(leader, kit::with_level(kit::del("h"), Level::all));
  EXPECT_EQ(deleted.receipt.reached, Level::all);
  group.run_for(1s);
  EXPECT_LE(store.largest_batch(), env::batch_room(tight));
  store.set_space({.free_bytes = 30 * limits::mebi, .reserve_bytes = tight.reserve_bytes});
  group.expect_convergence();
}

TEST_F(CpFullDisk, ACollectionMayShrinkButNotGrow) {
  EXPECT_EQ(code_of(kit::put("packed", "abc")), Code::ok);
  const auto others = group.others(leader);
  tell_full({others.begin(), others.end()});
  EXPECT_EQ(code_of(scattered(1)), Code::disk_full);
  EXPECT_EQ(code_of(scattered(pairs, {})), Code::disk_full) << "it rewrites too many pages";
  EXPECT_EQ(code_of(scattered(100, {})), Code::ok);
  EXPECT_EQ(code_of(splice({{.position = 1, .erased = 2500}})), Code::ok);
  EXPECT_EQ(code_of(bulk({.key = "packed", .value = "ab"})), Code::ok);
  EXPECT_EQ(code_of(bulk({.key = "packed", .value = "xy"})), Code::disk_full);
  EXPECT_EQ(code_of(bulk({.key = "absent"})), Code::disk_full);
  group.at(leader).store().set_space({.free_bytes = 6 * limits::mebi, .reserve_bytes = tight.reserve_bytes});
  EXPECT_EQ(code_of(bulk({.key = "packed", .value = "a"})), Code::disk_full) << "the last space is for deletes";
  EXPECT_EQ(code_of(kit::del("packed")), Code::ok);
}

}  // namespace
}  // namespace rift::cp
