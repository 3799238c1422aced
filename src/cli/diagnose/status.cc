// `rift status`: what every node reports, which nodes hold and lead what, and which failures the
// cluster can still survive.
#include <algorithm>
#include <set>

#include <fmt/core.h>
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "access/certificates.h"
#include "admin/labels.h"
#include "admin/members.h"
#include "admin/moves.h"
#include "base/text.h"
#include "base/wall.h"
#include "cli/admin/node_column.h"
#include "cli/commands.h"
#include "cli/common/fresh_view.h"
#include "cli/common/json_parts.h"
#include "cli/common/target.h"
#include "cli/diagnose/report_parts.h"
#include "cli/diagnose/upkeep_parts.h"
#include "cli/diagnose/why_leader.h"
#include "cli/local/supervise.h"
#include "client/admin.h"
#include "health/replica_state.h"
#include "health/tolerance.h"
#include "kv/full_disk.h"
#include "kv/map_age.h"
#include "server/metrics.h"
#include "topology/region_copies.h"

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
                {"counters", to_json(replica.counters)},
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
                {"counters", to_json(status.counters)}};
  for (const ReplicaStatus& replica : status.replicas) value["replicas"].push_back(to_json(replica));
  return value;
}

std::string node_names(const std::vector<NodeId>& nodes) {
  std::string text;
  for (const NodeId node : nodes) text += (text.empty() ? "" : " ") + to_string(node);
  return text;
}

struct NodeRow {
  std::string name;  // "?" if unknown
  std::string endpoint;
  Result<StatusReply> reply;
};

// Appends the members that no endpoint has led to, and names the endpoints that did not respond.
void add_other_members(const admin::Survey& survey, std::vector<NodeRow>& rows) {
  for (const auto& [node, member] : survey.catalog.members) {
    const NodeRow row{.name = to_string(node), .endpoint = member.client_address, .reply = survey.nodes.at(node)};
    const auto listed = std::ranges::find_if(
        rows, [&](const NodeRow& it) { return it.reply ? it.name == row.name : it.endpoint == row.endpoint; });
    if (listed == rows.end()) {
      rows.push_back(row);
    } else {
      listed->name = row.name;
      if (listed->reply && row.reply) listed->reply = row.reply;  // the survey is newer
    }
  }
  for (NodeRow& row : rows) {
    if (!row.reply && row.name == "?") row.reply.error().detail += " (no member advertises this address)";
  }
}

void print_node(const NodeRow& row) {
  const auto& [name, endpoint, reply] = row;
  if (!reply) {
    write_out("{:<4} {:<18} {}   {}\n", name, endpoint, reply.error().code == Code::denied ? "DENIED" : "UNREACHABLE",
              reply.error().detail);
    return;
  }
  const NodeStatus& status = reply->status;
  write_out("{:<4} {:<18} {:<10} cluster map version {}   reaches {}\n", name, endpoint,
            status.ready ? "ready" : "NOT READY", status.epoch.value(), node_names(status.reachable));
  if (!status.ready) write_out("     why   {}\n", status.not_ready_because);
  if (status.process.exposure == Exposure::insecure)
    write_out("     INSECURE: anyone who can connect to this node can read and delete all data\n");
  if (const std::string warning = access::expiry_warning(status.process.certificate_end, status.process.now);
      !warning.empty())
    write_out("     tls   the {}certificate {}: {}\n", status.process.ca_expires_first ? "CA " : "", warning,
              status.process.ca_expires_first ? access::change_authority_hint
                                              : "rift certs node " + to_string(status.identity.node));
  if (status.map_age && *status.map_age >= map_age_fresh) {
    write_out("     map   {}: this node's list of keyspaces and members may be stale\n",
              describe_map_age(*status.map_age));
  }
  if (status.clock_skew) {
    write_out("     clock {}: this node refuses ap writes until its clock is corrected\n",
              topology::to_string(*status.clock_skew));
  }
  if (status.ready && health::disk_hangs(status))
    write_out("     disk  hangs: {}\n", health::describe_sync(*status.sync));
  if (status.disk && status.disk->is_full()) {
    write_out("     disk  {}; this node refuses puts: {}\n", describe_full_disk(status.identity.node, *status.disk),
              full_disk_hint);
  }
}

// A role such as "leader"; for several partitions "3 partitions, leads 1, 2 as fallback".
// Empty if the node holds nothing of the keyspace.
std::string cell_of(const admin::Survey& survey, const std::string& keyspace, NodeId node) {
  std::size_t copies = 0;
  std::size_t led = 0;
  std::size_t stands_in = 0;
  std::size_t joining = 0;
  std::string role;
  for (const admin::Group& group : survey.groups) {
    const auto replica = group.replicas.find(node);
    if (group.keyspace != keyspace || replica == group.replicas.end()) continue;
    ++(replica->second.role == ReplicaRole::fallback  ? stands_in
       : replica->second.role == ReplicaRole::joining ? joining
                                                      : copies);
    led += group.leader == node ? 1U : 0U;
    role = role_text(replica->second.role);
    if (group.leader == node) role = "leader";
  }
  if (copies + stands_in + joining < 2) return role;
  std::string text = copies == 0 ? "" : counted(copies, "partition");
  if (led > 0) text += fmt::format(", leads {}", led);
  if (joining > 0) text += fmt::format("{}{} joining", text.empty() ? "" : ", ", joining);
  if (stands_in > 0) text += fmt::format("{}{} as fallback", text.empty() ? "" : ", ", stands_in);
  return text;
}

