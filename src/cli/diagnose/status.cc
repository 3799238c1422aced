// `rift status`: what every node reports, which nodes hold and lead what, and which failures the
// cluster can still survive.
#include <algorithm>

#include <fmt/core.h>
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "admin/labels.h"
#include "admin/members.h"
#include "admin/moves.h"
#include "base/node_list.h"
#include "cli/commands.h"
#include "cli/common/fresh_view.h"
#include "cli/common/json_parts.h"
#include "cli/common/target.h"
#include "cli/diagnose/report_parts.h"
#include "cli/diagnose/status_text.h"
#include "cli/diagnose/upkeep_parts.h"
#include "cli/diagnose/why_leader.h"
#include "cli/local/supervise.h"
#include "client/admin.h"
#include "health/tolerance.h"
#include "server/metrics.h"

namespace rift::cli {
namespace {

using json = nlohmann::ordered_json;

constexpr auto node_limit = std::chrono::seconds(2);

json to_json(const std::map<std::string, std::uint64_t>& counters) {
  json value = json::object();
  for (const auto& [name, count] : counters) value[name] = json_number(count);
  return value;
}

json to_json(const Comparison& comparison) {
  return {{"peer", comparison.peer.value()},
          {"wall_ms", json_moment(comparison.at)},
          {"keys_differed", json_number(comparison.keys_differed)},
          {"bytes", json_number(comparison.bytes)}};
}

json to_json(const ReplicaStatus& replica) {
  json value = {{"partition", replica.partition.value()},
                {"name", replica.name},
                {"mode", std::string(to_string(replica.mode))},
                {"role", to_string(replica.role)},
                {"leader", replica.leader.value()},
                {"term", json_number(replica.term.value())},
                {"commit", json_number(replica.commit.value())},
                {"applied", json_number(replica.applied.value())},
                {"last", json_number(replica.last.value())},
                {"pending", json_number(replica.pending)},
                {"hints", json_number(replica.hints)},
                {"last_change", replica.last_change},
                {"voters", json_nodes(replica.voters)},
                {"learners", json_nodes(replica.learners)},
                {"settled", replica.settled},
                {"history", json::array()},
                {"counters", to_json(replica.counters.by_name())},
                {"comparisons", json::array()},
                {"holdups", json::array()}};
  for (const Comparison& comparison : replica.comparisons) value["comparisons"].push_back(to_json(comparison));
  for (const Holdup& holdup : replica.holdups)
    value["holdups"].push_back({{"node", holdup.node.value()}, {"why", server::name_of(holdup.why)}});
  for (const RoleEvent& event : replica.history) value["history"].push_back(json_role_event(event));
  return value;
}

json to_json(const std::optional<topology::ClockSkew>& skew) {
  if (!skew) return nullptr;
  return {{"ahead_ms", std::to_string(skew->ahead.count())}, {"of", json_nodes(skew->of)}};
}

json to_json(const std::optional<env::Space>& disk) {
  if (!disk) return nullptr;
  return {{"free_bytes", json_number(disk->free_bytes)},
          {"reserve_bytes", json_number(disk->reserve_bytes)},
          {"full", disk->is_full()}};
}

json to_json(const std::string& endpoint, const Result<StatusReply>& reply) {
  if (!reply) {
    return {{"endpoint", endpoint},
            {"reachable", false},
            {"code", std::string(to_string(reply.error().code))},
            {"why", reply.error().detail}};
  }
  const NodeStatus& status = reply->status;
  json value = {{"endpoint", endpoint},
                {"reachable", true},
                {"node", status.identity.node.value()},
                {"cluster", to_string(status.identity.cluster)},
                {"disk", to_string(status.identity.disk)},
                {"incarnation", json_number(status.identity.incarnation)},
                {"ready", status.ready},
                {"not_ready_because", status.not_ready_because},
                {"map_epoch", json_number(status.epoch.value())},
                {"map_age_ms", status.map_age ? json(to_milliseconds(*status.map_age)) : json()},
                {"reaches", json_nodes(status.reachable)},
                {"clock_skew", to_json(status.clock_skew)},
                {"space", to_json(status.disk)},
                {"release", status.process.release},
                {"insecure", status.process.exposure == Exposure::insecure},
                {"closed", status.process.exposure == Exposure::closed},
                {"certificate_end_ms", json_moment(status.process.certificate_end)},
                {"replicas", json::array()},
                {"counters", to_json(status.counters.by_name())}};
  for (const ReplicaStatus& replica : status.replicas) value["replicas"].push_back(to_json(replica));
  return value;
}

// Appends the members that no endpoint has led to, and names the endpoints that did not respond.
void add_other_members(const admin::Survey& survey, std::vector<NodeRow>& rows) {
  for (const auto& [node, member] : survey.catalog.members) {
    const NodeRow row{.node = node, .endpoint = member.client_address, .reply = survey.nodes.at(node)};
    const auto listed = std::ranges::find_if(
        rows, [&](const NodeRow& it) { return it.reply ? it.node == row.node : it.endpoint == row.endpoint; });
    if (listed == rows.end()) {
      rows.push_back(row);
    } else {
      listed->node = node;
      if (listed->reply && row.reply) listed->reply = row.reply;  // the survey is newer
    }
  }
  for (NodeRow& row : rows) {
    if (!row.reply && row.node == NodeId()) row.reply.error().detail += " (no member advertises this address)";
  }
}

json upkeep_json(const admin::Survey& survey, const std::string& keyspace) {
  const admin::Upkeep upkeep = admin::upkeep_of(survey, keyspace);
  json value = {{"moves", json::array()},
                {"tombstones", json_number(upkeep.tombstones)},
                {"damaged_records", json_number(upkeep.damaged_records)},
                {"staleness", json_staleness(upkeep.staleness)}};
  for (const admin::Move& move : admin::moves_in(survey, keyspace)) {
    value["moves"].push_back({{"partition", move.partition},
                              {"from", json_nodes(move.from)},
                              {"to", json_nodes(move.to)},
                              {"filled_percent", move.filled_percent.value_or(0)}});
  }
  return value;
}

json to_json(const admin::Survey& survey) {
  json keyspaces = json::array();
  for (const auto& [name, keyspace] : survey.catalog.keyspaces) {
    json leaders = json::array();
    for (const admin::Group& group : survey.groups) {
      if (group.keyspace == name && group.mode == Mode::cp) leaders.push_back(group.leader.value());
    }
    keyspaces.push_back({{"name", name},
                         {"mode", std::string(to_string(keyspace.mode))},
                         {"copies", keyspace.copies},
                         {"leaders", leaders},
                         {"tolerated_failures", std::max<std::ptrdiff_t>(margins_of(survey, keyspace).majority, 0)},
                         {"what_can_fail", health::what_can_fail(survey, keyspace)}});
    if (keyspace.mode == Mode::ap) keyspaces.back().update(upkeep_json(survey, name));
    if (!keyspace.leader_region.empty()) keyspaces.back()["leader_region"] = keyspace.leader_region;
  }
  return keyspaces;
}

struct StatusOptions {
  Target target;
  bool partitions = false;
  bool all = false;
};

Exit status(const Context& context, const StatusOptions& options) {
  const Target& target = options.target;
  const auto endpoints = endpoints_of(target);
  if (!endpoints) return show_error(context.format, endpoints.error(), unreachable_hint(target, endpoints.error()));
  const Time question(std::chrono::steady_clock::now().time_since_epoch());
  // The same endpoints, newest cluster map first: Members takes the map of the first that answers.
  const auto fresh_endpoints = await_fresh_view(*endpoints);
  std::size_t reached = 0;
  bool is_denied = false;
  std::vector<NodeRow> rows;
  for (const std::string& endpoint : *endpoints) {
    const auto reply = AdminClient(endpoint, node_limit).status();
    reached += reply ? 1U : 0U;
    is_denied = is_denied || (!reply && reply.error().code == Code::denied);
    rows.push_back({.node = reply ? reply->status.identity.node : NodeId(), .endpoint = endpoint, .reply = reply});
  }
  // The state of the whole cluster, as all its members report it. With --via, the user asked only
  // for what one node reports.
  const auto survey = target.via.empty() && reached > 0 ? admin::Members(fresh_endpoints).fresh_survey(question)
                                                        : Result<admin::Survey>(rift::fail(Code::not_ready, ""));
  // Scripts rely on one JSON entry for each endpoint.
  if (survey && context.format == Format::text) add_other_members(*survey, rows);
  const Detail detail = options.all || rows.size() <= nodes_shown_max ? Detail::each_node : Detail::summary;
  if (context.format == Format::text) write_out("{}", nodes_text(rows, detail));
  if (context.format == Format::json) {
    json nodes = json::array();
    for (const NodeRow& row : rows) nodes.push_back(to_json(row.endpoint, row.reply));
    json value = {
        {"schema", "rift.status/1"}, {"nodes", nodes}, {"keyspaces", survey ? to_json(*survey) : json::array()}};
    if (survey) {
      for (const auto& [region, members] : admin::labelled_members(survey->catalog))
        value["regions"][region] = json_nodes(members);
    }
    write_json(value);
  } else if (survey) {
    write_out("{}", keyspaces_text(*survey, detail));
    for (const auto& [name, keyspace] : survey->catalog.keyspaces) {
      if (options.partitions && keyspace.mode == Mode::ap) write_out("{}", partitions_text(*survey, name));
    }
  }
  if (reached > 0) return Exit::done;
  return is_denied ? Exit::not_done : Exit::unreachable;
}

}  // namespace

void add_status(CLI::App& app, Context& context) {
  auto options = std::make_shared<StatusOptions>();
  CLI::App* verb = app.add_subcommand("status", "Show nodes, replicas, leaders and fault tolerance");
  verb->footer("Example:  rift status -o json");
  verb->add_flag("--partitions", options->partitions,
                 "Also list the last anti-entropy runs and any move in progress for each ap partition");
  verb->add_flag("--all", options->all, "Give each node its own lines, even if there are more than 16");
  add_target(*verb, options->target);
  options->target.deadline_option->description(deadline_without_effect);
  add_format(*verb, context);
  verb->callback([&context, options] { context.exit = status(context, *options); });
  add_why_leader(app, context);
}

}  // namespace rift::cli
