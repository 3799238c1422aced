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
  // The health log asks every replica, also an idle one.
  status.counters = {
      {Counter::awaited_after_loss, resync_.awaited_after_loss().size()},
      {Counter::beyond_drift, counters.beyond_drift},
      {Counter::clock_skew_refused, counters.clock_skew_refused},
      {Counter::concurrent_losses, counters.concurrent_losses},
      {Counter::copies_stored, counters.copies_stored},
      {Counter::copies_superseded, counters.copies_superseded},
      {Counter::dirty_marks, counters.dirty_marks},
      {Counter::hints_delivered, counters.hints_delivered},
      {Counter::hints_made, counters.hints_made},
      {Counter::levels_missed, counters.levels_missed},
      {Counter::messages_dropped, counters.messages_dropped},
      {Counter::reads, counters.reads},
      {Counter::reads_degraded, counters.reads_degraded},
      {Counter::reads_hedged, counters.reads_hedged},
      {Counter::repairs_sent, counters.repairs_sent},
      {Counter::scans, counters.scans},
      {Counter::tokens_not_met, counters.tokens_not_met},
      {Counter::writes, counters.writes},
  };
  if (is_behind() && !is_behind_in_region()) status.counters.set(Counter::has_region_data, 1);
  delivery_.report(status.counters);
  for (const NodeId owner : resync_.silent()) status.counters.set_asks_for_resync(owner);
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
  status.counters.set({{Counter::unreadable, damage.marks().size()},
                       {Counter::unreadable_last_copies, last_copies},
                       {Counter::gaps, damage.gaps().size()}});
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
  status.counters.set({{Counter::keys, root.keys - root.tombstones},
                       {Counter::tombstones, root.tombstones},
                       {Counter::purged, counters.purged},
                       {Counter::horizon_ms, static_cast<std::uint64_t>(horizon.count())},
                       {Counter::filled_percent, anti_entropy_.filled_percent()},
                       {Counter::comparisons, counters.comparisons},
                       {Counter::compare_bytes, counters.compare_bytes},
                       {Counter::keys_fetched, counters.keys_fetched},
                       {Counter::scrubs, counters.scrubs},
                       {Counter::damaged_records, counters.damaged_records}});
  staleness_.report(status.counters);
}

}  // namespace rift::ap