// One line, and one more for each thing that is out of the ordinary.
void print_upkeep(const admin::Survey& survey, const std::string& keyspace) {
  const admin::Upkeep upkeep = admin::upkeep_of(survey, keyspace);
  const std::string tombstones = upkeep.tombstones == 0 ? "" : "; " + counted(upkeep.tombstones, "tombstone");
  write_out("  {}{}{}\n", describe_comparisons(upkeep, wall_now()), tombstones,
            upkeep.holdups.empty() ? "" : ", purge blocked: see rift tombstones");
  if (const auto moves = admin::moves_in(survey, keyspace); !moves.empty()) write_out("  {}\n", describe(moves));
  if (upkeep.staleness.sampled + upkeep.staleness.unchecked > 0) write_out("  {}\n", describe(upkeep.staleness));
  if (upkeep.damaged_records > 0)
    write_out("  {} found, see rift doctor and check the disks\n", counted(upkeep.damaged_records, "corrupt record"));
}

void print_partitions(const admin::Survey& survey, const std::string& keyspace) {
  for (const admin::Pairing& pairing : admin::upkeep_of(survey, keyspace).pairings) {
    const std::string last = pairing.last
                                 ? fmt::format("{}, {} differed", admin::time_ago(pairing.last->at, wall_now()),
                                               counted(pairing.last->keys_differed, "key"))
                                 : "none since the node started";
    write_out("{:<16} last anti-entropy of {} with {}: {}\n", pairing.partition, to_string(pairing.node),
              to_string(pairing.peer), last);
  }
  for (const admin::Move& move : admin::moves_in(survey, keyspace))
    write_out("{:<16} is moving {}, {} % copied\n", move.partition, route_of(move), move.filled_percent.value_or(0));
}

using ColumnWidths = std::map<std::string, std::size_t>;  // by keyspace

// Divides the keyspaces among tables that fit a terminal.
std::vector<ColumnWidths> role_tables(const admin::Survey& survey) {
  const std::size_t cells_width_max = 100 - NodeColumn(survey.catalog).cell("", "").size();
  std::vector<ColumnWidths> tables;
  std::size_t used = cells_width_max;
  for (const auto& [name, keyspace] : survey.catalog.keyspaces) {
    std::size_t width = std::max<std::size_t>(name.size(), 14);
    for (const auto& [node, member] : survey.catalog.members)
      width = std::max(width, cell_of(survey, name, node).size());
    if (used + 1 + width > cells_width_max) {
      tables.emplace_back();
      used = 0;
    }
    tables.back()[name] = width;
    used += 1 + width;
  }
  return tables;
}

void print_roles(const admin::Survey& survey, const ColumnWidths& widths) {
  const NodeColumn column(survey.catalog);
  write_out("\n{}", column.cell("", "region"));
  for (const auto& [name, width] : widths) write_out(" {:<{}}", name, width);
  for (const auto& [node, member] : survey.catalog.members) {
    write_out("\n{}", column.cell(member));
    if (survey.status(node) == nullptr) {
      write_out(" unreachable");
      continue;
    }
    for (const auto& [name, width] : widths) write_out(" {:<{}}", cell_of(survey, name, node), width);
  }
  write_out("\n");
}

void print_table(const admin::Survey& survey) {
  for (const ColumnWidths& widths : role_tables(survey)) print_roles(survey, widths);
  write_out("\n");
  for (const auto& [node, position] : survey.catch_ups)
    write_out("{} {}\n", to_string(node), describe_state(survey, survey.groups[position], node));
  for (const auto& [name, keyspace] : survey.catalog.keyspaces) {
    write_out("{}\n", health::what_can_fail(survey, keyspace));
    if (keyspace.mode == Mode::ap) print_upkeep(survey, name);
    if (!keyspace.region_copies.empty())
      write_out("  replicas per region: {}\n", topology::to_string(keyspace.region_copies));
    if (!keyspace.leader_region.empty()) write_out("  prefers leaders in {}\n", keyspace.leader_region);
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
    rows.push_back(
        {.name = reply ? to_string(reply->status.identity.node) : "?", .endpoint = endpoint, .reply = reply});
  }
  // The state of the whole cluster, as all its members report it. With --via, the user asked only
  // for what one node reports.
  const auto survey = target.via.empty() && reached > 0 ? admin::Members(fresh_endpoints).fresh_survey(question)
                                                        : Result<admin::Survey>(rift::fail(Code::not_ready, ""));
  // Scripts rely on one JSON entry for each endpoint.
  if (survey && context.format == Format::text) add_other_members(*survey, rows);
  if (context.format == Format::text) std::ranges::for_each(rows, print_node);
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
    print_table(*survey);
    for (const auto& [name, keyspace] : survey->catalog.keyspaces) {
      if (options.partitions && keyspace.mode == Mode::ap) print_partitions(*survey, name);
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
  add_target(*verb, options->target);
  options->target.deadline_option->description(deadline_without_effect);
  add_format(*verb, context);
  verb->callback([&context, options] { context.exit = status(context, *options); });
  add_why_leader(app, context);
}

}  // namespace rift::cli
