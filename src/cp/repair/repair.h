// Health: whether a replica may trust its own records, and how a restart remembers it. health.cc
// detects and repairs. Used by CpReplica, and by the node at start, on the shard's thread.
//
// quarantined: the log is sound, but the state is not: its hash is not that of the majority. The
// replica still appends, acknowledges and votes. It applies and serves nothing until a leader's
// snapshot, at least as new as what it had applied, has replaced the state.
//
// recovering: durable records are missing or damaged, so the replica may have forgotten votes and
// acknowledgements. It drops every message of the Raft core: it does not vote, campaign,
// acknowledge or confirm a read. It draws a random request id and asks for a snapshot with it.
// When a leader L of term T sees this id for the first time, it appends a barrier entry m, and
// then sends a state that includes m. Once that state is installed and durable, the replica R
// takes part again. Why the promises that R forgot do no harm:
//  1. m is committed, and R was silent from before m existed. So a quorum H without R holds m.
//  2. R forgot a vote for Y in a term above T. Y asked for it before m existed, and takes nothing
//     from L any more, so Y's log lacks m. To win, Y needs a quorum Q. H and Q share a voter V
//     other than R, because |H| + |Q| exceeds the number of voters and R is not in H. If V voted
//     for Y before it received m, V's term was already above T, and V would have refused m. If V
//     voted after that, V's log was newer than Y's, and V would have refused the vote. So Y never
//     wins, and a second vote of R in that term cannot elect a second leader.
//  3. R forgot a vote in term T or below. L already leads T. When R speaks again, its term is at
//     least T, and any other candidate of T lacks m, which R holds.
//  4. R forgot an acknowledgement. What was committed with its help is in L's log, because L was
//     elected by promises that were still kept, R's among them. So it is in the snapshot. Until R
//     has it again, R elects nobody who might lack it.
// So one replica of a majority at a time may be recovering without a loss. A group whose quorum
// needs a recovering replica stands still and reports it.
//
// A replica that recovers only because it could not read a record has forgotten nothing: it leaves
// its log, vote and state in the store. To Raft that is a crash. If a later start can read the vote
// and all durable entries, the replica takes part again, as a quarantined one. It then checks its
// state, and trusts it again if every record decodes (state_scan.h).
#pragma once

#include "cp/storage/space.h"

namespace rift::cp {

enum class Health : std::uint8_t { good = 0, quarantined = 1, recovering = 2 };

// In memory, while a replica distrusts itself because of a record that did not decode.
struct UnreadableState {
  bool is_found = false;
  std::optional<std::string> checked_to{};  // the store key at which the check of the state goes on
  // The end of the log that a recovering replica has left in the store.
  LogIndex kept_index{};
  Term kept_term{};
};

// The health record in meta. The batch that installs a snapshot deletes it. A running replica acts
// on a new health before the record is durable: a crash that loses the record also leaves the votes
// and the log in the store as they were.
Result<Health> read_health(PartitionId partition, Turn& turn);
void put_health(PartitionId partition, Health health, Turn& turn);
// Instead of put_health(), if an unreadable record is the only reason. The log reached `durable`.
void put_unreadable(PartitionId partition, Health health, LogIndex durable, Turn& turn);
// Returns that index, or nothing if the health is good or has another reason.
Result<std::optional<LogIndex>> read_unreadable(PartitionId partition, Turn& turn);
// Stores `recovering` after an unreadable record. An earlier reason for distrust stays in force.
Result<void> put_gave_up(PartitionId partition, LogIndex durable, Turn& turn);
// For a node that finds at start that its store has lost durable batches.
void put_recovering(PartitionId partition, env::WriteBatch& batch);

// The operator has chosen this replica for quorum recovery number `times`, whatever its health.
void put_damage_accepted(PartitionId partition, std::uint32_t times, Turn& turn);
Result<bool> is_damage_accepted(PartitionId partition, std::uint32_t times, Turn& turn);

// A dispute: two copies of the state differ, and no majority shows which is right
// (state_checks.h). It must survive a restart. Otherwise the replica might serve the wrong copy,
// or send it to a third voter, which would then outvote the right one.
Result<bool> read_disputed(PartitionId partition, Turn& turn);
void put_disputed(PartitionId partition, bool is_disputed, Turn& turn);

// True when the other voters of the configuration `known` are a quorum without `self`. If no
// configuration is known (null), true when `helpers`, the other owners, are enough for one. If
// false, a replica with damaged records must stop: nobody could commit the barrier.
bool others_can_decide(const raft::Config* known, const std::vector<NodeId>& helpers, NodeId self);

}  // namespace rift::cp
