// `rift members recover`: recovers from a permanent loss of quorum.
#include <algorithm>

#include <fmt/core.h>

#include "admin/damage.h"
#include "base/node_list.h"
#include "base/node_name.h"
#include "cli/admin/members.h"
#include "cli/admin/rebalance.h"
#include "cli/admin/torn.h"
#include "cli/local/supervise.h"
#include "topology/owners.h"

namespace rift::cli {
namespace {

struct RecoverOptions : MembersTarget {
  std::vector<std::string> lost;
  std::string from;
  bool damaged = false;
  bool accept_loss = false;
};

Result<admin::LossPlan> loss_plan_of(const Result<admin::Survey>& survey, const RecoverOptions& options) {
  if (!survey) return Failed(survey.error());
  std::vector<NodeId> lost;
  for (const std::string& name : options.lost) {
    for (const NodeId node : TRY(nodes_named(name, survey->catalog))) {
      if (!holds(lost, node)) lost.push_back(node);
    }
  }
  return admin::plan_loss(*survey, lost);
}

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

Output recovered_output(const RecoverOptions& options, const topology::Catalog& catalog,
                        const std::vector<std::string>& at_risk) {
  const auto reports = check_transactions(options, catalog, at_risk);
  Json document = member_list_json("recover", catalog);
  if (!reports.empty()) document.set("transactions", torn_json(reports));
  Output output(document);
  output.text(member_list_text(catalog)).text(torn_text(reports, options.target));
  return output.note("The recovery is done. To see what is left to do: rift doctor{}", options.target.flag());
}

// A program gets an error document. A person has just read the consequences, and needs one line.
Output end_dry_run(const Console& console) {
  if (console.is_json())
    return refusal({Code::invalid, "nothing was changed: this was a dry run"}, "repeat the command with --accept-loss");
  return Output(Exit::not_done)
      .note("Dry run: nothing was changed. To recover, repeat the command with --accept-loss.");
}

Output recover_damaged(const RecoverOptions& options, const admin::Members& members, const Console& console) {
  const std::string hint = "rift doctor" + options.target.flag();
  const auto survey = members.survey();
  if (!survey) return refusal(survey.error(), hint);
  const auto from = options.from.empty() ? Result<NodeId>(NodeId()) : parse_node(options.from);
  if (!from) return refusal(from.error(), hint);
  const auto plan = admin::plan_damage(*survey, *from);
  if (!plan) return refusal(plan.error(), hint);
  for (const admin::DamagedReplica& replica : *plan) say(stderr, replica.consequence + "\n");
  const auto at_risk = warn_of_tears(*survey, [&](const admin::Group& group) {
    return std::ranges::count(*plan, group.partition, &admin::DamagedReplica::partition) > 0;
  });
  if (!options.accept_loss) return end_dry_run(console);
  const auto catalog = admin::accept_damage(survey->catalog, *plan);
  if (!catalog) return refusal(catalog.error(), hint);
  return recovered_output(options, *catalog, at_risk);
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
Output run_recover(const RecoverOptions& options, const Console& console) {
  if (!options.damaged && options.lost.empty())  // --damaged=false
    return usage_error({Code::invalid, "--lost is required"}, "rift members recover --help");
  const auto members = members_of(options);
  if (!members) return refusal(members.error(), unreachable_hint(options.target, members.error()));
  if (options.damaged) return recover_damaged(options, *members, console);
  const std::string hint = "rift members list" + options.target.flag();
  const auto survey = members->survey();
  const auto plan = loss_plan_of(survey, options);
  if (!plan) return refusal(plan.error(), hint);
  std::string text;
  for (const std::string& line : plan->consequences) text += line + "\n";
  say(stderr, text + advice_for_missing_replicas(survey->catalog, plan->loss.lost));
  const auto at_risk = warn_of_tears(*survey, [&](const admin::Group& group) {
    return plan->loss.survivors.contains(group.partition) || group.replicas.empty();
  });
  say(stderr, "Never restart a lost node from its old data directory: that would cause a split brain.\n");
  if (!options.accept_loss) return end_dry_run(console);
  const auto catalog = members->recover(*plan, [](const std::string& what) { say(stderr, what + "\n"); });
  if (!catalog) return refusal(catalog.error(), hint);
  return recovered_output(options, *catalog, at_risk);
}

void require_lost_unless_damaged(Command& command, const Words& words) {
  const auto is_damaged = [](const std::string& word) { return word.starts_with("--damaged"); };
  command.flag("--lost").is_required = std::ranges::none_of(words, is_damaged);
}

}  // namespace

Command members_recover_command() {
  Command command({.name = "members recover",
                   .position = 100,
                   .summary = "Recover from permanent loss of quorum, using the data on the surviving nodes",
                   .example = "rift members recover --lost n3,n4"});
  auto& options = command.runs(run_recover);
  add_members_target(command, options);
  command.add("--lost", options.lost, "Permanently lost members or regions, such as n3,n4 or asia; not with --damaged")
      .comma_separated()
      .required()
      .offers(Offer::nodes);
  command
      .add("--damaged", options.damaged,
           "Instead of --lost: recover partitions whose data is corrupt on too many running nodes")
      .excludes("--lost");
  command.add("--from", options.from, "With --damaged: use the replicas of this node, not the newest")
      .needs("--damaged");
  command.add("--accept-loss", options.accept_loss,
              "Run the recovery, losing any writes that only the lost nodes had (default: dry run)");
  add_progress_limit(command, options.limit);
  command.before_parsing = require_lost_unless_damaged;
  return command;
}

}  // namespace rift::cli
