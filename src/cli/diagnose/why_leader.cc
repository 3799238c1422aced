// `rift why-leader`: the changes of role that the replicas of a cp partition remember.
#include <algorithm>

#include "admin/members.h"
#include "cli/command/command.h"
#include "cli/common/fresh_view.h"
#include "cli/common/target.h"
#include "cli/diagnose/report_parts.h"
#include "cli/local/supervise.h"

namespace rift::cli {
namespace {

struct WhyOptions {
  Target target;
  std::string group;
};

struct Remembered {
  NodeId node;
  RoleEvent event;
};

std::vector<Remembered> memories_of(const admin::Group& group) {
  std::vector<Remembered> all;
  for (const auto& [node, replica] : group.replicas) {
    for (const RoleEvent& event : replica.history) all.push_back({node, event});
  }
  std::stable_sort(all.begin(), all.end(), [](const auto& a, const auto& b) { return a.event.at < b.event.at; });
  return all;
}

void add_elections_text(Output& output, const admin::Group& group) {
  output.line("{}: {}", group.name, group.leader == NodeId() ? "no leader" : "led by " + to_string(group.leader));
  for (const Remembered& memory : memories_of(group)) {
    const RoleEvent& event = memory.event;
    output.line("  {}  {:<4} term {:<5} {:<13} leader {:<5} {}", moment_text(event.at), to_string(memory.node),
                event.term.value(), to_string(event.role), event.leader == NodeId() ? "none" : to_string(event.leader),
                event.reason);
  }
}

Json elections_json(const admin::Group& group) {
  Json events = Json::array();
  for (const Remembered& memory : memories_of(group))
    events.push(Json::object().set("node", memory.node.value()).set_all(json_role_event(memory.event)));
  return {{"name", group.name},
          {"partition", group.partition.value()},
          {"leader", group.leader.value()},
          {"events", events}};
}

Output run_why_leader(const WhyOptions& options, const Console&) {
  const auto endpoints = endpoints_of(options.target);
  if (!endpoints) return refusal(endpoints.error(), unreachable_hint(options.target, endpoints.error()));
  const auto survey = admin::Members(await_fresh_view(*endpoints)).survey();
  if (!survey) return refusal(survey.error(), "rift status" + options.target.flag());
  Output output;
  std::vector<Json> groups;
  for (const admin::Group& group : survey->groups) {
    if (group.keyspace != options.group && group.name != options.group) continue;
    if (group.mode == Mode::ap) return refusal({Code::invalid, "an ap keyspace has no leaders"});
    add_elections_text(output, group);
    groups.push_back(elections_json(group));
  }
  if (groups.empty())
    return refusal({Code::unknown_keyspace, "there is no keyspace or partition '" + options.group + "'"},
                   "rift keyspace ls" + options.target.flag());
  output.json({{"schema", "rift.why_leader/1"}, {"groups", groups}});
  return output;
}

}  // namespace

Command why_leader_command() {
  Command command({.name = "why-leader",
                   .group = HelpGroup::diagnose,
                   .position = 40,
                   .summary = "Show the recent leader elections of a cp keyspace or partition",
                   .example = "rift why-leader bank"});
  auto& options = command.runs(run_why_leader);
  command.add("group", options.group, "Keyspace or partition, such as bank or bank/0")
      .required()
      .offers(Offer::keyspaces);
  add_survey_target(command, options.target);
  command.add_format();
  return command;
}

}  // namespace rift::cli
