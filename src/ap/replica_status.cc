// ApReplica: its state as people and tests see it.
#include <fmt/format.h>

#include "ap/replica.h"
#include "base/node_list.h"

namespace rift::ap {

ReplicaStatus ApReplica::status() const {
  ReplicaStatus status;
  status.partition = core_.options.partition;
  status.name = core_.options.name;
  status.mode = Mode::ap;
  // To tools, a queued move looks like one that has fetched nothing yet.
  status.role = stopped_                               ? ReplicaRole::stopped
                : core_.placement.awaits_queued_move() ? ReplicaRole::joining
                : !core_.placement.owner()             ? ReplicaRole::fallback
                : core_.placement.joins(core_.self())  ? ReplicaRole::joining
                : core_.catching_up()                  ? ReplicaRole::catching_up
                                                       : ReplicaRole::owner;
  status.pending = writes_.size() + queries_.size() + reads_.size();
  status.hints = hints_.total();
  status.debts = hints_.pending();
  if (core_.horizon.is_behind())
    status.last_change = "waiting to catch up by anti-entropy from a replica that has all the data";
  if (core_.is_resyncing) {
    status.last_change = fmt::format("this replica lost acknowledged writes, and is fetching them from {}",
                                     names_of({resync_.awaited().begin(), resync_.awaited().end()}));
  }
  if (const auto& awaited = resync_.awaited_after_loss(); !core_.catching_up() && !awaited.empty()) {
    status.last_change =
        fmt::format("{} replicas were lost: until the resync from {} completes, a MAJORITY read needs {} replicas",
                    core_.copies_relied_on - core_.placement.copies(), names_of({awaited.begin(), awaited.end()}),
                    core_.owners_to_hear(Level::majority));
  }
  if (core_.placement.awaits_queued_move()) status.last_change = "waiting for the moves of other partitions to end";
  if (stopped_) status.last_change = *stopped_;
  const Counters& counters = core_.counters;
  // Sorted, so that the map needs no search. The health log asks every replica, also an idle one.
  status.counters = {
      {"awaited_after_loss", resync_.awaited_after_loss().size()},
      {"beyond_drift", counters.beyond_drift},
      {"clock_skew_refused", counters.clock_skew_refused},
      {"concurrent_losses", counters.concurrent_losses},
      {"copies_stored", counters.copies_stored},
      {"copies_superseded", counters.copies_superseded},
      {"dirty_marks", counters.dirty_marks},
      {"hints_delivered", counters.hints_delivered},
      {"hints_made", counters.hints_made},
      {"levels_missed", counters.levels_missed},
      {"messages_dropped", counters.messages_dropped},
      {"reads", counters.reads},
      {"reads_degraded", counters.reads_degraded},
      {"reads_hedged", counters.reads_hedged},
      {"repairs_sent", counters.repairs_sent},
      {"scans", counters.scans},
      {"tokens_not_met", counters.tokens_not_met},
      {"writes", counters.writes},
  };
  if (is_behind() && !is_behind_in_region()) status.counters["has_region_data"] = 1;
  delivery_.report(status.counters);
  if (core_.placement.owner()) report_repair(status);
  report_damage(status);
  return status;
}

void ApReplica::report_damage(ReplicaStatus& status) const {
  const Damage& damage = core_.records.damage();
  std::uint64_t last_copies = 0;
  for (const auto& [key, record] : damage.marks()) {
    if (record.is_last_copy && ++last_copies == 1 && !stopped_)
      status.last_change = "no replica has a sound copy of a corrupt record; see rift doctor";
  }
  status.counters.insert(
      {{"unreadable", damage.marks().size()}, {"unreadable_last_copies", last_copies}, {"gaps", damage.gaps().size()}});
  // The node must not leave the cluster with them.
  if (!core_.placement.owner()) status.hints += damage.marks().size();
}

// What only an owner has.
void ApReplica::report_repair(ReplicaStatus& status) const {
  const Counters& counters = core_.counters;
  const Sums::Leaf& root = core_.records.sums().root();
  const auto horizon = core_.horizon.settled().wall().time_since_epoch();
  status.comparisons = anti_entropy_.comparisons();
  status.holdups = core_.horizon.holdups(root.due);
  status.counters.insert({{"keys", root.keys - root.tombstones},
                          {"tombstones", root.tombstones},
                          {"purged", counters.purged},
                          {"horizon_ms", static_cast<std::uint64_t>(horizon.count())},
                          {"filled_percent", anti_entropy_.filled_percent()},
                          {"comparisons", counters.comparisons},
                          {"compare_bytes", counters.compare_bytes},
                          {"keys_fetched", counters.keys_fetched},
                          {"scrubs", counters.scrubs},
                          {"damaged_records", counters.damaged_records}});
  staleness_.report(status.counters);
}

}  // namespace rift::ap
