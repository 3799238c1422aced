#include "chaos/storm/faults/storm.h"

#include <optional>
#include <utility>

#include "chaos/storm/faults/ap_ambushes.h"
#include "chaos/storm/faults/clock_faults.h"
#include "chaos/storm/faults/disasters.h"
#include "chaos/storm/faults/network_faults.h"
#include "chaos/storm/faults/node_faults.h"
#include "chaos/storm/faults/txn_ambushes.h"

namespace rift::chaos::storm {
namespace {

using std::chrono::milliseconds;

constexpr Duration time_for_extra = milliseconds(4500);
constexpr int extra_tries = 20;
constexpr double extra_share = 0.25;  // of the later faults, if the storm has opened with an extra

}  // namespace

Storm::Storm(sim::Cluster& cluster, Prober& prober, const Options& options, std::function<void(NodeId)> down)
    : tools_(cluster, prober, options, std::move(down)),
      duel_(tools_),
      member_changes_(tools_, duel_),
      keyspace_changes_(tools_),
      faults_(everyday_faults()) {}

// Any change here gives every seed another storm, even one that only joins two rows of a fault.
std::vector<Storm::Fault> Storm::everyday_faults() {
  return {
      {2, [this] { split_network(tools_); }},
      {1, [this] { cut_one_way(tools_); }},
      {1, [this] { crash_a_node(tools_, Crashes::Kind::kill); }},
      {1, [this] { crash_a_node(tools_, Crashes::Kind::power_loss); }},
      {1, [this] { crash_inside_a_round(tools_); }},
      {1, [this] { tools_.random().chance(0.3) ? lose_all_power(tools_) : pause_a_node(tools_); }},
      {1, [this] { stall_disk(tools_); }},
      {1, [this] { step_wall_clock(tools_); }},
      {1, [this] { disturb_network(tools_); }},
      {1, [this] { stop_a_node(tools_); }},
      {1, [this] { disturb_election(tools_); }},
      {2, [this] { duel_.begin(); }},
      {1, [this] { orphan_a_write(tools_); }},
      {2, [this] { stop_with_hints(tools_); }},
      {1, [this] { write_twins(tools_); }},
      {1, [this] { lose_copies(tools_); }},
      {1, [this] { lose_appends(tools_); }},
      {1, [this] { sleep_through_an_election(tools_); }},
      {2, [this] { cut_a_shape(tools_); }},
      {1, [this] { slow_links(tools_); }},
      {3, [this] { member_changes_.advance_guest(); }},
      {1, [this] { transfer_leadership(tools_); }},
      {2, [this] { keyspace_changes_.toggle_temporary(); }},
      {2, [this] { transfer_leadership(tools_); }},
      {2, [this] { member_changes_.advance_guest(); }},
      {2, [this] { member_changes_.shrink_and_grow(); }},
      {2, [this] { press_stores(tools_); }},
      {1, [this] { jump_wall_clock(tools_); }},
      {2, [this] { feign_death(tools_); }},
      {1, [this] { lose_the_only_copy(tools_); }},
  };
}

void Storm::start(Time end) {
  end_ = end;
  // Extras and some ambushes need a healthy cluster, which is rare during the storm. So they come
  // first, as soon as there are leaders.
  if (tools_.options.extra && opens_the_storm(*tools_.options.extra)) {
    tools_.after(milliseconds(1000), [this] { open_with_extra(extra_tries); });
    tools_.after(time_for_extra, [this] { next(); });
  } else if (tools_.options.loses_configurations ||
             (tools_.options.extra != Extra::transactions && tools_.random().chance(0.4))) {
    tools_.after(milliseconds(1000), [this] {
      if (tools_.is_over()) return;
      if (tools_.options.loses_configurations) return member_changes_.shrink_and_grow();
      duel_.begin();
    });
    tools_.after(milliseconds(2200), [this] { next(); });
  } else {
    next();
  }
}

void Storm::next() {
  tools_.after(tools_.random().between(tools_.options.gap_min, tools_.options.gap_max), [this] {
    if (tools_.is_over() || tools_.cluster.world().now() >= end_) return;
    strike();
    next();
  });
}

void Storm::strike() {
  const std::optional<Extra> extra = tools_.options.extra;
  if (extra && opens_the_storm(*extra) && tools_.random().chance(extra_share)) {
    strike_extra();
    return;
  }
  if (extra == Extra::transactions && tools_.random().chance(0.45)) return ambush_a_transaction(tools_, duel_);
  std::uint64_t shares = 0;
  for (const Fault& fault : faults_) shares += fault.share;
  std::uint64_t drawn = tools_.random().below(shares);
  for (const Fault& fault : faults_) {
    if (drawn < fault.share) return fault.strike();
    drawn -= fault.share;
  }
}

void Storm::open_with_extra(int tries) {
  if (tools_.is_over() || tries == 0 || strike_extra()) return;
  tools_.after(milliseconds(100), [this, tries] { open_with_extra(tries - 1); });
}

bool Storm::strike_extra() {
  switch (*tools_.options.extra) {
    case Extra::replaced_owners:
      return tools_.random().chance(0.6) ? replace_owner(tools_) : replace_owner_after_delivery(tools_);
    case Extra::stand_ins:
      return use_fallback_twice(tools_);
    case Extra::lost_owners:
      // When the owner is back, the storm loses another one.
      return !member_changes_.has_guest() && lose_owner(tools_, [this] { open_with_extra(extra_tries); });
    case Extra::rebirths:
      return keyspace_changes_.recreate();
    case Extra::slow_syncs:
      slow_all_syncs(tools_);
      return true;
    case Extra::far_clocks:
      return tools_.random().chance(0.5) ? jump_by_a_day(tools_) : boot_in_1970(tools_);
    case Extra::expiries:
    case Extra::open_questions:
    case Extra::mixed:
    case Extra::rolling:
    case Extra::regions:
    case Extra::transactions:
    case Extra::outages:
    case Extra::residency:
      return true;  // not faults: the scenario starts their load or trial
  }
  return false;
}

void Storm::calm() {
  tools_.end();
  duel_.end();
  sim::Cluster& cluster = tools_.cluster;
  cluster.network().set_faults({});
  cluster.network().reset_qualities();
  cluster.heal();
  for (const NodeId id : cluster.ids()) {
    cluster.node(id).disk().stall(Duration(0));
    relieve_store(tools_, id);
    cluster.node(id).set_clock_right();
    tools_.crashes.bring_up(id);
  }
}

bool Storm::is_administered() const {
  return tools_.membership.administrator().open_count() == 0 && !tools_.membership.is_changing();
}

}  // namespace rift::chaos::storm
