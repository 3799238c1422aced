// `rift members list|add|label|remove|promote|transfer|replace`. The other verbs are in recover.cc,
// safe_to_stop.cc and torn.cc.
#include "cli/admin/members.h"

#include <algorithm>

#include <fmt/core.h>

#include "admin/labels.h"
#include "base/node_list.h"
#include "base/node_name.h"
#include "base/units.h"
#include "cli/admin/node_column.h"
#include "cli/admin/rebalance.h"
#include "cli/common/json_parts.h"
#include "cli/common/target.h"
#include "cli/common/ticker.h"
#include "cli/local/supervise.h"
#include "table/table.h"
#include "topology/regions.h"

namespace rift::cli {
namespace {

using admin::Members;

struct MemberVerbOptions;
// Returns the map whose members the verb lists at its end.
using MemberVerb = Result<topology::Catalog> (*)(const Members&, const MemberVerbOptions&);

struct MemberVerbOptions : MembersTarget {
  MemberVerb verb = nullptr;
  std::string verb_name;
  std::string node;
  std::string address;
  std::string keyspace;
  std::string instead_of;
  std::vector<std::string> nodes;
  std::string region;
  bool accept_loss = false;
  bool rebalance = false;
};

// The first owners of `_system`, as many as it has copies, are its voters.
std::string role_of(const topology::Catalog& catalog, const topology::Member& member) {
  if (member.state == topology::MemberState::leaving) return "leaving";
  if (member.state == topology::MemberState::lost) return "lost";
  const topology::Keyspace& system = *catalog.find(topology::system_keyspace_name);
  const auto& owners = system.partitions.front().owners;
  const auto rank = std::find(owners.begin(), owners.end(), member.node) - owners.begin();
  return static_cast<std::size_t>(rank) < system.copies ? "voter" : "learner";
}

std::size_t copies_of(const topology::Catalog& catalog, NodeId node) {
  std::size_t copies = 0;
  for (const auto& [name, keyspace] : catalog.keyspaces) {
    for (const auto& partition : keyspace.partitions)
      copies += static_cast<std::size_t>(std::count(partition.owners.begin(), partition.owners.end(), node));
  }
  return copies;
}

Json listed_member_json(const topology::Catalog& catalog, const topology::Member& member) {
  Json value = {{"node", member.node.value()},
                {"role", role_of(catalog, member)},
                {"client_address", member.client_address},
                {"peer_address", member.peer_address},
                {"disk", to_string(member.disk)},
                {"copies", copies_of(catalog, member.node)}};
  if (!member.region.empty()) value.set("region", member.region);
  return value;
}

Output run_member_verb(const MemberVerbOptions& options, const Console&) {
  const auto members = members_of(options);
  const auto map = members ? options.verb(*members, options) : Failed(members.error());
  if (map) return Output(member_list_json(options.verb_name, *map)).text(member_list_text(*map));
  if (!members || options.verb_name == "list")
    return refusal(map.error(), unreachable_hint(options.target, map.error()));
  return refusal(map.error(), "rift members list" + options.target.flag());
}

Result<topology::Catalog> list_members(const Members& members, const MemberVerbOptions& options) {
  if (!options.target.via.empty()) return members.catalog();
  return TRY(members.survey()).catalog;
}

Result<topology::Catalog> add_member(const Members& members, const MemberVerbOptions& options) {
  const topology::Catalog added = TRY(members.add(options.address));
  if (!options.rebalance) return added;
  auto moved = rebalance_all(members);
  if (moved) return moved;
  return rift::fail(Code::timeout,
                    "the node was added, but " + moved.error().detail + "; to continue, run `rift keyspace rebalance`");
}

void tell_next_step(const topology::Catalog& map, const Target& target) {
  if (topology::has_regions(map)) {
    tell(
        "Every member has a region. Next, spread the replicas: rift keyspace rebalance{0}, then rift doctor{0}\n"
        "Reads at regional levels may miss earlier writes until `rift converge KEYSPACE` succeeds.\n",
        target.flag());
  } else if (!admin::labelled_members(map).empty()) {
    tell("Regions are not in effect until every member has one. Still to label: {}\n",
         names_of(admin::unlabelled_members(map)));
  }
}

Result<topology::Catalog> label_nodes(const Members& members, const MemberVerbOptions& options) {
  if (options.region != "none") TRY(topology::check_region_name(options.region));
  std::vector<NodeId> nodes;
  for (const std::string& name : options.nodes) nodes.push_back(TRY(parse_node(name)));
  auto map = admin::label_members(members, nodes, options.region == "none" ? "" : options.region);
  if (map) tell_next_step(*map, options.target);
  return map;
}

Result<topology::Catalog> remove_member(const Members& members, const MemberVerbOptions& options) {
  const NodeId node = TRY(parse_node(options.node));
  bool was_member = true;
  const auto note = [&](const std::string& line) {
    was_member = false;
    tell("{}\n", line);
  };
  auto map = [&] {
    Ticker ticker;
    return members.remove(node, note, [&](const std::string& line) { ticker.show(line); });
  }();
  if (map && was_member) tell("{} was removed from the cluster, and can now be stopped\n", to_string(node));
  return map;
}

Result<topology::Catalog> promote_member(const Members& members, const MemberVerbOptions& options) {
  topology::MemberChange change;
  change.kind = topology::MemberChange::Kind::promote;
  change.node = TRY(parse_node(options.node));
  if (!options.instead_of.empty()) change.instead_of = TRY(parse_node(options.instead_of));
  return members.change(change);
}

Result<topology::Catalog> replace_member(const Members& members, const MemberVerbOptions& options) {
  const NodeId node = TRY(parse_node(options.node));
  const auto on_loss = options.accept_loss ? admin::OnLoss::accept : admin::OnLoss::refuse;
  auto map = members.replace(node, options.address, on_loss);
  if (map)
    tell("{0} was replaced. To wait until it has its data: rift members caught-up {0} --wait{1}\n", to_string(node),
         options.target.flag());
  return map;
}

Result<topology::Catalog> transfer_leadership(const Members& members, const MemberVerbOptions& options) {
  const NodeId to = TRY(parse_node(options.node));
  return members.transfer(options.keyspace, to);
}

MemberVerbOptions& add_member_verb(Command& command, MemberVerb verb) {
  auto& options = command.runs(run_member_verb);
  options.verb = verb;
  options.verb_name = command.verb();
  add_members_target(command, options);
  return options;
}

}  // namespace

void add_members_target(Command& command, MembersTarget& options) {
  add_survey_target(command, options.target);
  command.add_format();
}

Result<Members> members_of(const MembersTarget& options) {
  return Members(TRY(admin_endpoints(options.target)), TRY(parse_duration(options.limit)));
}

Json member_list_json(std::string_view verb, const topology::Catalog& catalog) {
  Json members = Json::array();
  for (const auto& [node, member] : catalog.members) members.push(listed_member_json(catalog, member));
  return {{"schema", fmt::format("rift.members_{}/1", verb)},
          {"cluster", to_string(catalog.cluster)},
          {"map_epoch", json_number(catalog.epoch.value())},
          {"members", members}};
}

std::string member_list_text(const topology::Catalog& catalog) {
  const NodeColumn column(catalog);
  table::Table list{.columns = {{column.cell("node", "region")},
                                {"role", 8},
                                {"client address", 22},
                                {"peer address", 22},
                                {.head = "replicas", .width = 8, .align = table::Align::right, .gap = 2},
                                {"disk ID"}}};
  for (const auto& [node, member] : catalog.members) {
    list.add({column.cell(member), role_of(catalog, member), member.client_address, member.peer_address,
              copies_of(catalog, node), to_string(member.disk)});
  }
  return terminal(list);
}

Command members_command() {
  return Command({.name = "members",
                  .group = HelpGroup::run_a_cluster,
                  .position = 60,
                  .summary = "List, add, label, remove and replace nodes, and transfer leadership",
                  .example = "rift members add 127.0.0.1:7006"});
}

Command members_list_command() {
  Command command(
      {.name = "members list",
       .position = 10,
       .summary = "List members with their role in the _system Raft group, addresses, replica count and disk ID",
       .example = "rift members list"});
  add_member_verb(command, list_members);
  return command;
}

Command members_add_command() {
  Command command({.name = "members add",
                   .position = 40,
                   .summary = "Add a running node to the cluster, or update a member's address",
                   .example = "rift members add 127.0.0.1:7006 --rebalance"});
  auto& options = add_member_verb(command, add_member);
  command.add("address", options.address, "Client address of the node, host:port").required();
  command.add("--rebalance", options.rebalance, "Also rebalance all keyspaces, and wait until the moves finish");
  add_progress_limit(command, options.limit);
  return command;
}

Command members_label_command() {
  Command command({.name = "members label",
                   .position = 50,
                   .summary = "Set the region of members, online",
                   .example = "rift members label n1 n2 --region eu-west"});
  auto& options = add_member_verb(command, label_nodes);
  command.add("nodes", options.nodes, "Nodes, such as n1 n2").comma_separated().required();
  command.add("--region", options.region, "Name of the region, or none to remove the label")
      .required()
      .offers(Offer::regions);
  return command;
}

Command members_remove_command() {
  Command command({.name = "members remove",
                   .position = 60,
                   .summary = "Move a node's replicas to other nodes, then remove it from the cluster",
                   .example = "rift members remove n3"});
  auto& options = add_member_verb(command, remove_member);
  command.add("node", options.node, "Node, such as n3").required().offers(Offer::nodes);
  add_progress_limit(command, options.limit);
  return command;
}

Command members_promote_command() {
  Command command({.name = "members promote",
                   .position = 70,
                   .summary = "Promote a learner to voter in the _system Raft group, which stores the cluster map",
                   .example = "rift members promote n6 --instead-of n2"});
  auto& options = add_member_verb(command, promote_member);
  command.add("node", options.node, "Node, such as n6").required().offers(Offer::nodes);
  command
      .add("--instead-of", options.instead_of,
           "Voter to demote in exchange; the _system Raft group has at most five voters")
      .not_empty("no voter")
      .offers(Offer::nodes);
  return command;
}

Command members_transfer_command() {
  Command command({.name = "members transfer",
                   .position = 80,
                   .summary = "Transfer leadership of a cp keyspace or partition to another node",
                   .example = "rift members transfer bank n2"});
  auto& options = add_member_verb(command, transfer_leadership);
  command.add("keyspace", options.keyspace, "Keyspace or partition, such as bank or bank/0")
      .required()
      .offers(Offer::keyspaces);
  command.add("to", options.node, "New leader, such as n2").required().offers(Offer::nodes);
  return command;
}

Command members_replace_command() {
  Command command({.name = "members replace",
                   .position = 90,
                   .summary = "Readmit a member that lost its data and now runs with a new data directory",
                   .example = "rift members replace n3"});
  auto& options = add_member_verb(command, replace_member);
  command.add("node", options.node, "Node, such as n3").required().offers(Offer::nodes);
  command.add("--at", options.address, "New client address of the node (default: its previous address)")
      .not_empty("the previous address");
  command.add("--accept-loss", options.accept_loss,
              "Proceed even if writes that exist only in the old data directory may be lost");
  return command;
}

}  // namespace rift::cli
