// `rift converge`: waits until all copies of a keyspace agree.
#include <algorithm>
#include <chrono>
#include <map>

#include <fmt/core.h>

#include "admin/agreement.h"
#include "admin/members.h"
#include "base/plural.h"
#include "base/units.h"
#include "cli/command/command.h"
#include "cli/common/await_until.h"
#include "cli/common/fresh_view.h"
#include "cli/common/json_parts.h"
#include "cli/common/target.h"
#include "cli/diagnose/report_parts.h"

namespace rift::cli {
namespace {

using std::chrono::steady_clock;

struct ConvergeOptions {
  Target target;
  std::string keyspace;
  std::string within = "60s";
};

struct Compared {
  topology::Keyspace keyspace;
  admin::Copies copies;
  Duration took{};
  bool agrees() const { return copies.agree(); }
};

std::string progress_of(const Compared& compared) {
  return fmt::format("{} of {} partitions differ, {} unreachable", compared.copies.differing().size(),
                     compared.keyspace.partitions.size(),
                     counted_ungrouped(compared.copies.silent.size(), "node is", "nodes are"));
}

Result<Compared> compare(const ConvergeOptions& options, const std::vector<std::string>& endpoints) {
  const auto catalog = TRY(admin::Members(endpoints).catalog());
  const topology::Keyspace* keyspace = TRY(keyspace_in(catalog, options.keyspace));
  return Compared{.keyspace = *keyspace, .copies = admin::read_copies(catalog, *keyspace)};
}

std::string name_of(const topology::Keyspace& keyspace, PartitionId id) {
  for (const topology::Partition& partition : keyspace.partitions) {
    if (partition.id == id) return topology::partition_name(keyspace, partition);
  }
  return keyspace.name;
}

bool is_moving(const topology::Keyspace& keyspace, PartitionId id) {
  return std::any_of(keyspace.partitions.begin(), keyspace.partitions.end(),
                     [&](const topology::Partition& it) { return it.id == id && !it.next_owners.empty(); });
}

void add_comparison_text(Output& output, const Compared& compared) {
  const admin::Copies& copies = compared.copies;
  for (const PartitionId partition : copies.differing()) {
    // Group the nodes whose copies are equal.
    std::map<std::uint64_t, std::pair<std::uint64_t, std::string>> states;  // by hash: keys, nodes
    for (const auto& [node, digest] : copies.held.at(partition)) {
      auto& [keys, nodes] = states[digest.hash];
      keys = std::max(keys, digest.keys);
      nodes += (nodes.empty() ? "" : " ") + to_string(node);
    }
    std::string held;
    for (const auto& [hash, state] : states)
      held += fmt::format("  {} on {}", counted_ungrouped(state.first, "key"), state.second);
    output.line("{:<16} differs:{}{}", name_of(compared.keyspace, partition), held,
                is_moving(compared.keyspace, partition) ? "  (moving)" : "");
  }
  for (const auto& [node, why] : copies.silent)
    output.line("{} is unreachable or cannot read a record, so its data was not compared ({})", to_string(node), why);
  if (copies.agree()) {
    output.line("all replicas of {} agree: {}, tombstones included, after {:.1f} s", compared.keyspace.name,
                counted_ungrouped(copies.keys(), "key"), to_seconds(compared.took));
  } else {
    output.line("the replicas of {} did not converge within {:.0f} s; to see pending hints, run rift hints",
                compared.keyspace.name, to_seconds(compared.took));
  }
}

Json to_json(const Compared& compared) {
  const admin::Copies& copies = compared.copies;
  Json differing = Json::array();
  for (const PartitionId partition : copies.differing()) {
    Json held = Json::array();
    for (const auto& [node, digest] : copies.held.at(partition))
      held.push({{"node", node.value()}, {"keys", json_number(digest.keys)}, {"hash", json_number(digest.hash)}});
    differing.push({{"partition", name_of(compared.keyspace, partition)}, {"copies", held}});
  }
  return {{"schema", "rift.converge/1"},
          {"keyspace", compared.keyspace.name},
          {"agree", copies.agree()},
          {"keys", json_number(copies.keys())},
          {"took_ms", json_number(static_cast<std::uint64_t>(to_seconds(compared.took) * 1000))},
          {"differing", differing},
          {"silent", silent_json(copies.silent)}};
}

Output run_converge(const ConvergeOptions& options, const Console&) {
  const auto limit = parse_duration(options.within);
  if (!limit) return refusal(limit.error(), "rift converge carts --within 30s");
  const auto configured = endpoints_of(options.target);
  if (!configured) return refusal(configured.error(), "rift keyspace ls" + options.target.flag());
  const auto begun = steady_clock::now();
  const auto endpoints = await_fresh_view(*configured);
  auto compared = await_until(
      begun + *limit, [&] { return compare(options, endpoints); }, &Compared::agrees, progress_of);
  if (!compared) return refusal(compared.error(), "rift keyspace ls" + options.target.flag());
  compared->took = std::chrono::duration_cast<Duration>(steady_clock::now() - begun);
  Output output(to_json(*compared));
  add_comparison_text(output, *compared);
  if (!compared->agrees()) output.exit = Exit::not_done;
  return output;
}

}  // namespace

Command converge_command() {
  Command command({.name = "converge",
                   .group = HelpGroup::diagnose,
                   .position = 70,
                   .summary = "Wait until all replicas of a keyspace agree",
                   .details =
                       "Reads and compares all data on every replica. Writes in flight show up as differences.\n"
                       "In an ap keyspace, a tombstone equals a missing key, and joining replicas are compared too.",
                   .example = "rift converge carts --within 30s   (exits with 2 on timeout)"});
  auto& options = command.runs(run_converge);
  command.add("keyspace", options.keyspace, "Keyspace").required().offers(Offer::keyspaces);
  command.add("--within", options.within, "How long to wait").shows_default();
  add_survey_target(command, options.target);
  command.add_format();
  return command;
}

}  // namespace rift::cli
