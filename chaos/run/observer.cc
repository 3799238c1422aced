#include "chaos/run/observer.h"

#include <fmt/format.h>

#include <utility>

#include "base/hash.h"
#include "base/limits.h"
#include "cp/replica.h"
#include "cp/storage/space.h"
#include "wire/keys.h"
#include "wire/records.h"

namespace rift::chaos::run {
namespace {

constexpr std::size_t log_page_keys = 4096;
constexpr std::uint64_t said_max = 3;  // reports per rule; more would only repeat the first

}  // namespace

void Observer::start() {
  look_again();
  compare_logs_again();
}

void Observer::look_again() {
  look();
  world_.after(options_.every, [this] { look_again(); });
}

void Observer::compare_logs_again() {
  compare_logs();
  world_.after(options_.logs_every, [this] { compare_logs_again(); });
}

// The state of a node changes only in its tasks. Skip a node that has run none since the last
// check.
void Observer::look() {
  for (const NodeId id : cluster_.ids()) {
    sim::SimNode& node = cluster_.node(id);
    if (!node.is_up()) continue;
    const std::pair now(node.life(), node.executor().tasks_begun());
    if (std::exchange(looked_[id], now) == now) continue;
    node.visit([&](const Replica& replica) { look_at(id, replica); });
  }
}

void Observer::look_at(NodeId id, const Replica& any) {
  const auto* group = dynamic_cast<const cp::CpReplica*>(&any);
  if (group == nullptr) return;
  const cp::CpReplica::Standing replica = group->standing();
  const PartitionId partition = replica.partition;
  Term& highest = terms_[partition];
  highest = std::max(highest, replica.term);
  if (replica.leads) {
    const auto [it, is_new] = leaders_.emplace(std::pair(partition, replica.term), id);
    if (!is_new && it->second != id) {
      say("election safety", fmt::format("partition {} has two leaders in term {}: {} and {}", partition.value(),
                                         replica.term.value(), to_string(it->second), to_string(id)));
      it->second = id;
    }
  }
  Seen& seen = seen_[{partition, id}];
  const std::uint64_t life = cluster_.node(id).life();
  // A replica without a configuration has just joined, perhaps again. When it was removed its
  // records were deleted, so its commit index starts anew.
  if (seen.life == life && replica.has_config && replica.commit < seen.commit) {
    say("commit", fmt::format("partition {}: the commit index of {} went back from {} to {}", partition.value(),
                              to_string(id), seen.commit.value(), replica.commit.value()));
  }
  seen = {.life = life, .commit = replica.commit};
  if (replica.applied == LogIndex()) return;
  const auto [state, is_new] =
      states_.emplace(std::pair(partition, replica.applied), std::pair(replica.state_hash, id));
  if (is_new) return;
  if (state->second.first != replica.state_hash) {
    say("state",
        fmt::format("partition {}: the state machines of {} and {} differ after Raft log entry {}", partition.value(),
                    to_string(state->second.second), to_string(id), replica.applied.value()));
  }
}

void Observer::compare_logs() {
  for (const NodeId id : cluster_.ids()) {
    for (const ReplicaStatus& replica : cluster_.status(id).replicas) {
      if (replica.mode == Mode::cp) compare_log(id, replica);
    }
  }
}

// A committed entry must be the same on every node for ever. The committed entries of each node are
// read once per incarnation.
void Observer::compare_log(NodeId id, const ReplicaStatus& replica) {
  const PartitionId partition = replica.partition;
  sim::SimDisk& disk = cluster_.node(id).disk();
  if (disk.has_refused()) return;  // its log is out of date until it accepts the batch
  // Tells which records on the disk are this replica's current ones.
  const auto space = cp::find_space(partition, disk);
  if (!space) return;
  LogIndex& done = compared_[{partition, id, cluster_.node(id).life()}];
  const LogIndex last = std::min(replica.commit, replica.last);
  if (last < done) done = LogIndex();  // the replica was removed and has joined again
  if (last == done) return;
  const auto entries = disk.scan(env::Table::log, wire::log_range(partition, space->group, next(done), next(last)),
                                 log_page_keys, limits::frame_bytes_max);
  if (!entries) return;
  for (const env::KeyValue& record : *entries) {
    const auto index = wire::parse_log_key(record.key);
    if (!index)
      return say("log", fmt::format("{} has a Raft log entry whose storage key cannot be read", to_string(id)));
    const auto entry = wire::decode_log_record(record.value, *index);
    if (!entry)
      return say("log", fmt::format("{} has a log entry that cannot be read: {}", to_string(id), entry.error().detail));
    const Committed mine{.term = entry->term, .hash = xxh3_64(record.value)};
    const auto [it, is_new] = committed_.emplace(std::pair(partition, *index), mine);
    done = *index;
    if (is_new) continue;
    // Each installed snapshot begins a generation, and this entry came after it.
    if (space->generation > Generation(1)) MARK(&world_.recorder(), "sim.entry_behind_a_snapshot_compared");
    if (it->second.term == mine.term && it->second.hash == mine.hash) continue;
    say("log matching",
        fmt::format("partition {}: entry {} was committed in term {}, and {} has it committed in term {}",
                    partition.value(), index->value(), it->second.term.value(), to_string(id), mine.term.value()));
  }
}

Term Observer::highest_term(PartitionId partition) const {
  const auto it = terms_.find(partition);
  return it == terms_.end() ? Term() : it->second;
}

void Observer::say(const std::string& rule, std::string sentence) {
  if (said_[rule]++ < said_max) broken_.push_back(std::move(sentence));
}

}  // namespace rift::chaos::run
