// Log entries and an in-memory disk for the tests of the Raft core.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "raft/raft.h"

namespace rift::raft::test {

inline Entry command(std::uint64_t index, std::uint64_t term, std::string payload = "x") {
  return {.term = Term(term),
          .index = LogIndex(index),
          .kind = EntryKind::command,
          .log_time = {},
          .payload = Bytes(std::move(payload))};
}

// What the store holds of one group. A batch changes it, and a power loss keeps a prefix of the
// batches.
struct Disk {
  HardState hard_state{};
  LogPosition floor{};                     // the position before the log's first entry
  std::optional<ConfigAt> floor_config{};  // the configuration at that position
  std::vector<Entry> log{};                // the entries from floor + 1 on
  LogIndex applied{};

  LogIndex first_index() const { return next(floor.index); }
  LogIndex last_index() const { return LogIndex(floor.index.value() + log.size()); }
  bool holds(LogIndex index) const { return index > floor.index && index <= last_index(); }
  const Entry& at(LogIndex index) const { return log[index - floor.index - 1]; }
  LogPosition end() const {
    return log.empty() ? floor : LogPosition{log.back().index, log.back().term, log.back().log_time};
  }
  std::vector<ConfigAt> configs() const {
    std::vector<ConfigAt> found;
    if (floor_config) found.push_back(*floor_config);
    for (const Entry& entry : log) {
      if (entry.kind == EntryKind::config) found.push_back({entry.index, MUST(decode_config(entry.payload))});
    }
    return found;
  }
  void compact(LogIndex first) {
    if (first <= first_index()) return;
    for (const ConfigAt& config : configs()) {
      if (config.index < first) floor_config = config;
    }
    const Entry& last = at(previous(first));
    const LogPosition place{last.index, last.term, last.log_time};
    log.erase(log.begin(), log.begin() + static_cast<std::ptrdiff_t>(first - first_index()));
    floor = place;
  }
};

struct Batch {
  // Includes the messages that leave when the batch is durable.
  Effects effects{};
  LogIndex applied{};
  LogIndex compacted{};  // if not 0, the log starts here
};

inline void write(Disk& disk, const Batch& batch) {
  if (const auto& installed = batch.effects.installed) {
    disk.floor = {installed->index, installed->term, installed->log_time};
    disk.floor_config = installed->config;
    disk.log.clear();
    disk.applied = installed->index;
  }
  if (batch.effects.truncation) {
    const Truncation cut = *batch.effects.truncation;
    ASSERT_GE(cut.from, LogIndex(1));
    ASSERT_EQ(cut.to, disk.last_index()) << "a truncation names exactly what was handed out";
    disk.log.resize(cut.from - disk.first_index());
  }
  for (const Entry& entry : batch.effects.entries) {
    ASSERT_EQ(entry.index, next(disk.last_index())) << "entries are handed out without gap or repeat";
    disk.log.push_back(entry);
  }
  if (batch.effects.hard_state) disk.hard_state = *batch.effects.hard_state;
  disk.applied = std::max(disk.applied, batch.applied);
  if (batch.compacted != LogIndex(0)) disk.compact(batch.compacted);
}

class DiskReader final : public LogReader {
 public:
  explicit DiskReader(const Disk& disk) : disk_(disk) {}
  Result<std::vector<Entry>> read(LogIndex from, LogIndex to, std::size_t bytes_max) override {
    ++reads;
    std::vector<Entry> entries;
    std::size_t bytes = 0;
    for (LogIndex index = from; index <= to && index <= disk_.last_index(); index = next(index)) {
      if (!disk_.holds(index)) break;
      const Entry& entry = disk_.at(index);
      bytes += entry.payload.size();
      if (!entries.empty() && bytes > bytes_max) break;
      entries.push_back(entry);
    }
    return entries;
  }
  Result<std::optional<Term>> term(LogIndex index) override {
    ++reads;
    if (!disk_.holds(index)) return std::optional<Term>();
    return std::optional(disk_.at(index).term);
  }
  int reads = 0;

 private:
  const Disk& disk_;
};

}  // namespace rift::raft::test
