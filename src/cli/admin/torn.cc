#include "cli/admin/torn.h"

#include <algorithm>

#include <fmt/format.h>

#include "backup/remote_nodes.h"
#include "base/limits.h"
#include "base/plural.h"
#include "base/printable.h"
#include "base/units.h"
#include "cli/common/json_parts.h"
#include "cli/local/supervise.h"
#include "health/wording.h"

namespace rift::cli {
namespace {

using TornState = backup::TornTransaction::State;

std::string text_of_torn(const backup::TornTransaction& txn) {
  std::string text = fmt::format("  TORN {}\n", to_string(txn.id));
  for (const auto& [partition, key, state] : txn.writes) {
    text += fmt::format("    {:<12} {}  first key '{}'{}\n",
                        state == TornState::applied   ? "applied"
                        : state == TornState::unknown ? "unknown"
                                                      : "NOT applied",
                        partition, printable(key, limits::key_bytes_max),
                        key.size() < backup::torn_key_bytes_max ? "" : " (its start)");
  }
  if (txn.unnamed > 0)
    text += fmt::format("    It also wrote to {} no record of it.\n",
                        counted_ungrouped(txn.unnamed, "more partition, which has", "more partitions, which have"));
  return text;
}

Json json_of_torn(const backup::TornTransaction& txn) {
  Json writes;
  for (const auto& [partition, key, state] : txn.writes) {
    Json write = {{"partition", partition}, {"applied", nullptr}};
    if (state != TornState::unknown) write.set("applied", state == TornState::applied);
    put_bytes(write, "key", key);
    writes.push(write);
  }
  Json value = {{"id", to_string(txn.id)}};
  if (!txn.writes.empty()) value.set("writes", writes);
  if (txn.unnamed > 0) value.set("unnamed", txn.unnamed);
  return value;
}

Json json_of_torn_report(const backup::TornReport& report) {
  Json unchecked = Json::array();
  for (const auto& [partition, why] : report.unchecked) unchecked.push({{"partition", partition}, {"why", why}});
  return {{"keyspace", report.keyspace},
          {"whole", json_number(report.whole)},
          {"torn", Json::array_of(report.torn, json_of_torn)},
          {"unchecked", unchecked},
          {"truncated", report.truncated}};
}

bool has_torn(const backup::TornReport& report) { return !report.torn.empty(); }
bool has_unchecked(const backup::TornReport& report) { return !report.unchecked.empty(); }

Output list_torn(const MembersTarget& options, const Console&) {
  const auto members = members_of(options);
  const Result<admin::Survey> survey = members ? members->survey() : Failed(members.error());
  if (!survey) return refusal(survey.error(), unreachable_hint(options.target, survey.error()));
  std::vector<std::string> names = keyspaces_with_transactions(*survey);
  // Only a leader's report proves that a partition has met none.
  for (const admin::Group& group : survey->groups) {
    if (group.mode == Mode::cp && group.leader == NodeId() &&
        survey->catalog.find(group.keyspace)->partitions.size() > 1)
      names.push_back(group.keyspace);
  }
  const auto reports = check_transactions(options, survey->catalog, names);
  Output output(Json{{"schema", "rift.members_torn/1"}, {"transactions", torn_json(reports)}});
  if (reports.empty()) return output.line("no keyspace has transactions across partitions");
  if (std::ranges::any_of(reports, has_unchecked)) output.exit = Exit::unknown;
  if (std::ranges::any_of(reports, has_torn)) output.exit = Exit::violation;
  return output.text(torn_text(reports, options.target));
}

}  // namespace

std::vector<std::string> keyspaces_with_transactions(const admin::Survey& survey) {
  std::vector<std::string> names;
  const auto has_met_any = [](const auto& replica) { return replica.second.counters.contains(Counter::txn_commits); };
  for (const admin::Group& group : survey.groups) {
    if (std::ranges::any_of(group.replicas, has_met_any) && std::ranges::count(names, group.keyspace) == 0)
      names.push_back(group.keyspace);
  }
  return names;
}

std::vector<backup::TornReport> check_transactions(const MembersTarget& options, const topology::Catalog& catalog,
                                                   const std::vector<std::string>& keyspaces) {
  std::vector<backup::TornReport> reports;
  if (keyspaces.empty()) return reports;
  // members_of() has checked the text.
  const Duration limit = parse_duration(options.limit).value_or(Duration());
  const auto client = connect(options.target);
  for (const auto& [name, keyspace] : catalog.keyspaces) {
    if (std::ranges::count(keyspaces, name) == 0) continue;
    if (client) {
      backup::RemoteNodes nodes(**client);
      reports.push_back(backup::find_torn(nodes, keyspace, limit));
      continue;
    }
    reports.push_back({.keyspace = name});
    for (const topology::Partition& partition : keyspace.partitions)
      reports.back().unchecked.push_back({topology::partition_name(keyspace, partition), client.error().detail});
  }
  return reports;
}

std::string torn_text(const std::vector<backup::TornReport>& reports, const Target& target) {
  std::string text;
  for (const backup::TornReport& report : reports) {
    text += fmt::format("{}: found {} torn and {} whole transactions across partitions\n", report.keyspace,
                        report.torn.size(), report.whole);
    for (const backup::TornTransaction& txn : report.torn) text += text_of_torn(txn);
    for (const auto& [partition, why] : report.unchecked) text += fmt::format("  NOT CHECKED {}: {}\n", partition, why);
    if (!report.truncated.empty())
      text += fmt::format("  only the last transactions of {} are on record; earlier ones may be torn\n",
                          health::short_list(report.truncated));
  }
  if (std::ranges::any_of(reports, has_torn))
    text += "RiftKV does not repair a torn transaction: write its missing part, or undo the rest.\n";
  if (std::ranges::any_of(reports, has_unchecked))
    text += fmt::format(
        "Any transaction that wrote to a partition that was not checked may be torn too.\nUnless that partition is "
        "lost for good, check again: rift members torn{}\n",
        target.flag());
  return text;
}

Json torn_json(const std::vector<backup::TornReport>& reports) { return Json::array_of(reports, json_of_torn_report); }

Command members_torn_command() {
  Command command({.name = "members torn",
                   .position = 110,
                   .summary = "List the transactions across partitions that a quorum recovery has torn",
                   .example = "rift members torn"});
  auto& options = command.runs(list_torn);
  add_members_target(command, options);
  command.add("--limit", options.limit, "How long to wait for quorums and open transactions").shows_default();
  return command;
}

}  // namespace rift::cli
