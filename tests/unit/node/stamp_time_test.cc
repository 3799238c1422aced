// Members that answer each other's pings in virtual time. Each has its own wall clock, which the
// test sets.
#include "node/peers/stamp_time.h"

#include <map>
#include <set>
#include <vector>

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "base/limits.h"

namespace rift::node {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr WallTime epoch{milliseconds(1'700'000'000'000)};
constexpr milliseconds drift = std::chrono::duration_cast<milliseconds>(limits::clock_drift_max);

class WatchedNodes {
 public:
  explicit WatchedNodes(std::uint32_t count) {
    for (std::uint32_t n = 1; n <= count; ++n) start(n);
  }
  void start(std::uint32_t n) {
    clocks_.try_emplace(n);
    const auto before = members_.find(n);
    const WallTime kept = before == members_.end() ? WallTime() : before->second.kept;
    const StampTime::Start start{.self = NodeId(n), .kept = kept, .now = now_of(n)};
    Member& member = members_.insert_or_assign(n, Member(start)).first->second;
    std::vector<NodeId> all;
    for (std::uint32_t id = 1; id <= std::max<std::size_t>(members_.size(), n); ++id) all.push_back(NodeId(id));
    for (auto& [id, each] : members_) {
      each.watch.set_members(all);
      each.time.set_members(all);
    }
    judge(member);
  }
  // The process restarts. What it has stamped and stored is still on its disk.
  void restart(std::uint32_t n) {
    const WallTime stamped = members_.at(n).stamped;
    start(n);
    members_.at(n).stamped = stamped;
    judge(members_.at(n));
  }
  void step(std::uint32_t n, milliseconds by) {
    clocks_[n] += by;
    judge(members_.at(n));
  }
  void step_all(milliseconds by) {
    for (auto& [n, member] : members_) step(n, by);
  }
  void cut_off(std::uint32_t n) { cut_off_.insert(n); }
  void heal() { cut_off_.clear(); }
  // Time passes, and all members that can reach each other exchange pings every 100 ms.
  void pass(Duration by) {
    for (const Duration end = elapsed_ + by; elapsed_ < end;) {
      elapsed_ += milliseconds(100);
      for (auto& [n, asks] : members_) {
        for (auto& [m, answers] : members_) {
          if (n == m || cut_off_.contains(n) || cut_off_.contains(m)) continue;
          const Now there = now(answers);
          const ClockWatch::Sample clock{.from = answers.id, .wall = there.wall, .round_trip = milliseconds(2)};
          asks.watch.note(clock, now(asks));
          asks.time.note(clock, answers.time.tell(there), now(asks));
        }
        judge(asks);
        if (const auto kept = asks.time.keep(now(asks))) asks.kept = *kept;
      }
    }
  }
  // Stamps a write, if the member may. Returns how far the stamp is ahead of the true time.
  std::optional<milliseconds> stamp(std::uint32_t n) {
    Member& member = members_.at(n);
    const WallTime time = time_of(member);
    if (member.watch.verdict() || member.stamped > time + drift) return std::nullopt;
    member.stamped = std::max(member.stamped, time);
    return member.stamped - (epoch + whole(elapsed_));
  }
  bool has_lead(std::uint32_t n) { return members_.at(n).time.lead().has_value(); }

 private:
  struct Member {
    explicit Member(const StampTime::Start& start) : id(start.self), watch(start.self), time(start) {}
    NodeId id;
    ClockWatch watch;
    StampTime time;
    WallTime stamped{};
    WallTime kept{};
  };
  static milliseconds whole(Duration d) { return std::chrono::floor<milliseconds>(d); }
  Now now(const Member& member) const { return now_of(member.id.value()); }
  Now now_of(std::uint32_t n) const {
    return {.steady = Time(seconds(n * 1000) + elapsed_), .wall = epoch + whole(elapsed_) + clocks_.at(n)};
  }
  WallTime time_of(const Member& member) const {
    const topology::View view{.catalog = nullptr, .self = member.id, .reachable = {}, .stamp_lead = member.time.lead()};
    return view.stamp_time(now(member));
  }
  void judge(Member& member) {
    member.watch.judge(now(member));
    member.time.judge({.stamped = member.stamped - drift, .skew = member.watch.verdict()}, now(member));
  }

