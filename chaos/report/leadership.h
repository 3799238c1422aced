// Who led when, when two nodes did, and when the lost writes were acknowledged. Internal to
// chaos/report.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "chaos/report/story.h"

namespace rift::chaos::report {

// A period in which two nodes said that they lead. That alone is no mistake: a deposed Raft leader
// says so until it notices, but acknowledges nothing.
struct TwoLeaders {
  NodeId earlier;
  NodeId later;
  Time from{};
  Time to{};
  bool covers(Time time) const;  // as precisely as the claims were sampled
};
// Ordered by their start. Leaves out overlaps that the sampling alone can explain.
std::vector<TwoLeaders> find_two_leaders(std::span<const experiment::LeaderClaim> claims, std::string_view keyspace);

// The keyspaces with leaders of their own. One level stands for all levels of another store.
std::vector<std::string> led_keyspaces(const Story& story);

// When each write that the toll counts was acknowledged, in ascending order.
std::vector<Time> loss_times(const Costs& costs);

// Printable sentences about the leaders, then about the window of each row's losses.
std::vector<std::string> tell_leadership(const Story& story);

}  // namespace rift::chaos::report
