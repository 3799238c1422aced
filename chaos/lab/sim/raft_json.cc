#include "chaos/lab/sim/raft_json.h"

#include <algorithm>
#include <set>

#include <nlohmann/json.hpp>

#include "base/limits.h"
#include "chaos/lab/sim/message.h"
#include "chaos/lab/sim/scenario.h"

namespace rift::chaos::lab {
namespace {

using nlohmann::json;

constexpr std::size_t log_rows_max = 8;
constexpr std::size_t early_rows_max = 5;  // the others show the end of the longest log

using States = std::map<NodeId, RaftEvents::State>;

// The events may not have looked since a node has received its last message.
States current_states(const RaftGroup& group, const RaftEvents& events) {
  States states;
  for (const NodeId node : group.voters()) {
    const raft::Raft* core = group.core(node);
    states[node] = core != nullptr ? RaftEvents::State::of(*core) : events.state(node);
  }
  return states;
}

// Logs grow by dozens of entries a second. The rows stay where a log was overwritten or has fallen
// behind, and begin there with the last entry on which all agree.
std::set<LogIndex> indexes_shown(const States& states, const RaftEvents& events) {
  LogIndex first = raft::index_max;
  LogIndex last;
  std::set<std::pair<LogIndex, LogIndex>> ranges;
  for (const auto& [node, state] : states) {
    first = std::min(first, state.first);
    last = std::max(last, state.last);
    ranges.emplace(state.commit, state.last);
  }
  for (const auto& [node, entries] : events.overwritten())
    ranges.emplace(previous(entries.front().index), entries.back().index);
  std::set<LogIndex> shown;
  for (const auto& [from, to] : ranges) {
    for (LogIndex index = std::max(from, first); index <= to && shown.size() < early_rows_max; index = next(index))
      shown.insert(index);
  }
  for (LogIndex index = last; index >= std::min(first, last) && index > LogIndex() && shown.size() < log_rows_max;
       index = previous(index))
    shown.insert(index);
  return shown;
}

json raft_node_json(NodeId node, const RaftEvents::State& state, const RaftGroup& group, const RaftEvents& events) {
  const auto timer = group.timer(node);
  return {{"name", to_string(node)},
          {"role", group.core(node) != nullptr ? raft::to_string(state.role) : "down"},
          {"term", state.term.value()},
          {"vote", state.vote != NodeId() ? to_string(state.vote) : ""},
          {"is_electing", state.leader == NodeId() && events.is_undecided(state.term)},
          {"timer", timer ? json(microseconds_of(Time(*timer))) : json()},
          {"first", state.first.value()},
          {"commit", state.commit.value()},
          {"log", json::array()}};
}

json overwritten_json(NodeId node, LogIndex index, const RaftEvents& events) {
  const auto entries = events.overwritten().find(node);
  if (entries == events.overwritten().end()) return {};
  const auto entry = std::ranges::find(entries->second, index, &UncommittedEntries::Entry::index);
  return entry != entries->second.end() ? json{{"term", entry->term.value()}, {"words", entry->words}} : json();
}

}  // namespace

std::string raft_json(const RaftGroup& group, const RaftEvents& events) {
  const States states = current_states(group, events);
  const std::set<LogIndex> indexes = indexes_shown(states, events);
  json all = {{"keyspace", group.keyspace()}, {"timer_max", microseconds_of(Time(limits::election_timeout_max))}};
  for (const char* list : {"indexes", "nodes", "events"}) all[list] = json::array();
  for (const LogIndex index : indexes) all["indexes"].push_back(index.value());
  for (const auto& [node, state] : states) {
    json one = raft_node_json(node, state, group, events);
    for (const LogIndex index : indexes) {
      const auto entry = group.entry(node, index);
      one["log"].push_back(
          {{"entry", entry ? json{{"term", entry->term.value()}, {"words", in_words(*entry)}} : json()},
           {"overwritten", overwritten_json(node, index, events)}});
    }
    all["nodes"].push_back(std::move(one));
  }
  for (const auto& [at, kind, words] : events.latest())
    all["events"].push_back({{"at", microseconds_of(at)}, {"kind", kind}, {"words", words}});
  return all.dump(-1, ' ', false, json::error_handler_t::replace);
}

}  // namespace rift::chaos::lab
