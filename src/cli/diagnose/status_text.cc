#include "cli/diagnose/status_text.h"

#include <algorithm>
#include <map>

#include <fmt/core.h>

#include "access/certificates.h"
#include "admin/moves.h"
#include "admin/upkeep.h"
#include "base/node_list.h"
#include "base/text.h"
#include "base/wall.h"
#include "cli/admin/node_column.h"
#include "cli/diagnose/report_parts.h"
#include "health/replica_state.h"
#include "health/tolerance.h"
#include "kv/full_disk.h"
#include "kv/map_age.h"
#include "table/table.h"
#include "topology/region_copies.h"

namespace rift::cli {
namespace {

// The lines below a node's own, for what is out of the ordinary.
std::string remarks_on(const NodeStatus& status) {
  std::string text;
  if (!status.ready) text += fmt::format("     why   {}\n", status.not_ready_because);
  if (status.process.exposure == Exposure::insecure)
    text += "     INSECURE: anyone who can connect to this node can read and delete all data\n";
  if (const std::string warning = access::expiry_warning(status.process.certificate_end, status.process.now);
      !warning.empty())
    text += fmt::format("     tls   the {}certificate {}: {}\n", status.process.ca_expires_first ? "CA " : "", warning,
                        status.process.ca_expires_first ? access::change_authority_hint
                                                        : "rift certs node " + to_string(status.identity.node));
  if (status.map_age && *status.map_age >= map_age_fresh) {
    text += fmt::format("     map   {}: this node's list of keyspaces and members may be stale\n",
                        describe_map_age(*status.map_age));
  }
  if (status.clock_skew) {
    text += fmt::format("     clock {}: this node refuses ap writes until its clock is corrected\n",
                        topology::to_string(*status.clock_skew));
  }
  if (status.ready && health::disk_hangs(status))
    text += fmt::format("     disk  hangs: {}\n", health::describe_sync(*status.sync));
  if (status.disk && status.disk->is_full()) {
    text += fmt::format("     disk  {}; this node refuses puts: {}\n",
                        describe_full_disk(status.identity.node, *status.disk), full_disk_hint);
  }
  return text;
}

// What follows the name and the address of a node.
std::string state_text(const Result<StatusReply>& reply) {
  if (!reply)
    return fmt::format("{}   {}\n", reply.error().code == Code::denied ? "DENIED" : "UNREACHABLE",
                       reply.error().detail);
  const NodeStatus& status = reply->status;
  const std::vector<NodeId>& reached = status.reachable;
  return fmt::format(
      "{:<10} cluster map version {}   reaches {}\n{}", status.ready ? "ready" : "NOT READY", status.epoch.value(),
      short_names(reached).size() < reached.size() ? names_of(reached) : names_of(reached, " "), remarks_on(status));
}

// Nodes that `rift status` describes with the same words.
struct AlikeNodes {
  const NodeRow* first = nullptr;
  std::string state;
  std::vector<NodeId> nodes{};
};

// The errors of unreachable members may name their addresses, so only their codes must be equal.
// The exact age of an old cluster map does not matter either.
bool belongs_to(const AlikeNodes& alike, const NodeRow& row, const std::string& state) {
  if (row.node == NodeId() || alike.first->node == NodeId()) return false;
  if (!row.reply && !alike.first->reply) return row.reply.error().code == alike.first->reply.error().code;
  const auto has_old_map = [](const Result<StatusReply>& reply) {
    return reply && reply->status.map_age && *reply->status.map_age >= map_age_fresh;
  };
  if (!has_old_map(row.reply) || !has_old_map(alike.first->reply)) return state == alike.state;
  StatusReply same_age = *row.reply;
  same_age.status.map_age = alike.first->reply->status.map_age;
  return state_text(same_age) == alike.state;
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

// One line, and one more for each thing that is out of the ordinary.
std::string upkeep_text(const admin::Survey& survey, const std::string& keyspace) {
  std::string text;
  const admin::Upkeep upkeep = admin::upkeep_of(survey, keyspace);
  const std::string tombstones = upkeep.tombstones == 0 ? "" : "; " + counted(upkeep.tombstones, "tombstone");
  text += fmt::format("  {}{}{}\n", describe_comparisons(upkeep, wall_now()), tombstones,
                      upkeep.holdups.empty() ? "" : ", purge blocked: see rift tombstones");
  if (const auto moves = admin::moves_in(survey, keyspace); !moves.empty())
    text += fmt::format("  {}\n", describe(moves));
  if (upkeep.staleness.sampled + upkeep.staleness.unchecked > 0)
    text += fmt::format("  {}\n", describe(upkeep.staleness));
  if (upkeep.damaged_records > 0)
    text += fmt::format("  {} found, see rift doctor and check the disks\n",
                        counted(upkeep.damaged_records, "corrupt record"));
  return text;
}

std::string roles_text(const admin::Survey& survey, const ColumnWidths& widths) {
  const NodeColumn column(survey.catalog);
  table::Table roles{.columns = {{column.cell("", "region")}}};
  for (const auto& [name, width] : widths) roles.columns.push_back({name, width});
  for (const auto& [node, member] : survey.catalog.members) {
    if (survey.status(node) == nullptr) {
      roles.add_line(column.cell(member) + " unreachable");
      continue;
    }
    table::Cells cells = {column.cell(member)};
    for (const auto& [name, width] : widths) cells.emplace_back(cell_of(survey, name, node));
    roles.add(std::move(cells));
  }
  return "\n" + table::terminal(roles);
}

// Such as "1 to 3", of the nodes that have any.
std::string range_text(const std::map<NodeId, std::size_t>& counts) {
  const auto [least, most] = std::ranges::minmax_element(counts, {}, &std::pair<const NodeId, std::size_t>::second);
  return least->second == most->second ? std::to_string(most->second)
                                       : fmt::format("{} to {}", least->second, most->second);
}

// Such as "bank   cp   16 partitions on 40 nodes, 1 to 2 each; leaders on 16 nodes, 1 each".
std::string spread_text(const admin::Survey& survey, const topology::Keyspace& keyspace) {
  std::map<NodeId, std::size_t> owned;
  std::map<NodeId, std::size_t> led;
  for (const admin::Group& group : survey.groups) {
    if (group.keyspace != keyspace.name) continue;
    for (const NodeId owner : group.owners) ++owned[owner];
    if (group.mode == Mode::cp && group.leader != NodeId()) ++led[group.leader];
  }
  std::string text = fmt::format("{:<16} {}   {}", keyspace.name, to_string(keyspace.mode),
                                 counted(keyspace.partitions.size(), "partition"));
  if (keyspace.partitions.size() == 1 && !owned.empty()) {
    text += " on " + names_of(keyspace.partitions.front().owners);
    return text + (led.empty() ? "" : "; leader " + to_string(led.begin()->first)) + "\n";
  }
  if (!owned.empty()) text += fmt::format(" on {}, {} each", counted(owned.size(), "node"), range_text(owned));
  if (!led.empty()) text += fmt::format("; leaders on {}, {} each", counted(led.size(), "node"), range_text(led));
  return text + "\n";
}

}  // namespace

std::string nodes_text(const std::vector<NodeRow>& rows, Detail detail) {
  std::vector<AlikeNodes> groups;
  for (const NodeRow& row : rows) {
    const std::string state = state_text(row.reply);
    auto alike = std::ranges::find_if(groups, [&](const AlikeNodes& it) { return belongs_to(it, row, state); });
    if (detail == Detail::each_node || alike == groups.end())
      alike = groups.insert(groups.end(), {.first = &row, .state = state});
    alike->nodes.push_back(row.node);
  }
  std::string text;
  for (AlikeNodes& alike : groups) {
    const NodeRow& first = *alike.first;
    const std::string name = first.node == NodeId() ? "?" : to_string(first.node);
    if (alike.nodes.size() == 1) {
      text += fmt::format("{:<4} {:<18} {}", name, first.endpoint, alike.state);
      continue;
    }
    std::ranges::sort(alike.nodes);
    const std::string example = first.reply ? "" : fmt::format("for example, {}: ", name);
    text += fmt::format("{}: {}\n     {}{}", counted(alike.nodes.size(), "node"), names_of(alike.nodes), example,
                        alike.state);
  }
  return text;
}

std::string keyspaces_text(const admin::Survey& survey, Detail detail) {
  std::string text;
  if (detail == Detail::summary) {
    text += "\n";
    for (const auto& [name, keyspace] : survey.catalog.keyspaces) text += spread_text(survey, keyspace);
  } else {
    for (const ColumnWidths& widths : role_tables(survey)) text += roles_text(survey, widths);
  }
  text += "\n";
  for (const auto& [node, position] : survey.catch_ups)
    text += fmt::format("{} {}\n", to_string(node), describe_state(survey, survey.groups[position], node));
  for (const auto& [name, keyspace] : survey.catalog.keyspaces) {
    text += fmt::format("{}\n", health::what_can_fail(survey, keyspace));
    if (keyspace.mode == Mode::ap) text += upkeep_text(survey, name);
    if (!keyspace.region_copies.empty())
      text += fmt::format("  replicas per region: {}\n", topology::to_string(keyspace.region_copies));
    if (!keyspace.leader_region.empty()) text += fmt::format("  prefers leaders in {}\n", keyspace.leader_region);
  }
  if (detail == Detail::summary) text += "\nrift status --all shows each node\n";
  return text;
}

std::string partitions_text(const admin::Survey& survey, const std::string& keyspace) {
  std::string text;
  for (const admin::Pairing& pairing : admin::upkeep_of(survey, keyspace).pairings) {
    const std::string last = pairing.last
                                 ? fmt::format("{}, {} differed", admin::time_ago(pairing.last->at, wall_now()),
                                               counted(pairing.last->keys_differed, "key"))
                                 : "none since the node started";
    text += fmt::format("{:<16} last anti-entropy of {} with {}: {}\n", pairing.partition, to_string(pairing.node),
                        to_string(pairing.peer), last);
  }
  for (const admin::Move& move : admin::moves_in(survey, keyspace))
    text += fmt::format("{:<16} is moving {}, {} % copied\n", move.partition, route_of(move),
                        move.filled_percent.value_or(0));
  return text;
}

}  // namespace rift::cli
