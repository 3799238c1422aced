#include "causal/state.h"

#include <gtest/gtest.h>

#include <array>

#include "base/rng.h"

namespace rift::causal {
namespace {

using std::chrono::hours;
using std::chrono::minutes;

Hlc stamp_at(Duration time) { return Hlc::from_wall(WallTime(std::chrono::floor<WallTime::duration>(time))); }
WriteId write_of(std::uint32_t node, Duration time, std::uint64_t life = 1) {
  return {stamp_at(time), NodeId(node), life};
}

// Every state that three nodes have had while they added, removed and merged at random.
std::vector<State> random_states(std::uint64_t seed) {
  Rng random(seed);
  std::array<State, 3> nodes;
  std::vector<State> all;
  for (int step = 1; step <= 30; ++step) {
    const auto node = static_cast<std::uint32_t>(random.below(3));
    State& state = nodes[node];
    if (random.chance(0.3)) state = merge(state, nodes[random.below(3)]);
    std::erase_if(state.entries, [&](const State::Entry&) { return random.chance(0.2); });
    std::vector<Bytes> values(random.below(3));
    for (Bytes& value : values) value = std::to_string(random.below(4));
    add(state, write_of(node + 1, minutes(step)), values, 1);
    all.push_back(state);
  }
  return all;
}

TEST(State, T14MergesCommuteAssociateAndAreIdempotent) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    const auto states = random_states(seed);
    Rng random(seed);
    for (int i = 0; i < 50; ++i) {
      const State &a = states[random.below(30)], &b = states[random.below(30)], &c = states[random.below(30)];
      ASSERT_EQ(merge(a, b), merge(b, a));
      ASSERT_EQ(merge(merge(a, b), c), merge(a, merge(b, c)));
      ASSERT_EQ(merge(a, a), a);
      ASSERT_TRUE(is_well_formed(merge(a, b)));
    }
  }
}

TEST(State, T11ARetiredWriterMakesNoOldValueConcurrent) {
  State old;
  for (std::uint64_t life = 1; life <= 100; ++life) {
    old.entries.clear();
    add(old, write_of(1, minutes(life), life), {"old"});
  }
  State current = old;
  current.entries.clear();
  add(current, write_of(2, hours(2)), {"new"});
  raise_horizon(current, stamp_at(hours(4)));
  EXPECT_TRUE(current.writers.empty());
  EXPECT_EQ(merge(current, old), current);
  State unseen;  // above the horizon, so it is concurrent
  add(unseen, write_of(3, hours(5)), {"other"});
  EXPECT_EQ(merge(current, unseen).entries.size(), 2U);
}

TEST(State, T13RetiringChangesNoTotalWhateverArrivesLate) {
  State first, retry;
  add(first, write_of(1, minutes(1)), {}, 100);
  add(first, write_of(1, minutes(2)), {"id"}, 5);
  add(retry, write_of(2, minutes(3)), {"id"}, 5);
  for (const Duration horizon : {Duration(minutes(3)), Duration(minutes(5)), Duration(hours(3))}) {
    State folded = merge(first, retry);
    raise_horizon(folded, stamp_at(horizon));
    retire_request_ids(folded);
    EXPECT_EQ(folded.entries.empty(), horizon > minutes(3));
    for (const State& late : {State(), first, retry}) EXPECT_EQ(total_of(merge(late, folded)), 105);
  }
}

TEST(State, TrimTakesTheOldestEntriesAndKeepsThemOut) {
  State whole;
  for (int i = 1; i <= 4; ++i) add(whole, write_of(1, minutes(i)), {std::string(1000, static_cast<char>('0' + i))});
  State trimmed = whole;
  const auto dropped = trim(trimmed, 2500);
  ASSERT_EQ(dropped.size(), 2U);
  EXPECT_EQ(dropped[0], whole.entries[0]);
  EXPECT_EQ(merge(whole, trimmed), trimmed);
}

}  // namespace
}  // namespace rift::causal
