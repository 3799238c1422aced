// Extras: faults, loads and trials that only some runs have beside the everyday faults of the storm
// (storm.h). A seed has at most one, drawn from the seed number alone, so that switching one off
// changes only the seeds that had it. `rift sim --with NAME` gives one to every seed, even if it is
// switched off.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace rift::chaos::storm {

enum class Extra : std::uint8_t {
  replaced_owners,  // ap owners get new disks
  // Fallback replicas deliver the writes that they hold for ap owners, then take new ones.
  stand_ins,
  lost_owners,     // the loss of ap owners is accepted, one after another
  rebirths,        // a keyspace is dropped and created again while clients write to it
  slow_syncs,      // every disk takes one or two seconds to sync
  expiries,        // thousands of keys expire
  far_clocks,      // a wall clock jumps by a day, or starts in 1970
  open_questions,  // clients leave an operation with an unknown outcome behind and go on
  // Each of these is a scenario of its own, in scenarios/.
  mixed,    // merges, deletes, moves, new disks and bit rot in ap
  rolling,  // nodes stop whenever that is said to be safe
  regions,
  transactions,
  outages,    // faults that stay, and the procedures of the guides
  residency,  // the same, with replicas per region
};

struct ExtraSwitch {
  Extra extra;
  std::string_view name;
  bool is_drawn;  // false: switched off
};
// One entry for each extra. Seeds draw among the first `drawn_extras`. To add, remove or move one
// of these changes the extras of all seeds.
constexpr std::size_t drawn_extras = 8;
constexpr ExtraSwitch extra_switches[] = {
    {Extra::replaced_owners, "replaced-owners", true},
    {Extra::stand_ins, "stand-ins", true},
    {Extra::lost_owners, "lost-owners", true},
    {Extra::rebirths, "rebirths", true},
    {Extra::slow_syncs, "slow-syncs", true},
    {Extra::expiries, "expiries", true},
    {Extra::far_clocks, "far-clocks", true},
    {Extra::open_questions, "open-questions", true},
    {Extra::mixed, "mixed", false},
    {Extra::rolling, "rolling", false},
    {Extra::regions, "regions", false},
    {Extra::transactions, "transactions", false},
    {Extra::outages, "outages", false},
    {Extra::residency, "residency", false},
};

// Whether the Mover changes the members, and not the storm.
constexpr bool has_mover(std::optional<Extra> extra) { return extra == Extra::mixed || extra == Extra::regions; }
// Whether the storm starts with this extra, on a healthy cluster, before the everyday faults.
constexpr bool opens_the_storm(Extra extra) {
  return extra != Extra::expiries && extra != Extra::open_questions && !has_mover(extra) && extra != Extra::rolling &&
         extra != Extra::transactions && extra != Extra::outages && extra != Extra::residency;
}
// Whether this extra needs nodes that own nothing of the ap keyspace, or a majority of the nodes
// that remains connected while most owners of one keyspace are cut off.
constexpr bool needs_five_nodes(Extra extra) {
  return extra == Extra::stand_ins || extra == Extra::lost_owners || extra == Extra::rebirths;
}

// Whether RunOptions::nodes can set the size of the cluster. The other scenarios have fixed shapes.
constexpr bool can_have_size(Extra extra) {
  return !has_mover(extra) && extra != Extra::rolling && extra != Extra::transactions;
}

std::optional<Extra> find_extra(std::string_view name);
std::string_view to_string(Extra extra);
// Returns nothing for half of the seeds, and for those whose extra is switched off.
std::optional<Extra> draw_extra(std::uint64_t seed);

}  // namespace rift::chaos::storm
