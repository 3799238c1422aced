// `rift status`: what every node reports, which nodes hold and lead what, and which failures the
// cluster can still survive.
#include <algorithm>

#include "admin/labels.h"
#include "admin/members.h"
#include "admin/moves.h"
#include "base/node_list.h"
#include "cli/command/command.h"
#include "cli/common/fresh_view.h"
#include "cli/common/json_parts.h"
#include "cli/common/target.h"
#include "cli/diagnose/report_parts.h"
#include "cli/diagnose/status_text.h"
#include "cli/diagnose/upkeep_parts.h"
#include "cli/local/supervise.h"
#include "client/admin.h"
#include "health/tolerance.h"
#include "server/metrics.h"

namespace rift::cli {
namespace {

constexpr auto node_limit = std::chrono::seconds(2);

Json to_json(const std::map<std::string, std::uint64_t>& counters) {
  Json value = Json::object();
  for (const auto& [name, count] : counters) value.set(name, json_number(count));
  return value;
}

Json anti_entropy_json(const Comparison& comparison) {
  return {{"peer", comparison.peer.value()},
          {"wall_ms", json_moment(comparison.at)},
          {"keys_differed", json_number(comparison.keys_differed)},
          {"bytes", json_number(comparison.bytes)}};
}

Json holdup_json(const Holdup& holdup) { return {{"node", holdup.node.value()}, {"why", server::name_of(holdup.why)}}; }

Json replica_status_json(const ReplicaStatus& replica) {
  return {{"partition", replica.partition.value()},
          {"name", replica.name},
          {"mode", to_string(replica.mode)},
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
          {"history", Json::array_of(replica.history, json_role_event)},
          {"counters", to_json(replica.counters.by_name())},
          {"comparisons", Json::array_of(replica.comparisons, anti_entropy_json)},
          {"holdups", Json::array_of(replica.holdups, holdup_json)}};
}

Json to_json(const std::optional<topology::ClockSkew>& skew) {
  if (!skew) return nullptr;
  return {{"ahead_ms", std::to_string(skew->ahead.count())}, {"of", json_nodes(skew->of)}};
}

Json to_json(const std::optional<env::Space>& disk) {
  if (!disk) return nullptr;
  return {{"free_bytes", json_number(disk->free_bytes)},
          {"reserve_bytes", json_number(disk->reserve_bytes)},
          {"full", disk->is_full()}};
}

Json node_row_json(const NodeRow& row) {
  const auto& [node, endpoint, reply] = row;
  if (!reply) {
    return {{"endpoint", endpoint},
            {"reachable", false},
            {"code", to_string(reply.error().code)},
            {"why", reply.error().detail}};
  }
  const NodeStatus& status = reply->status;
  return {{"endpoint", endpoint},
          {"reachable", true},
          {"node", status.identity.node.value()},
          {"cluster", to_string(status.identity.cluster)},
          {"disk", to_string(status.identity.disk)},
          {"incarnation", json_number(status.identity.incarnation)},
          {"ready", status.ready},
          {"not_ready_because", status.not_ready_because},
          {"map_epoch", json_number(status.epoch.value())},
          {"map_age_ms", status.map_age ? Json(to_milliseconds(*status.map_age)) : Json()},
          {"reaches", json_nodes(status.reachable)},
          {"clock_skew", to_json(status.clock_skew)},
          {"space", to_json(status.disk)},
          {"release", status.process.release},
          {"insecure", status.process.exposure == Exposure::insecure},
          {"closed", status.process.exposure == Exposure::closed},
          {"certificate_end_ms", json_moment(status.process.certificate_end)},
          {"replicas", Json::array_of(status.replicas, replica_status_json)},
          {"counters", to_json(status.counters.by_name())}};
}

Json upkeep_json(const admin::Survey& survey, const std::string& keyspace) {
  Json moves = Json::array();
  for (const admin::Move& move : admin::moves_in(survey, keyspace)) {
    moves.push({{"partition", move.partition},
                {"from", json_nodes(move.from)},
                {"to", json_nodes(move.to)},
                {"filled_percent", move.filled_percent.value_or(0)}});
  }
  const admin::Upkeep upkeep = admin::upkeep_of(survey, keyspace);
  return {{"moves", moves},
          {"tombstones", json_number(upkeep.tombstones)},
          {"damaged_records", json_number(upkeep.damaged_records)},
          {"staleness", json_staleness(upkeep.staleness)}};
}

Json keyspace_status_json(const admin::Survey& survey, const topology::Keyspace& keyspace) {
  Json leaders = Json::array();
  for (const admin::Group& group : survey.groups) {
    if (group.keyspace == keyspace.name && group.mode == Mode::cp) leaders.push(group.leader.value());
  }
  Json value = {{"name", keyspace.name},
                {"mode", to_string(keyspace.mode)},
                {"copies", keyspace.copies},
                {"leaders", leaders},
                {"tolerated_failures", std::max<std::ptrdiff_t>(margins_of(survey, keyspace).majority, 0)},
                {"what_can_fail", health::what_can_fail(survey, keyspace)}};
  if (keyspace.mode == Mode::ap) value.set_all(upkeep_json(survey, keyspace.name));
  if (!keyspace.leader_region.empty()) value.set("leader_region", keyspace.leader_region);
  return value;
}

// Scripts rely on one entry for each endpoint, so this adds no other members.
Json cluster_status_json(const std::vector<NodeRow>& rows, const Result<admin::Survey>& survey) {
  Json keyspaces = Json::array();
  Json regions;
  if (survey) {
    for (const auto& [name, keyspace] : survey->catalog.keyspaces)
      keyspaces.push(keyspace_status_json(*survey, keyspace));
    for (const auto& [region, members] : admin::labelled_members(survey->catalog))
      regions.set(region, json_nodes(members));
  }
  Json document = {
      {"schema", "rift.status/1"}, {"nodes", Json::array_of(rows, node_row_json)}, {"keyspaces", keyspaces}};
  if (!regions.is_null()) document.set("regions", regions);
  return document;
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

struct StatusOptions {
  Target target;
  bool partitions = false;
  bool all = false;
};

std::string cluster_status_text(const StatusOptions& options, std::vector<NodeRow> rows,
                                const Result<admin::Survey>& survey) {
  if (survey) add_other_members(*survey, rows);
  const Detail detail = options.all || rows.size() <= nodes_shown_max ? Detail::each_node : Detail::summary;
  std::string text = nodes_text(rows, detail);
  if (!survey) return text;
  text += keyspaces_text(*survey, detail);
  for (const auto& [name, keyspace] : survey->catalog.keyspaces) {
    if (options.partitions && keyspace.mode == Mode::ap) text += partitions_text(*survey, name);
  }
  return text;
}

Output run_status(const StatusOptions& options, const Console& console) {
  const Target& target = options.target;
  const auto endpoints = endpoints_of(target);
  if (!endpoints) return refusal(endpoints.error(), unreachable_hint(target, endpoints.error()));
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
  Output output;
  if (reached == 0) output.exit = is_denied ? Exit::not_done : Exit::unreachable;
  // The document is large: it has every counter of every replica.
  if (console.is_json()) return output.json(cluster_status_json(rows, survey));
  return output.text(cluster_status_text(options, std::move(rows), survey));
}

}  // namespace

Command status_command() {
  Command command({.name = "status",
                   .group = HelpGroup::diagnose,
                   .position = 10,
                   .summary = "Show nodes, replicas, leaders and fault tolerance",
                   .example = "rift status -o json"});
  auto& options = command.runs(run_status);
  command.add("--partitions", options.partitions,
              "Also list the last anti-entropy runs and any move in progress for each ap partition");
  command.add("--all", options.all, "Give each node its own lines, even if there are more than 16");
  add_target(command, options.target);
  command.flag("--deadline").help = deadline_without_effect;
  command.add_format();
  return command;
}

}  // namespace rift::cli
