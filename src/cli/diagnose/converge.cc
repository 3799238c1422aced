#include "cli/diagnose/converge.h"

#include <algorithm>
#include <chrono>
#include <map>

#include <fmt/core.h>
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "admin/agreement.h"
#include "admin/members.h"
#include "cli/common/fresh_view.h"
#include "cli/common/json_parts.h"
#include "cli/common/target.h"
#include "cli/diagnose/await_until.h"

namespace rift::cli {
namespace {

using json = nlohmann::ordered_json;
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
  return fmt::format("{} of {} partitions differ, {} nodes are unreachable", compared.copies.differing().size(),
                     compared.keyspace.partitions.size(), compared.copies.silent.size());
}

Result<Compared> compare(const ConvergeOptions& options, const std::vector<std::string>& endpoints) {
  const auto catalog = TRY(admin::Members(endpoints).catalog());
  const topology::Keyspace* keyspace = catalog.find(options.keyspace);
  if (keyspace == nullptr) return rift::fail(Code::unknown_keyspace, "there is no keyspace '" + options.keyspace + "'");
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

void print(const Compared& compared) {
  const admin::Copies& copies = compared.copies;
  const auto differing = copies.differing();
  for (const PartitionId partition : differing) {
    // Group the nodes whose copies are equal.
    std::map<std::uint64_t, std::pair<std::uint64_t, std::string>> states;  // by hash: keys, nodes
    for (const auto& [node, digest] : copies.held.at(partition)) {
      auto& [keys, nodes] = states[digest.hash];
      keys = std::max(keys, digest.keys);
      nodes += (nodes.empty() ? "" : " ") + to_string(node);
    }
    write_out("{:<16} differs:", name_of(compared.keyspace, partition));
    for (const auto& [hash, state] : states) write_out("  {} keys on {}", state.first, state.second);
    write_out("{}\n", is_moving(compared.keyspace, partition) ? "  (moving)" : "");
  }
  for (const auto& [node, why] : copies.silent)
    write_out("{} is unreachable or cannot read a record, so its data was not compared ({})\n", to_string(node), why);
  if (copies.agree()) {
    write_out("all replicas of {} agree: {} keys, tombstones included, after {:.1f} s\n", compared.keyspace.name,
              copies.keys(), to_seconds(compared.took));
  } else {
    write_out("the replicas of {} did not converge within {:.0f} s; to see pending hints, run rift hints\n",
              compared.keyspace.name, to_seconds(compared.took));
  }
}

void print_json(const Compared& compared) {
  const admin::Copies& copies = compared.copies;
  json value = {{"schema", "rift.converge/1"},
                {"keyspace", compared.keyspace.name},
                {"agree", copies.agree()},
                {"keys", json_number(copies.keys())},
                {"took_ms", json_number(static_cast<std::uint64_t>(to_seconds(compared.took) * 1000))},
                {"differing", json::array()},
                {"silent", json::array()}};
  for (const PartitionId partition : copies.differing()) {
    json held = json::array();
    for (const auto& [node, digest] : copies.held.at(partition)) {
      held.push_back({{"node", node.value()}, {"keys", json_number(digest.keys)}, {"hash", json_number(digest.hash)}});
    }
    value["differing"].push_back({{"partition", name_of(compared.keyspace, partition)}, {"copies", held}});
  }
  for (const auto& [node, why] : copies.silent) value["silent"].push_back({{"node", node.value()}, {"why", why}});
  write_json(value);
}

Exit converge(const Context& context, const ConvergeOptions& options) {
  const auto limit = parse_duration(options.within);
  if (!limit) return show_error(context.format, limit.error(), "rift converge carts --within 30s");
  const auto configured = endpoints_of(options.target);
  if (!configured) return show_error(context.format, configured.error(), "rift keyspace ls" + options.target.flag());
  const auto begun = steady_clock::now();
  const auto endpoints = await_fresh_view(*configured);
  auto compared = await_until(
      begun + *limit, [&] { return compare(options, endpoints); }, &Compared::agrees, progress_of);
  if (!compared) return show_error(context.format, compared.error(), "rift keyspace ls" + options.target.flag());
  compared->took = std::chrono::duration_cast<Duration>(steady_clock::now() - begun);
  context.format == Format::json ? print_json(*compared) : print(*compared);
  return compared->copies.agree() ? Exit::done : Exit::not_done;
}

}  // namespace

void add_converge(CLI::App& app, Context& context) {
  auto options = std::make_shared<ConvergeOptions>();
  CLI::App* verb = app.add_subcommand("converge", "Wait until all replicas of a keyspace agree");
  verb->footer(
      "Reads and compares all data on every replica. Writes in flight show up as differences.\n"
      "In an ap keyspace, a tombstone equals a missing key, and joining replicas are compared too.\n"
      "Example:  rift converge carts --within 30s   (exits with 2 on timeout)");
  verb->add_option("keyspace", options->keyspace, "Keyspace")->required();
  verb->add_option("--within", options->within, "How long to wait")->capture_default_str();
  add_survey_target(*verb, options->target);
  add_format(*verb, context);
  verb->callback([&context, options] { context.exit = converge(context, *options); });
}

}  // namespace rift::cli
