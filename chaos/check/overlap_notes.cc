#include "chaos/check/overlap_notes.h"

namespace rift::chaos::check {
namespace {

constexpr const char* overlap_note = "promises_overlap";
constexpr std::pair<std::string_view, bool OverlapRules::*> flag_notes[] = {
    {"merges", &OverlapRules::merges}, {"fixed_replicas", &OverlapRules::are_replicas_fixed}};
constexpr std::pair<std::string_view, Level OverlapRules::*> level_notes[] = {
    {"reads_at ", &OverlapRules::read_level},
    {"writes_at ", &OverlapRules::write_level},
    {"local_counts_as ", &OverlapRules::local_counts_as}};

void take_note(const FaultRecord& note, OverlapRules& rules) {
  for (const auto& [name, flag] : flag_notes) rules.*flag |= note.name == name;
  for (const auto& [prefix, level] : level_notes) {
    if (note.name.starts_with(prefix))
      rules.*level = parse_level(note.name.substr(prefix.size())).value_or(rules.*level);
  }
  if (!note.name.starts_with(region_note)) return;
  for (const auto& group : note.groups) {
    for (const NodeId node : group) rules.regions[node] = note.name.substr(region_note.size());
  }
  rules.regions.erase(any_node);
}

}  // namespace

std::vector<FaultRecord> notes_of(const RegionsByNode& regions) {
  std::map<std::string, std::vector<NodeId>> members;
  for (const auto& [node, region] : regions) members[region].push_back(node);
  std::vector<FaultRecord> notes;
  notes.reserve(members.size());
  for (const auto& [region, nodes] : members)
    notes.push_back({.name = std::string(region_note) + region, .groups = {nodes}});
  return notes;
}

std::vector<FaultRecord> notes_of(const OverlapRules& rules) {
  std::vector<FaultRecord> notes{{.name = overlap_note}};
  for (const auto& [name, flag] : flag_notes) {
    if (rules.*flag) notes.push_back({.name = std::string(name)});
  }
  for (const auto& [prefix, level] : level_notes)
    notes.push_back({.name = std::string(prefix).append(to_string(rules.*level))});
  return notes;
}

std::optional<OverlapRules> rules_in(const History& history, std::string_view keyspace) {
  OverlapRules rules;
  bool is_promised = false;
  for (const FaultRecord& note : history.faults) {
    if (note.keyspace != keyspace && !note.name.starts_with(region_note)) continue;
    is_promised |= note.name == overlap_note;
    take_note(note, rules);
  }
  return is_promised ? std::optional(std::move(rules)) : std::nullopt;
}

}  // namespace rift::chaos::check