  std::map<std::uint32_t, Member> members_;
  // The offset of each clock from the true time.
  std::map<std::uint32_t, milliseconds> clocks_;
  std::set<std::uint32_t> cut_off_;
  Duration elapsed_ = seconds(10);
};

// How much a time that is ahead of the clocks may fall back during `by`.
milliseconds lost_in(Duration by) { return std::chrono::ceil<milliseconds>(by / topology::StampLead::loses_one_in); }

void expect_right(WatchedNodes& members, std::uint32_t count, milliseconds behind_most = {},
                  milliseconds within = milliseconds(10)) {
  for (std::uint32_t n = 1; n <= count; ++n) {
    const auto ahead = members.stamp(n);
    ASSERT_TRUE(ahead.has_value()) << n;
    EXPECT_LE(*ahead, within) << n;
    EXPECT_GE(*ahead, -behind_most - within) << n;
  }
}

TEST(StampTime, ClocksThatAreSetBackAlikeStopNobodyAndMakeNoEarlierStamps) {
  for (const std::uint32_t count : {1U, 2U, 3U, 4U, 5U}) {
    WatchedNodes members(count);
    members.pass(seconds(1));
    expect_right(members, count);
    members.step_all(-hours(1));
    members.pass(milliseconds(200));
    expect_right(members, count, lost_in(milliseconds(200)));
    members.pass(seconds(600));
    expect_right(members, count, lost_in(seconds(601)));
    EXPECT_LE(members.stamp(1), -milliseconds(59'000)) << "the clocks come nearer";
  }
}

// An administrator corrects the clocks one machine after the other. At each moment a majority must
// agree and accept writes.
TEST(StampTime, ClocksThatAreSetBackOneAfterTheOtherLeaveAMajorityThatStamps) {
  WatchedNodes members(3);
  members.pass(seconds(1));
  for (std::uint32_t n = 1; n <= 3; ++n) {
    members.step(n, -hours(1));
    members.pass(seconds(10));
    int serving = 0;
    for (std::uint32_t m = 1; m <= 3; ++m) {
      const auto ahead = members.stamp(m);
      if (!ahead) continue;
      ++serving;
      EXPECT_LE(*ahead, milliseconds(10)) << m << " after " << n;
      EXPECT_GE(*ahead, -lost_in(seconds(21))) << m << " after " << n;
    }
    EXPECT_GE(serving, 2) << n;
  }
  expect_right(members, 3, lost_in(seconds(21)));
}

TEST(StampTime, WhenTheClocksAreRightAgainTheyDecideAlone) {
  WatchedNodes members(3);
  members.pass(seconds(1));
  members.step_all(-hours(1));
  members.pass(seconds(10));
  ASSERT_TRUE(members.has_lead(1));
  for (std::uint32_t n = 1; n <= 3; ++n) {
    members.step(n, hours(1));
    for (int i = 0; i < 10; ++i) {
      members.pass(milliseconds(100));
      for (std::uint32_t m = 1; m <= 3; ++m) {
        EXPECT_LE(members.stamp(m).value_or(milliseconds(0)), milliseconds(10)) << m << " runs ahead after " << n;
      }
    }
  }
  expect_right(members, 3);
  for (std::uint32_t n = 1; n <= 3; ++n) EXPECT_FALSE(members.has_lead(n)) << n;
}

// n1 was ahead alone and has stamped a write before its peers answered. After the correction it
// must wait, or its stamps would hide later writes of the others.
TEST(StampTime, T02TheOddOneThatWasSetRightWaitsUntilItsStampsAreReached) {
  for (const std::uint32_t count : {2U, 3U, 5U}) {
    WatchedNodes members(count);
    members.pass(seconds(1));
    members.step(1, seconds(60));
    members.restart(1);
    ASSERT_EQ(members.stamp(1), seconds(60));
    members.step(1, -seconds(60));
    members.pass(seconds(1));
    EXPECT_FALSE(members.stamp(1)) << count;
    for (std::uint32_t n = 2; n <= count; ++n) EXPECT_EQ(members.stamp(n), milliseconds(0)) << n;
    members.pass(seconds(60));
    expect_right(members, count);
  }
}

TEST(StampTime, AStepForwardOfAllAndBackGoesOnFromTheFrontUntilTheClocksAreThere) {
  WatchedNodes members(3);
  members.pass(seconds(1));
  members.step_all(seconds(60));
  members.pass(seconds(10));
  ASSERT_EQ(members.stamp(2), seconds(60));
  members.step_all(-seconds(60));
  milliseconds before = seconds(60);
  for (int i = 0; i < 590; ++i) {
    members.pass(seconds(1));
    for (std::uint32_t n = 1; n <= 3; ++n) {
      const auto ahead = members.stamp(n);
      ASSERT_TRUE(ahead) << n;
      ASSERT_LE(*ahead, before + milliseconds(5)) << n;
      ASSERT_GE(*ahead, before - milliseconds(150)) << n << ": nothing written meanwhile may win over it";
    }
    before = *members.stamp(1);
  }
  members.pass(seconds(20));
  expect_right(members, 3);
  for (std::uint32_t n = 1; n <= 3; ++n) EXPECT_FALSE(members.has_lead(n)) << n;
}

// The clocks gain or lose 50 ms a minute and are then set right, again and again. The errors must
// not add up.
TEST(StampTime, SmallStepsToOneSideAddUpToNothing) {
  for (const milliseconds by : {milliseconds(5), milliseconds(-5)}) {
    WatchedNodes members(3);
    for (int minute = 0; minute < 60; ++minute) {
      for (int i = 0; i < 10; ++i) {
        members.step_all(by);
        members.pass(seconds(6));
      }
      members.step_all(-10 * by);
    }
    members.pass(seconds(1));
    for (std::uint32_t n = 1; n <= 3; ++n) EXPECT_FALSE(members.has_lead(n)) << n;
    expect_right(members, 3);
  }
}

// A restarted member that is alone relies on the time on its disk, and accepts writes.
TEST(StampTime, WhoIsRestartedAndCutOffStampsNothingEarlierThanWasStampedBefore) {
  for (const milliseconds by : {milliseconds(hours(1)), milliseconds(-hours(1))}) {
    WatchedNodes members(3);
    members.pass(seconds(100));
    members.step_all(by);
    members.pass(seconds(5));
    const auto last = members.stamp(2);
    ASSERT_TRUE(last);
    if (by > milliseconds(0)) members.step_all(-by);
    members.pass(seconds(2));
    members.cut_off(1);
    members.restart(1);
    for (int i = 0; i < 10; ++i) {
      const auto ahead = members.stamp(1);
      ASSERT_TRUE(ahead);
      EXPECT_LE(*ahead, std::max(*last, milliseconds(10))) << "later writes of the others win over it";
      EXPECT_GE(*ahead, *last - seconds(2) - lost_in(seconds(12)));
      members.pass(seconds(1));
    }
    members.heal();
    members.pass(milliseconds(200));
    for (std::uint32_t n = 1; n <= 3; ++n) EXPECT_TRUE(members.stamp(n)) << n;
  }
}

// Other nodes may ask a node before it has read its map. Without members it must not take itself
// for a majority.
TEST(StampTime, WhoDoesNotKnowTheMembersYetAgreesWithNobody) {
  const Now now{.steady = Time(seconds(10)), .wall = epoch + hours(1)};
  StampTime time({.self = NodeId(1), .kept = epoch, .now = now});
  EXPECT_FALSE(time.judge({}, now));
  EXPECT_FALSE(time.tell(now).settled);
  EXPECT_EQ(time.keep(now), epoch) << "not what its clock says";
}

// After a restart, a member must not take the time of its own lonely stamps for the time of the
// cluster.
TEST(StampTime, T02WhoRanAheadAloneIsNotBelievedByItselfAfterARestart) {
  WatchedNodes members(3);
  members.pass(seconds(5));
  members.cut_off(1);
  members.step(1, seconds(60));
  members.restart(1);
  members.pass(seconds(5));
  ASSERT_EQ(members.stamp(1), seconds(60));
  members.step(1, -seconds(60));
  members.restart(1);
  members.pass(seconds(5));
  EXPECT_FALSE(members.stamp(1));
  members.pass(seconds(60));
  EXPECT_TRUE(members.stamp(1));
}

TEST(StampTime, WhoIsRestartedInBetweenLearnsItFromTheOthers) {
  WatchedNodes members(3);
  members.pass(seconds(1));
  members.step_all(-hours(1));
  members.pass(seconds(10));
  for (std::uint32_t n = 1; n <= 3; ++n) {
    members.restart(n);
    members.pass(milliseconds(200));
    expect_right(members, 3, lost_in(seconds(11)));
  }
}

// One of two members has just restarted and knows nothing. The other must not conclude from the
// clocks alone that it is earlier than it was.
TEST(StampTime, ARestartOfOneOfTwoForgetsNothing) {
  WatchedNodes members(2);
  members.pass(seconds(1));
  members.step_all(-hours(1));
  members.pass(seconds(10));
  for (const std::uint32_t n : {1U, 2U, 1U}) {
    members.restart(n);
    members.pass(milliseconds(200));
    expect_right(members, 2, lost_in(seconds(11)));
  }
}

// All members restart long after their last stamp. The times stored on their disks tell how late it
// is.
TEST(StampTime, WhenAllAreRestartedTheirDisksTell) {
  WatchedNodes members(3);
  members.pass(seconds(1));
  expect_right(members, 3);
  members.pass(seconds(59));
  members.step_all(-hours(1));
  for (std::uint32_t n = 1; n <= 3; ++n) members.restart(n);
  members.pass(milliseconds(200));
  expect_right(members, 3, seconds(1));
  members.pass(seconds(60));
  expect_right(members, 3, seconds(1) + lost_in(seconds(61)));
}

// Clocks move back and forth within the drift bound. The time for stamps must not run away from
// them.
RC_GTEST_PROP(StampTime, SmallStepsAddUpToNothing, ()) {
  const auto steps = *rc::gen::container<std::vector<std::pair<int, int>>>(
      rc::gen::pair(rc::gen::inRange(1, 4), rc::gen::inRange(-120, 121)));
  WatchedNodes members(3);
  for (const auto& [node, offset] : steps) {
    members.step(static_cast<std::uint32_t>(node), milliseconds(offset));
    members.pass(milliseconds(300));
    members.step(static_cast<std::uint32_t>(node), milliseconds(-offset));
    members.pass(milliseconds(300));
  }
  for (std::uint32_t n = 1; n <= 3; ++n) {
    RC_ASSERT(!members.has_lead(n));
    RC_ASSERT(members.stamp(n).has_value());
  }
}

// Requests to the others are queued, replies are not. So the peers' clocks were not read in the
// middle of the round trip, and the difference must not look like a lead.
TEST(StampTime, AWayThatIsSlowerThanTheOtherIsNoLead) {
  Now now{.steady = Time(seconds(10)), .wall = epoch};
  StampTime time({.self = NodeId(1), .kept = {}, .now = now});
  const std::vector<NodeId> members = {NodeId(1), NodeId(2), NodeId(3)};
  time.set_members(members);
  for (int i = 0; i < 10; ++i) {
    now = {.steady = now.steady + seconds(1), .wall = now.wall + seconds(1)};
    for (const std::uint32_t n : {2U, 3U}) {
      time.note({.from = NodeId(n), .wall = now.wall, .round_trip = milliseconds(1100)},
                {.reached = now.wall, .settled = true}, now);
    }
    time.judge({.stamped = {}, .skew = {}}, now);
    EXPECT_FALSE(time.lead().has_value()) << i;
  }
}

TEST(StampTime, ANewMemberTakesNoTimeAwayFromTheOnlyOne) {
  Now now{.steady = Time(seconds(10)), .wall = epoch};
  StampTime time({.self = NodeId(1), .kept = epoch + hours(1), .now = now});
  time.set_members(std::vector{NodeId(1)});
  time.judge({.stamped = {}, .skew = {}}, now);
  ASSERT_TRUE(time.lead().has_value()) << "its clock was set back by an hour";
  time.set_members(std::vector{NodeId(1), NodeId(2)});
  time.note({.from = NodeId(2), .wall = now.wall, .round_trip = milliseconds(2)}, {.reached = {}, .settled = false},
            now);
  time.judge({.stamped = {}, .skew = {}}, now);
  EXPECT_TRUE(time.lead().has_value()) << "keys that have ended would come back";
}

}  // namespace
}  // namespace rift::node
