// The part of CpReplica that stops using a state that it cannot trust, and switches to one that
// another node has sent. A quarantined replica has a wrong state and a sound log. A recovering one
// has lost records or cannot read one, and goes on as if it were empty (repair.h).
#include <algorithm>

#include <fmt/format.h>

#include "cp/repair/state_scan.h"
#include "cp/replica.h"

namespace rift::cp {
namespace {

// Per run of the process: a disk that damages records faster than they can be replaced is
// unusable.
constexpr int repairs_max = 3;

// The keys of a stored state contain its generation; each new state gets the next one. No record is
// ever written under this one, so loading it gives an empty state.
constexpr Generation no_generation{generation_max};

}  // namespace

Result<void> CpReplica::judge_state(Round& round) {
  if (core_.health != Health::good) return {};
  switch (TRY(hash_check_.judge(round))) {
    case HashCheck::Finding::none:
      break;
    case HashCheck::Finding::new_dispute:
      stop_serving(hash_check_.why_disputed(), round.turn);
      break;
    case HashCheck::Finding::diverged:
      LOG_ERROR(round.turn.log(), "cp.quarantined",
                "group={} applied={}: this replica's state hash differs from the majority's", core_.options.name,
                core_.applier.index().value());
      MARK(round.turn.recorder(), "cp.quarantined");
      put_health(core_.options.partition, Health::quarantined, round.turn);
      distrust(Health::quarantined, round.turn);
      break;
  }
  hash_check_.ask_voters(round);
  return {};
}

// The caller has stored the health.
void CpReplica::distrust(Health health, Turn& turn) {
  core_.health = health;
  repair_.begin(turn);
  hash_check_.forget(turn);
  stop_serving(why_distrusted(), turn);
}

// Refuses waiting reads and queued writes, ends the watches, and sends the state to nobody.
void CpReplica::stop_serving(const std::string& why, Turn& turn) {
  outgoing_.cancel();
  reads_.refuse_all(why, turn);
  writes_.refuse_queued(Code::not_ready, why, turn);
  watches_.end_all(Code::not_ready, why, turn);
}

std::string CpReplica::why_distrusted() const {
  return fmt::format("{} has a corrupt or incomplete replica of {}, and is waiting for a snapshot",
                     to_string(core_.options.self), core_.options.name);
}

// Called after an error. If a record was damaged, others on this disk may be too, so the replica
// goes on empty, as a recovering one. Its records stay until a snapshot replaces them. What it did
// in this Turn is dropped, because the failed step is half finished. Returns false if the replica
// must stop instead.
bool CpReplica::become_recovering(const Error& error, Turn& turn) {
  if (error.code != Code::corruption || repairs_ >= repairs_max || !repair_.has_enough_helpers()) return false;
  const auto emptied = [&]() -> Result<void> {
    const Space nowhere{.partition = core_.options.partition, .generation = no_generation};
    Applier state = TRY(load_applier(nowhere, core_.options.dedup, turn));
    raft::Restored restored;
    restored.hard_state.term = core_.raft.term();  // the vote may be forgotten: see repair.h
    raft::Raft core =
        TRY(raft::Raft::create(core_.options.raft, std::move(restored), turn.random().fork(), turn.now().steady));
    turn.abandon();
    // What was dropped may have switched the generation.
    core_.space = TRY(find_space(core_.options.partition, turn));
    TRY(put_gave_up(core_.options.partition, core_.raft.durable(), turn));
    if (core_.has_copy()) {
      core_.unreadable.kept_index = core_.raft.last_index();
      core_.unreadable.kept_term = core_.raft.last_term();
    }
    core_.applier = std::move(state);
    repair_.keep_helpers();  // reads the configuration, which the new core lacks
    core_.raft = std::move(core);
    return {};
  }();
  if (!emptied) return false;
  LOG_ERROR(turn.log(), "cp.forgetful",
            "group={}: {}; the replica neither votes nor serves requests until it receives a snapshot",
            core_.options.name, error.detail);
  MARK(turn.recorder(), "cp.forgetful");
  ++repairs_;
  core_.unreadable.is_found = true;
  core_.unreadable.checked_to.reset();
  incoming_.give_up();
  writer_ = LogWriter(core_.space, {}, {});
  meter_ = LogMeter(core_.options.compaction, LogIndex(0), LogIndex(0));
  writes_.end_ack_waits(turn);
  remote_reads_.clear();
  apply_due_ = Time::max();
  wake_ = Time::max();
  distrust(Health::recovering, turn);
  return true;
}

// Reads one page in each tick. A snapshot may arrive sooner.
void CpReplica::check_state(Turn& turn) {
  if (!core_.unreadable.checked_to) return;
  const auto checked = check_state_page(core_.space, *core_.unreadable.checked_to, turn);
  core_.unreadable.checked_to = checked.value_or(std::nullopt);
  if (!checked) {
    LOG_ERROR(turn.log(), "cp.quarantined",
              "group={}: {}; the replica votes, but serves nothing until it receives a snapshot", core_.options.name,
              checked.error().detail);
  } else if (!core_.unreadable.checked_to) {
    MARK(turn.recorder(), "cp.state_readable_again");
    become_healthy(turn);
  }
}

// Run by tick() while the replica does not trust its own records: a leader transfers leadership,
// a follower asks for a snapshot.
void CpReplica::request_repair(Round& round) {
  if (!repair_.ask_due(round.context.now)) return;
  if (core_.raft.is_leader()) {
    leadership_.transfer(raft::Reason::quarantined, round);
  } else if (!incoming_.is_receiving()) {
    repair_.ask(round);
  }
}

// One batch switches the generation, empties the log, and sets its floor, configuration and term.
// If the core refuses the snapshot, everything stays as it is.
Result<void> CpReplica::install_snapshot(Round& round) {
  const wire::SnapshotOffer& offer = incoming_.offer();
  const Space target = incoming_.target();
  auto state = load_applier(target, core_.options.dedup, round.turn);
  const bool is_whole = state && state->applied().index == offer.meta.index && state->applied().term == offer.meta.term;
  if (!is_whole) {
    if (!state && state.error().code != Code::corruption) return Failed(state.error());
    MARK(round.turn.recorder(), "cp.snapshot_unreadable");
    ++core_.counters.snapshots_damaged;
    incoming_.refuse(round.turn);
    return {};
  }
  const auto installed = core_.raft.install(incoming_.from(), offer.term, offer.meta, round.context);
  if (!installed && installed.error().code != Code::invalid) return Failed(installed.error());
  // The log of a quarantined replica is sound and may already hold all entries of the snapshot.
  // Then only the state is replaced.
  const bool only_state = !installed && core_.health == Health::quarantined &&
                          offer.meta.index <= core_.raft.applicable() && offer.meta.index >= core_.applier.index();
  if (!installed && !only_state) {
    incoming_.refuse(round.turn);
    return {};
  }
  // The stored term may be unreadable, or older than that of this core.
  if (core_.health == Health::recovering)
    put_hard_state(core_.space, {.term = core_.raft.term(), .vote = {}}, round.turn);
  if (only_state) core_.raft.applied(offer.meta.index);
  switch_state(target, std::move(*state), round);
  incoming_.installed(round.turn);
  return {};
}

void CpReplica::switch_state(Space target, Applier state, Round& round) {
  core_.space = target;
  put_generation(core_.space, round.turn);
  core_.applier = std::move(state);
  share_memory(round.turn);
  meter_ = LogMeter(core_.options.compaction, core_.raft.floor().index, core_.applier.index());
  apply_due_ = Time::max();
  core_.unapplied.forget(core_.applier.index());
  reads_.state_replaced();
  hash_check_.forget(round.turn);
  become_healthy(round.turn);
  ++core_.counters.snapshots_installed;
  MARK(round.turn.recorder(), "cp.snapshot_installed");
  LOG_INFO(round.turn.log(), "cp.snapshot_installed", "group={} index={} generation={}", core_.options.name,
           core_.applier.index().value(), core_.space.generation.value());
}

void CpReplica::become_healthy(Turn& turn) {
  if (core_.health == Health::good) return;
  LOG_INFO(turn.log(), "cp.healed", "group={} applied={}", core_.options.name, core_.applier.index().value());
  MARK(turn.recorder(), "cp.healed");
  ++core_.counters.healed;
  core_.health = Health::good;
  core_.unreadable = {};
  repair_.end();
  put_health(core_.options.partition, Health::good, turn);
}

}  // namespace rift::cp
