// The part of CpReplica that describes it, for users (status) and for the simulator (standing).
#include "cp/replica.h"

namespace rift::cp {
namespace {

// A partition that has never met a transaction across partitions reports none of these.
void count_transactions(const Core& core, std::size_t waiting, ReplicaCounters& counters) {
  const TxnTable& txns = core.applier.txns();
  if (txns.open().empty() && txns.releases() == 0 && core.applier.applied().txn_commits == 0) return;
  counters.set({{Counter::intents, 0},
                {Counter::intents_stuck, 0},
                {Counter::txn_commits, core.applier.applied().txn_commits},
                {Counter::txn_conflicts, core.counters.txn_conflicts},
                {Counter::txn_decisions, 0},
                {Counter::txn_waiting, waiting}});
  const OpenTxn* oldest = nullptr;
  for (const auto& [id, txn] : txns.open()) {
    counters.add(txn.is_intent() ? Counter::intents : Counter::txn_decisions);
    if (!txn.is_intent()) continue;
    if (core.last_run >= txn.stuck_at()) counters.add(Counter::intents_stuck);
    if (oldest == nullptr || txn.record.index < oldest->record.index) oldest = &txn;
  }
  if (oldest == nullptr) return;
  const Duration age = core.last_run - oldest->seen_at;
  counters.set(Counter::intent_age_ms, static_cast<std::uint64_t>(age / std::chrono::milliseconds(1)));
  counters.set(Counter::intent_home, oldest->record.home.value());
}

}  // namespace

CpReplica::Standing CpReplica::standing() const {
  const raft::Config* config = core_.raft.config();
  const bool is_sound = !stopped_ && core_.health != Health::quarantined && core_.health != Health::recovering &&
                        !hash_check_.is_disputed();
  return {.partition = core_.options.partition,
          .leads = is_sound && core_.raft.is_leader() && config != nullptr && config->is_voter(core_.options.self),
          .has_config = config != nullptr,
          .term = core_.raft.term(),
          .commit = core_.raft.commit(),
          .applied = core_.applier.index(),
          .state_hash = core_.applier.applied().hash};
}

ReplicaStatus CpReplica::status() const {
  ReplicaStatus status;
  status.partition = core_.options.partition;
  status.name = core_.options.name;
  status.mode = Mode::cp;
  const bool learns = core_.raft.config() == nullptr || !core_.raft.config()->is_voter(core_.options.self);
  status.role = stopped_                              ? ReplicaRole::stopped
                : core_.health == Health::quarantined ? ReplicaRole::quarantined
                : core_.health == Health::recovering  ? ReplicaRole::repair
                : hash_check_.is_disputed()           ? ReplicaRole::disputed
                : learns                              ? ReplicaRole::learner
                                                      : role_of(core_.raft.role());
  // The core of a stopped replica hears nothing more, and would name its last leader for ever.
  status.leader = stopped_ ? NodeId() : core_.raft.leader();
  status.term = core_.raft.term();
  status.commit = core_.raft.commit();
  status.applied = core_.applier.index();
  status.last = core_.raft.last_index();
  // A node that stops waits for the transfer.
  status.pending = writes_.waiting() + reads_.waiting() + (core_.raft.is_transferring() ? 1 : 0);
  status.last_change = hash_check_.is_disputed() ? hash_check_.why_disputed()
                       : stopped_                ? "stopped"
                                                 : core_.roles.last_reason();
  if (const raft::Config* config = core_.raft.config()) {
    status.voters = config->all_voters();
    status.learners = config->learners;
    status.settled = core_.raft.config_settled();
  }
  for (const auto& peer : core_.raft.peers()) {
    status.peers.push_back({.node = peer.node,
                            .match = peer.match,
                            .lives = core_.view && core_.view->reaches(peer.node),
                            .lag = core_.lag.lag_behind(peer.match)});
  }
  status.history.assign(core_.roles.events().begin(), core_.roles.events().end());
  status.counters = {
      {Counter::commands_applied, core_.counters.commands_applied},
      {Counter::compactions, core_.counters.compactions},
      {Counter::dedup_clients, core_.applier.dedup_clients()},
      {Counter::entries_applied, core_.counters.entries_applied},
      {Counter::entries_proposed, core_.counters.entries_proposed},
      {Counter::healed, core_.counters.healed},
      {Counter::last_term, core_.raft.last_term().value()},
      {Counter::log_entries, core_.raft.last_index() - core_.raft.floor().index},
      {Counter::malformed_commands, core_.applier.malformed()},
      {Counter::messages_dropped, core_.counters.messages_dropped},
      {Counter::read_retries, core_.counters.read_retries},
      {Counter::read_rounds, core_.counters.read_rounds},
      {Counter::reads_linearizable, core_.counters.reads_linearizable},
      {Counter::reads_local, core_.counters.reads_local},
      {Counter::refounded, core_.options.refounded},
      {Counter::refused, core_.counters.refused},
      {Counter::revision, core_.applier.applied().revision.value()},
      {Counter::role_changes, core_.counters.role_changes},
      {Counter::snapshots_damaged, core_.counters.snapshots_damaged},
      {Counter::snapshots_installed, core_.counters.snapshots_installed},
      {Counter::snapshots_sent, core_.counters.snapshots_sent},
      {Counter::state_hash, core_.applier.applied().hash},
      {Counter::superseded, core_.counters.superseded},
      {Counter::unknown, core_.counters.unknown},
      {Counter::watch_answers, core_.counters.watch_answers},
      {Counter::watches, watches_.size()},
      {Counter::writes, core_.counters.writes},
  };
  count_transactions(core_, writes_.waiting_for_locks(), status.counters);
  if (core_.lag.lags() || incoming_.is_receiving()) status.counters.set(Counter::lags, 1);
  if (incoming_.is_receiving())
    status.counters.set(
        {{Counter::snapshot_bytes, incoming_.received_bytes()}, {Counter::snapshot_size, incoming_.offer().bytes}});
  if (core_.unreadable.is_found) {
    status.counters.set({{Counter::unreadable, 1},
                         {Counter::checking, core_.unreadable.checked_to ? 1 : 0},
                         {Counter::kept_index, core_.unreadable.kept_index.value()},
                         {Counter::kept_term, core_.unreadable.kept_term.value()}});
  }
  return status;
}

}  // namespace rift::cp
