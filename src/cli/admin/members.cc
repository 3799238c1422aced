// `rift members list|add|label|remove|promote|transfer|replace|recover|torn`.
#include <algorithm>

#include <fmt/core.h>
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "admin/damage.h"
#include "admin/labels.h"
#include "admin/members.h"
#include "base/node_list.h"
#include "chaos/live/network.h"
#include "cli/admin/node_column.h"
#include "cli/admin/rebalance.h"
#include "cli/admin/safe_to_stop.h"
#include "cli/admin/torn.h"
#include "cli/commands.h"
#include "cli/common/empty_word.h"
#include "cli/common/json_parts.h"
#include "cli/common/target.h"
#include "cli/common/ticker.h"
#include "cli/local/supervise.h"
#include "topology/owners.h"
#include "topology/regions.h"

namespace rift::cli {
namespace {

using json = nlohmann::ordered_json;
using admin::Members;
using topology::MemberChange;

struct MembersOptions {
  Target target;
  std::string node;
  std::string address;
  std::string keyspace;
  std::string to;
  std::string instead_of;
  std::vector<std::string> lost;
  std::string from;
  std::vector<std::string> nodes;
  std::string region;
  bool damaged = false;
  bool accept_loss = false;
  bool rebalance = false;
  std::string limit = "60s";
};

std::string hint_of(const MembersOptions& options) { return "rift members list" + options.target.flag(); }

Result<Members> members_of(const MembersOptions& options) {
  return Members(TRY(endpoints_of(options.target)), TRY(parse_duration(options.limit)));
}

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

json to_json(const topology::Catalog& catalog, const topology::Member& member) {
  json value = {{"node", member.node.value()},
                {"role", role_of(catalog, member)},
                {"client_address", member.client_address},
                {"peer_address", member.peer_address},
                {"disk", to_string(member.disk)},
                {"copies", copies_of(catalog, member.node)}};
  if (!member.region.empty()) value["region"] = member.region;
  return value;
}

Exit show_members(const Context& context, std::string_view verb, const topology::Catalog& catalog,
                  const std::vector<backup::TornReport>& transactions = {}) {
  if (context.format == Format::json) {
    json value = {{"schema", fmt::format("rift.members_{}/1", verb)},
                  {"cluster", to_string(catalog.cluster)},
                  {"map_epoch", std::to_string(catalog.epoch.value())},
                  {"members", json::array()}};
    for (const auto& [node, member] : catalog.members) value["members"].push_back(to_json(catalog, member));
    if (!transactions.empty()) value["transactions"] = torn_json(transactions);
    write_json(value);
    return Exit::done;
  }
  const NodeColumn column(catalog);
  write_out("{} {:<8} {:<22} {:<22} {:>8}  {}\n", column.cell("node", "region"), "role", "client address",
            "peer address", "replicas", "disk ID");
  for (const auto& [node, member] : catalog.members) {
    write_out("{} {:<8} {:<22} {:<22} {:>8}  {}\n", column.cell(member), role_of(catalog, member),
              member.client_address, member.peer_address, copies_of(catalog, node), to_string(member.disk));
  }
  return Exit::done;
}

template <class Verb>
Exit run_members(const Context& context, const MembersOptions& options, std::string_view name, Verb verb) {
  const auto members = members_of(options);
  if (!members) return show_error(context.format, members.error(), unreachable_hint(options.target, members.error()));
  const auto catalog = verb(*members);
  if (!catalog) {
    const std::string hint = name == "list" ? unreachable_hint(options.target, catalog.error()) : hint_of(options);
    return show_error(context.format, catalog.error(), hint);
  }
  return show_members(context, name, *catalog);
}

Exit list_members(const Context& context, const MembersOptions& options) {
  return run_members(context, options, "list", [&](const Members& members) -> Result<topology::Catalog> {
    if (!options.target.via.empty()) return members.catalog();
    return TRY(members.survey()).catalog;
  });
}

Exit add(const Context& context, const MembersOptions& options) {
  return run_members(context, options, "add", [&](const Members& members) -> Result<topology::Catalog> {
    const topology::Catalog added = TRY(members.add(options.address));
    if (!options.rebalance) return added;
    auto moved = rebalance_all(members);
    if (moved) return moved;
    return rift::fail(Code::timeout, "the node was added, but " + moved.error().detail +
                                         "; to continue, run `rift keyspace rebalance`");
  });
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

Exit label_nodes(const Context& context, const MembersOptions& options) {
  return run_members(context, options, "label", [&](const Members& members) -> Result<topology::Catalog> {
    if (options.region != "none") TRY(topology::check_region_name(options.region));
    std::vector<NodeId> nodes;
    for (const std::string& name : options.nodes) nodes.push_back(TRY(chaos::live::parse_node(name)));
    auto map = admin::label_members(members, nodes, options.region == "none" ? "" : options.region);
    if (map) tell_next_step(*map, options.target);
    return map;
  });
}

Exit remove(const Context& context, const MembersOptions& options) {
  return run_members(context, options, "remove", [&](const Members& members) -> Result<topology::Catalog> {
    const NodeId node = TRY(chaos::live::parse_node(options.node));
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
  });
}

Exit promote(const Context& context, const MembersOptions& options) {
  return run_members(context, options, "promote", [&](const Members& members) -> Result<topology::Catalog> {
    MemberChange change;
    change.kind = MemberChange::Kind::promote;
    change.node = TRY(chaos::live::parse_node(options.node));
    if (!options.instead_of.empty()) change.instead_of = TRY(chaos::live::parse_node(options.instead_of));
    return members.change(change);
  });
}

Exit replace(const Context& context, const MembersOptions& options) {
  return run_members(context, options, "replace", [&](const Members& members) -> Result<topology::Catalog> {
    const NodeId node = TRY(chaos::live::parse_node(options.node));
    return members.replace(node, options.address, options.accept_loss ? admin::OnLoss::accept : admin::OnLoss::refuse);
  });
}

Exit transfer(const Context& context, const MembersOptions& options) {
  return run_members(context, options, "transfer", [&](const Members& members) -> Result<topology::Catalog> {
    const NodeId to = TRY(chaos::live::parse_node(options.to));
    return members.transfer(options.keyspace, to);
  });
}

Result<admin::LossPlan> plan_of(const Result<admin::Survey>& survey, const MembersOptions& options) {
  if (!survey) return Failed(survey.error());
  std::vector<NodeId> lost;
  for (const std::string& name : options.lost) {
    for (const NodeId node : TRY(nodes_named(name, survey->catalog))) {
      if (!holds(lost, node)) lost.push_back(node);
    }
  }
  return admin::plan_loss(*survey, lost);
}

// members_of() has checked the text.
Duration torn_limit(const MembersOptions& options) { return parse_duration(options.limit).value_or(Duration()); }

// Of the keyspaces with transactions, it names those in which `loses_writes` holds for a partition.
template <class Predicate>
std::vector<std::string> warn_of_tears(const admin::Survey& survey, Predicate loses_writes) {
  std::vector<std::string> names = keyspaces_with_transactions(survey);
  std::erase_if(names, [&](const std::string& name) {
    return std::ranges::none_of(
        survey.groups, [&](const admin::Group& group) { return group.keyspace == name && loses_writes(group); });
  });
  for (const std::string& name : names)
    tell("{}: a transaction across partitions may lose a part of its writes; the recovery names those it finds\n",
         name);
  return names;
}

Exit list_torn(const Context& context, const MembersOptions& options) {
  const auto members = members_of(options);
  const Result<admin::Survey> survey = members ? members->survey() : Failed(members.error());
  if (!survey) return show_error(context.format, survey.error(), unreachable_hint(options.target, survey.error()));
  return show_torn(context, options.target, *survey, torn_limit(options));
}

Exit show_recovered(const Context& context, const MembersOptions& options, const topology::Catalog& catalog,
                    const std::vector<std::string>& at_risk) {
  const auto reports = check_transactions(options.target, catalog, at_risk, torn_limit(options));
  const Exit exit = show_members(context, "recover", catalog, reports);
  if (context.format != Format::json) write_out("{}", torn_text(reports, options.target));
  return exit;
}

Exit end_dry_run(const Context& context) {
  if (context.format != Format::text) {
    return show_error(context.format, {Code::invalid, "nothing was changed: this was a dry run"},
                      "repeat the command with --accept-loss");
  }
  tell("Dry run: nothing was changed. To recover, repeat the command with --accept-loss.\n");
  return Exit::not_done;
}

Exit recover_damaged(const Context& context, const MembersOptions& options, const Members& members) {
  const std::string hint = "rift doctor" + options.target.flag();
  const auto survey = members.survey();
  if (!survey) return show_error(context.format, survey.error(), hint);
  const auto from = options.from.empty() ? Result<NodeId>(NodeId()) : chaos::live::parse_node(options.from);
  if (!from) return show_error(context.format, from.error(), hint);
  const auto plan = admin::plan_damage(*survey, *from);
  if (!plan) return show_error(context.format, plan.error(), hint);
  for (const admin::DamagedReplica& replica : *plan) say(stderr, replica.consequence + "\n");
  const auto at_risk = warn_of_tears(*survey, [&](const admin::Group& group) {
    return std::ranges::count(*plan, group.partition, &admin::DamagedReplica::partition) > 0;
  });
  if (!options.accept_loss) return end_dry_run(context);
  const auto catalog = admin::accept_damage(survey->catalog, *plan);
  if (!catalog) return show_error(context.format, catalog.error(), hint);
  return show_recovered(context, options, *catalog, at_risk);
}

std::string advice_for_missing_replicas(const topology::Catalog& map, const std::vector<NodeId>& lost) {
  std::vector<NodeId> left = topology::active_members(map);
  std::erase_if(left, [&](NodeId node) { return holds(lost, node); });
  std::string text;
  for (const auto& [name, keyspace] : map.keyspaces) {
    if (keyspace.mode == Mode::cp && keyspace.id != topology::system_keyspace && keyspace.copies > left.size())
      text += fmt::format("{} keeps its replication factor {}: add nodes, then run `rift keyspace rebalance`\n", name,
                          keyspace.copies);
  }
  return text;
}

// Always explains the consequences first. Acts only with --accept-loss.
Exit recover(const Context& context, const MembersOptions& options) {
  const auto members = members_of(options);
  if (!members) return show_error(context.format, members.error(), unreachable_hint(options.target, members.error()));
  if (options.damaged) return recover_damaged(context, options, *members);
  const auto survey = members->survey();
  const auto plan = plan_of(survey, options);
  if (!plan) return show_error(context.format, plan.error(), hint_of(options));
  std::string text;
  for (const std::string& line : plan->consequences) text += line + "\n";
  say(stderr, text + advice_for_missing_replicas(survey->catalog, plan->loss.lost));
  const auto at_risk = warn_of_tears(*survey, [&](const admin::Group& group) {
    return plan->loss.survivors.contains(group.partition) || group.replicas.empty();
  });
  say(stderr, "Never restart a lost node from its old data directory: that would cause a split brain.\n");
  if (!options.accept_loss) return end_dry_run(context);
  const auto catalog = members->recover(*plan, [](const std::string& what) { say(stderr, what + "\n"); });
  if (!catalog) return show_error(context.format, catalog.error(), hint_of(options));
  return show_recovered(context, options, *catalog, at_risk);
}

}  // namespace

void add_members(CLI::App& app, Context& context) {
  CLI::App* members =
      app.add_subcommand("members", "List, add, label, remove and replace nodes, and transfer leadership");
  members->require_subcommand(1);
  members->footer("Example:  rift members add 127.0.0.1:7006");
  const auto add_verb = [&](const std::string& name, const char* example, const char* help,
                            Exit (*run_verb)(const Context&, const MembersOptions&)) {
    auto options = std::make_shared<MembersOptions>();
    CLI::App* verb = members->add_subcommand(name, help);
    verb->footer(fmt::format("Example:  rift members {}{}", name, example));
    add_survey_target(*verb, options->target);
    add_format(*verb, context);
    verb->callback([&context, options, run_verb] { context.exit = run_verb(context, *options); });
    return std::pair(verb, options);
  };
  add_verb("list", "", "List members with their role in the _system Raft group, addresses, replica count and disk ID",
           list_members);
  add_restart_checks(*members, context);
  const auto [add_it, added] = add_verb("add", " 127.0.0.1:7006 --rebalance",
                                        "Add a running node to the cluster, or update a member's address", add);
  add_it->add_option("address", added->address, "Client address of the node, host:port")->required();
  add_it->add_flag("--rebalance", added->rebalance, "Also rebalance all keyspaces, and wait until the moves finish");
  add_it->add_option("--limit", added->limit, limit_without_progress)->capture_default_str();
  const auto [label_it, labelled] =
      add_verb("label", " n1 n2 --region eu-west", "Set the region of members, online", label_nodes);
  label_it->add_option("nodes", labelled->nodes, "Nodes, such as n1 n2")->delimiter(',')->required();
  label_it->add_option("--region", labelled->region, "Name of the region, or none to remove the label")->required();
  const auto [remove_it, removed] =
      add_verb("remove", " n3", "Move a node's replicas to other nodes, then remove it from the cluster", remove);
  remove_it->add_option("node", removed->node, "Node, such as n3")->required();
  remove_it->add_option("--limit", removed->limit, limit_without_progress)->capture_default_str();
  const auto [promote_it, promoted] =
      add_verb("promote", " n6 --instead-of n2",
               "Promote a learner to voter in the _system Raft group, which stores the cluster map", promote);
  promote_it->add_option("node", promoted->node, "Node, such as n6")->required();
  refuse_empty(promote_it->add_option("--instead-of", promoted->instead_of,
                                      "Voter to demote in exchange; the _system Raft group has at most five voters"),
               "no voter");
  const auto [transfer_it, transferred] =
      add_verb("transfer", " bank n2", "Transfer leadership of a cp keyspace or partition to another node", transfer);
  transfer_it->add_option("keyspace", transferred->keyspace, "Keyspace or partition, such as bank or bank/0")
      ->required();
  transfer_it->add_option("to", transferred->to, "New leader, such as n2")->required();
  const auto [replace_it, replaced] =
      add_verb("replace", " n3", "Readmit a member that lost its data and now runs with a new data directory", replace);
  replace_it->add_option("node", replaced->node, "Node, such as n3")->required();
  refuse_empty(replace_it->add_option("--at", replaced->address,
                                      "New client address of the node (default: its previous address)"),
               "the previous address");
  replace_it->add_flag("--accept-loss", replaced->accept_loss,
                       "Proceed even if writes that exist only in the old data directory may be lost");
  const auto [recover_it, recovered] =
      add_verb("recover", " --lost n3,n4",
               "Recover from permanent loss of quorum, using the data on the surviving nodes", recover);
  CLI::Option* lost = recover_it
                          ->add_option("--lost", recovered->lost,
                                       "Permanently lost members or regions, such as n3,n4 or asia; not with --damaged")
                          ->delimiter(',')
                          ->required();
  recover_it
      ->add_flag_callback(
          "--damaged",
          [lost, options = recovered] {
            options->damaged = true;
            lost->required(false);
          },
          "Instead of --lost: recover partitions whose data is corrupt on too many running nodes")
      ->excludes(lost);
  recover_it->add_option("--from", recovered->from, "With --damaged: use the replicas of this node, not the newest")
      ->needs("--damaged");
  recover_it->add_flag("--accept-loss", recovered->accept_loss,
                       "Run the recovery, losing any writes that only the lost nodes had (default: dry run)");
  recover_it->add_option("--limit", recovered->limit, limit_without_progress)->capture_default_str();
  const auto [torn_it, torn] =
      add_verb("torn", "", "List the transactions across partitions that a quorum recovery has torn", list_torn);
  torn_it->add_option("--limit", torn->limit, "How long to wait for quorums and open transactions")
      ->capture_default_str();
}

}  // namespace rift::cli
