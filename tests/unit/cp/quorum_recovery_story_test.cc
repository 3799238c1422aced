// What clients of the old group see after a quorum recovery from one survivor.
#include <gmock/gmock.h>

#include "cp/members/quorum_recovery.h"
#include "cp/replica.h"
#include "cp/storage/recovery.h"
#include "tests/kit/requests.h"
#include "tests/kit/turn_harness.h"

namespace rift::cp {
namespace {

using namespace std::chrono_literals;
using kit::put;

constexpr PartitionId partition{7};

Request watch_from(Revision revision) {
  Request request;
  request.verb = Verb::watch;
  request.budget = limits::request_budget_max;
  request.operands.ensure().revision = revision;
  return request;
}

// A replica that has written five keys as the leader of a group, and from which the group was then
// recovered. `times`: the number of this recovery. All survivors hold the same state of the old
// group.
struct Survivor {
  explicit Survivor(std::uint32_t times = 1)
      : harness({}, [this, times](kit::MapStore&, Turn& turn) -> Result<std::unique_ptr<Replica>> {
          if (!has_replica) TRY(bootstrap({.partition = partition, .voters = {NodeId(1)}, .first = {}}, turn));
          if (has_replica) TRY(recover_quorum({.partition = partition, .survivor = NodeId(1), .times = times}, turn));
          has_replica = true;
          CpReplica::Options options;
          options.partition = partition;
          options.self = NodeId(1);
          options.check_invariants = true;
          return std::unique_ptr<Replica>(TRY(CpReplica::create(options, turn)));
        }) {
    MUST(harness.start());
    lead();
    for (int i = 0; i < 5; ++i) call(put("k" + std::to_string(i), "v"));
    before = call(kit::get("k4")).version.modify_revision;
    harness.crash(kit::TurnHarness::Crash::kill);
    MUST(harness.start());
  }
  void lead() {
    for (int i = 0; i < 20 && status().role != ReplicaRole::leader; ++i) {
      harness.advance(200ms);
      harness.settle();
    }
    ASSERT_EQ(status().role, ReplicaRole::leader);
  }
  ReplicaStatus status() { return harness.replica().status(); }
  Response call(Request request) {
    const RequestId id = harness.submit(std::move(request));
    harness.settle();
    const auto reply = harness.take_reply(id);
    EXPECT_TRUE(reply.has_value());
    return reply.value_or(Response{});
  }

  bool has_replica = false;
  kit::TurnHarness harness;
  Revision before;
};

struct QuorumRecovery : ::testing::Test, Survivor {};

// Clients reconnect with watches of the old group while the new one has no leader yet. The watches
// must end with an error, and must not stop the replica.
TEST_F(QuorumRecovery, AWatchOfBeforeIsRefusedByNameAndStopsNobody) {
  const RequestId id = harness.submit(watch_from(next(before)));
  harness.settle();
  const auto refused = harness.take_reply(id);
  ASSERT_TRUE(refused.has_value());
  EXPECT_EQ(refused->code, Code::compacted) << refused->why;
  lead();
  EXPECT_EQ(call(watch_from(next(before))).code, Code::compacted);
  EXPECT_EQ(call(kit::get("k4")).value.to_string(), "v");
}

TEST_F(QuorumRecovery, WhoReadsTheStateAnewWatchesFromTheNextRevisionOn) {
  lead();
  Request scan;
  scan.verb = Verb::scan;
  scan.level = Level::majority;
  const Response page = call(std::move(scan));
  ASSERT_TRUE(page.results.has_value()) << page.why;
  EXPECT_GT(page.results->revision.value(), before.value() + (recovery_stride >> 1));
  const RequestId watch = harness.submit(watch_from(next(page.results->revision)));
  harness.settle();
  ASSERT_EQ(call(put("k0", "new")).outcome, Outcome::done);
  std::vector<std::string> told;
  for (const Response& reply : harness.take_replies()) {
    EXPECT_NE(reply.code, Code::compacted) << reply.why;
    if (reply.id != watch || !reply.results) continue;
    for (const Event& event : reply.results->events) told.push_back(event.value.to_string());
  }
  EXPECT_THAT(told, testing::ElementsAre("new"));
  EXPECT_EQ(status().role, ReplicaRole::leader);
}

// The survivor of the first recovery has led the new group for a while, and is then lost too. The
// group goes on from a replica that has never heard of the first recovery.
TEST_F(QuorumRecovery, FromAReplicaThatMissedTheFirstOneGivesOutNoNumberAgain) {
  const auto revision = [](Survivor& survivor) {
    EXPECT_EQ(survivor.call(put("k0", "new")).outcome, Outcome::done);
    return survivor.call(kit::get("k0")).version.modify_revision.value();
  };
  lead();
  Survivor second(2);
  second.lead();
  ASSERT_EQ(second.before, before);
  constexpr std::uint64_t many = recovery_stride / 2;  // that the first new group may have used
  EXPECT_GT(revision(second), revision(*this) + many);
  EXPECT_GT(second.status().last.value(), status().last.value() + many) << "a token would be met too early";
  EXPECT_GT(second.status().term.value(), status().term.value() + many);
}

// The revisions of a keyspace that was created again begin in a later era.
TEST(QuorumRecoveryOfALaterKeyspace, CountsFromItsEra) {
  kit::TurnHarness harness({}, [](kit::MapStore&, Turn& turn) -> Result<std::unique_ptr<Replica>> {
    const Revision begin(3 * recovery_stride);
    TRY(bootstrap({.partition = partition, .voters = {NodeId(1)}, .first = {}, .before = begin}, turn));
    TRY(recover_quorum({.partition = partition, .survivor = NodeId(1), .times = 2, .era = 3}, turn));
    CpReplica::Options options;
    options.partition = partition;
    options.self = NodeId(1);
    return std::unique_ptr<Replica>(TRY(CpReplica::create(options, turn)));
  });
  MUST(harness.start());
  EXPECT_EQ(harness.replica().status().counters.at(Counter::revision), 5 * recovery_stride);
}

}  // namespace
}  // namespace rift::cp
