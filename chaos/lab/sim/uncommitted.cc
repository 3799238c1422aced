#include "chaos/lab/sim/uncommitted.h"

#include <algorithm>

#include "base/node_list.h"
#include "chaos/lab/sim/message.h"
#include "wire/records.h"

namespace rift::chaos::lab {
namespace {

// Longer than the timeout of a request.
constexpr Duration response_wait_max = std::chrono::seconds(5);

std::vector<UncommittedEntries::Write> client_writes_in(const raft::Entry& entry) {
  std::vector<UncommittedEntries::Write> writes;
  if (entry.kind != raft::EntryKind::command) return writes;
  for (const wire::Command& command : wire::decode_commands(entry.payload).value_or(std::vector<wire::Command>())) {
    if (!is_internal(command.verb)) writes.push_back({.key = command.key, .value = command.value});
  }
  return writes;
}

}  // namespace

void UncommittedEntries::add_appended(NodeId leader, const raft::Raft& core, Time now) {
  auto& [term, last] = appended_[leader];
  const LogIndex known = term == core.term() ? std::max(last, core.commit()) : core.commit();
  for (LogIndex index = next(known); index <= core.last_index(); index = next(index)) {
    const auto entry = group_.entry(leader, index);
    if (!entry || entry->term != core.term()) continue;
    entries_[{entry->term, index}] = {.term = entry->term,
                                      .index = index,
                                      .words = in_words(*entry),
                                      .appended = now,
                                      .writes = client_writes_in(*entry)};
  }
  term = core.term();
  last = core.last_index();
}

// An entry that a snapshot has replaced counts as dropped: had it been committed, it would have
// been forgotten when its leader committed it.
UncommittedEntries::Changes UncommittedEntries::follow(NodeId node, Time now) {
  const raft::Raft& core = *group_.core(node);
  if (core.is_leader()) add_appended(node, core, now);
  Changes changes;
  Term committed;
  for (auto it = entries_.begin(); it != entries_.end();) {
    Entry& entry = it->second;
    const auto own = group_.entry(node, entry.index);
    const bool has_it = own && own->term == entry.term;
    if (has_it && !holds(entry.holders, node)) entry.holders.push_back(node);
    if (!has_it && std::erase(entry.holders, node) > 0) changes.dropped.push_back(entry);
    const bool is_committed = has_it && entry.index <= core.commit();
    if (is_committed) committed = entry.term;
    it = is_committed ? entries_.erase(it) : std::next(it);
  }
  for (auto& [position, entry] : entries_) {
    if (entry.term >= committed || std::exchange(entry.is_superseded, true)) continue;
    if (!entry.holders.empty()) changes.superseded.push_back(entry);
  }
  return changes;
}

// The lab's clients never retry, and do not write the same value to a key at the same time. But
// a paused leader may append a write after it has timed out. That entry gets no response, and must
// not take the one of a later write of the same value.
void UncommittedEntries::note_response(const caller::Operation& request, Time invoke, const Response& response) {
  if (request.keyspace != group_.keyspace() || !is_write(request.verb)) return;
  for (auto& [position, entry] : entries_) {
    if (entry.appended < invoke) continue;
    if (response.outcome == Outcome::done && position != Position(response.receipt.term, response.receipt.index))
      continue;
    for (Write& write : entry.writes) {
      if (write.told || write.key != request.key || write.value != request.value) continue;
      write.told = response.outcome;
      return;
    }
  }
}

UncommittedEntries::Entries UncommittedEntries::held_by(NodeId node) const {
  Entries held;
  for (const auto& [position, entry] : entries_) {
    if (holds(entry.holders, node)) held.push_back(entry);
  }
  return held;
}

const UncommittedEntries::Entry* UncommittedEntries::first_of(Term term) const {
  const auto first = entries_.lower_bound({term, LogIndex()});
  return first != entries_.end() && first->second.term == term ? &first->second : nullptr;
}

std::vector<UncommittedEntries::Write> UncommittedEntries::take_overwritten(Time now) {
  std::vector<Write> writes;
  for (const auto& [position, entry] : entries_) {
    if (!entry.holders.empty()) continue;
    const bool is_awaited = std::ranges::any_of(entry.writes, [](const Write& it) { return !it.told; });
    if (is_awaited && now - entry.appended < response_wait_max) return {};
    std::ranges::copy(entry.writes, std::back_inserter(writes));
  }
  std::erase_if(entries_, [](const auto& it) { return it.second.holders.empty(); });
  return writes;
}

}  // namespace rift::chaos::lab
