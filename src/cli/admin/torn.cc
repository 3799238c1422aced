#include "cli/admin/torn.h"

#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "backup/remote_nodes.h"
#include "base/limits.h"
#include "chaos/report/words.h"
#include "cli/common/json_parts.h"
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
                        partition, chaos::report::printable(key, limits::key_bytes_max),
                        key.size() < backup::torn_key_bytes_max ? "" : " (its start)");
  }
  if (txn.unnamed > 0)
    text += fmt::format("    It also wrote to {} more partitions, which have no record of it.\n", txn.unnamed);
  return text;
}

nlohmann::ordered_json json_of_torn(const backup::TornTransaction& txn) {
  nlohmann::ordered_json value = {{"id", to_string(txn.id)}};
  for (const auto& [partition, key, state] : txn.writes) {
    nlohmann::ordered_json write = {{"partition", partition}, {"applied", nullptr}};
    if (state != TornState::unknown) write["applied"] = state == TornState::applied;
    put_bytes(write, "key", key);
    value["writes"].push_back(std::move(write));
  }
  if (txn.unnamed > 0) value["unnamed"] = txn.unnamed;
  return value;
}

bool has_torn(const backup::TornReport& report) { return !report.torn.empty(); }
bool has_unchecked(const backup::TornReport& report) { return !report.unchecked.empty(); }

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

std::vector<backup::TornReport> check_transactions(const Target& target, const topology::Catalog& catalog,
                                                   const std::vector<std::string>& keyspaces, Duration limit) {
  std::vector<backup::TornReport> reports;
  if (keyspaces.empty()) return reports;
  const auto client = connect(target);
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

nlohmann::ordered_json torn_json(const std::vector<backup::TornReport>& reports) {
  const auto none = nlohmann::ordered_json::array();
  auto all = none;
  for (const backup::TornReport& report : reports) {
    nlohmann::ordered_json value = {{"keyspace", report.keyspace},
                                    {"whole", json_number(report.whole)},
                                    {"torn", none},
                                    {"unchecked", none},
                                    {"truncated", report.truncated}};
    for (const backup::TornTransaction& txn : report.torn) value["torn"].push_back(json_of_torn(txn));
    for (const auto& [partition, why] : report.unchecked)
      value["unchecked"].push_back({{"partition", partition}, {"why", why}});
    all.push_back(std::move(value));
  }
  return all;
}

Exit show_torn(const Context& context, const Target& target, const admin::Survey& survey, Duration limit) {
  std::vector<std::string> names = keyspaces_with_transactions(survey);
  // Only a leader's report proves that a partition has met none.
  for (const admin::Group& group : survey.groups) {
    if (group.mode == Mode::cp && group.leader == NodeId() &&
        survey.catalog.find(group.keyspace)->partitions.size() > 1)
      names.push_back(group.keyspace);
  }
  const auto reports = check_transactions(target, survey.catalog, names, limit);
  if (context.format == Format::json) {
    write_json({{"schema", "rift.members_torn/1"}, {"transactions", torn_json(reports)}});
  } else {
    write_out("{}", reports.empty() ? "no keyspace has transactions across partitions\n" : torn_text(reports, target));
  }
  if (std::ranges::any_of(reports, has_torn)) return Exit::violation;
  return std::ranges::any_of(reports, has_unchecked) ? Exit::unknown : Exit::done;
}

}  // namespace rift::cli
