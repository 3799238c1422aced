#include "cli/diagnose/why_leader.h"

#include <algorithm>

#include <fmt/core.h>
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "admin/members.h"
#include "cli/common/fresh_view.h"
#include "cli/common/json_parts.h"
#include "cli/common/target.h"
#include "cli/diagnose/report_parts.h"
#include "cli/local/supervise.h"

namespace rift::cli {
namespace {

using json = nlohmann::ordered_json;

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

void print_why(const admin::Group& group) {
  write_out("{}: {}\n", group.name, group.leader == NodeId() ? "no leader" : "led by " + to_string(group.leader));
  for (const Remembered& memory : memories_of(group)) {
    const RoleEvent& event = memory.event;
    write_out("  {}  {:<4} term {:<5} {:<13} leader {:<5} {}\n", moment_text(event.at), to_string(memory.node),
              event.term.value(), to_string(event.role), event.leader == NodeId() ? "none" : to_string(event.leader),
              event.reason);
  }
}

json why_json(const admin::Group& group) {
  json value = {{"name", group.name},
                {"partition", group.partition.value()},
                {"leader", group.leader.value()},
                {"events", json::array()}};
  for (const Remembered& memory : memories_of(group)) {
    json event = {{"node", memory.node.value()}};
    event.update(json_role_event(memory.event));
    value["events"].push_back(event);
  }
  return value;
}

Exit why_leader(const Context& context, const WhyOptions& options) {
  const auto endpoints = endpoints_of(options.target);
  if (!endpoints)
    return show_error(context.format, endpoints.error(), unreachable_hint(options.target, endpoints.error()));
  const auto survey = admin::Members(await_fresh_view(*endpoints)).survey();
  if (!survey) return show_error(context.format, survey.error(), "rift status" + options.target.flag());
  json groups = json::array();
  bool found = false;
  for (const admin::Group& group : survey->groups) {
    if (group.keyspace != options.group && group.name != options.group) continue;
    if (group.mode == Mode::ap) return show_error(context.format, {Code::invalid, "an ap keyspace has no leaders"});
    found = true;
    if (context.format == Format::json) {
      groups.push_back(why_json(group));
    } else {
      print_why(group);
    }
  }
  if (!found)
    return show_error(context.format,
                      {Code::unknown_keyspace, "there is no keyspace or partition '" + options.group + "'"},
                      "rift keyspace ls" + options.target.flag());
  if (context.format == Format::json) {
    const json value = {{"schema", "rift.why_leader/1"}, {"groups", groups}};
    write_json(value);
  }
  return Exit::done;
}

}  // namespace

void add_why_leader(CLI::App& app, Context& context) {
  auto options = std::make_shared<WhyOptions>();
  CLI::App* verb = app.add_subcommand("why-leader", "Show the recent leader elections of a cp keyspace or partition");
  verb->footer("Example:  rift why-leader bank");
  verb->add_option("group", options->group, "Keyspace or partition, such as bank or bank/0")->required();
  add_survey_target(*verb, options->target);
  add_format(*verb, context);
  verb->callback([&context, options] { context.exit = why_leader(context, *options); });
}

}  // namespace rift::cli
