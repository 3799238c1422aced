// Records what clients requested and what they were answered, in memory and optionally as a stream
// of JSON Lines. It numbers the events in order. As in Jepsen, a process has one operation at a
// time and is retired after an unknown outcome, because that operation may still take effect. There
// is no clock: every event carries its time. Single-threaded.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <unordered_map>
#include <vector>

#include "history/lines.h"

namespace rift::chaos::load {

class Recorder {
 public:
  // Events and processes are numbered from `first_index` on.
  explicit Recorder(history::HistoryWriter::Sink sink = nullptr, std::uint64_t first_index = 0);

  using Ticket = std::size_t;
  // `asked` has everything but the times, the process and the numbers of the events.
  Ticket begin(const history::Operation& asked, Time scheduled, Time now);
  // `answered` is the same operation, with its outcome and what the answer told.
  void end(Ticket ticket, const history::Operation& answered, Time now);
  void fault(history::FaultRecord record);  // assigns the index of the record
  // Adds the operations of another history, such as that of a program of the user's, with new
  // numbers. `zero` is the moment of that history at which this one began.
  void add(const history::History& history, Time zero);

  // Marks all following operations with the side of their node. Empty lists mean that there is no
  // split.
  void set_sides(std::vector<NodeId> majority, std::vector<NodeId> minority);
  void expect(std::size_t operations) { history_.operations.reserve(operations); }

  std::size_t open_count() const { return open_; }
  const history::History& history() const { return history_; }
  history::History take() { return std::move(history_); }

 private:
  // The last value and version of a key. Most answers show them again, and then share their memory.
  struct Latest {
    history::Text value;
    history::Text version;
  };
  history::Side side_of(NodeId node) const;
  std::uint64_t take_process(std::uint64_t client);
  void share(history::Operation& op);

  history::History history_;
  std::optional<history::HistoryWriter> writer_;
  std::map<std::uint64_t, std::vector<std::uint64_t>> idle_;  // processes by client
  std::uint64_t next_process_ = 0;
  std::uint64_t next_index_ = 0;
  std::size_t open_ = 0;
  std::vector<NodeId> majority_;
  std::vector<NodeId> minority_;
  history::TextPool names_;  // of keyspaces and keys, and reasons
  std::map<std::string_view, std::unordered_map<std::string_view, Latest>> latest_;  // by keyspace
};

}  // namespace rift::chaos::load
