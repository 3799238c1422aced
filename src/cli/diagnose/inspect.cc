// `rift inspect`: one key, as each of its replicas holds it.
#include <algorithm>
#include <map>
#include <span>

#include <fmt/core.h>

#include "admin/members.h"
#include "base/limits.h"
#include "base/node_list.h"
#include "base/plural.h"
#include "base/text.h"
#include "cli/command/command.h"
#include "cli/common/flags.h"
#include "cli/common/json_parts.h"
#include "cli/common/target.h"
#include "cli/diagnose/report_parts.h"
#include "client/admin.h"

namespace rift::cli {
namespace {

constexpr std::size_t shown_parts_max = 20;

struct InspectOptions {
  Target target;
  std::string keyspace;
  std::string key;
};

// One key, as each node that may hold a copy reports it.
struct KeyCopies {
  std::string keyspace;
  std::string key;
  Mode mode = Mode::ap;
  topology::Merge merge = topology::Merge::lww;
  std::string partition;  // "carts/3"
  std::map<NodeId, KeyView> views{};
  std::map<NodeId, std::string> silent{};         // owners that did not answer
  std::map<NodeId, std::string> silent_others{};  // possible fallback replicas that did not answer
};

Result<KeyCopies> gather_copies(const InspectOptions& options) {
  const auto endpoints = TRY(endpoints_of(options.target));
  const auto catalog = TRY(admin::Members(endpoints).catalog());
  const topology::Keyspace* keyspace = TRY(keyspace_in(catalog, options.keyspace));
  if (options.key.empty() || options.key.size() > limits::key_bytes_max)
    return rift::fail(Code::invalid, "a key must have 1 to 4096 bytes");
  const topology::Partition& partition = topology::place(*keyspace, options.key);
  KeyCopies copies{.keyspace = keyspace->name,
                   .key = options.key,
                   .mode = keyspace->mode,
                   .merge = keyspace->merge,
                   .partition = topology::partition_name(*keyspace, partition)};
  for (const NodeId owner : partition.owners) {
    const topology::Member* member = catalog.member(owner);
    auto view = member == nullptr
                    ? Result<KeyView>(rift::fail(Code::unreachable, "the node has no address in the cluster map"))
                    : AdminClient(member->client_address, inspect_node_limit).inspect_key(keyspace->name, options.key);
    if (view) {
      copies.views.emplace(owner, std::move(*view));
    } else {
      copies.silent[owner] = view.error().detail;
    }
  }
  // Nodes that are no owners appear only if they hold the key for an owner.
  for (const auto& [node, member] : catalog.members) {
    if (holds(partition.owners, node) || !topology::may_be_fallback(catalog, *keyspace, node)) continue;
    auto view = AdminClient(member.client_address, inspect_node_limit).inspect_key(keyspace->name, options.key);
    if (!view) copies.silent_others[node] = view.error().detail;
    if (view && view->found) copies.views.emplace(node, std::move(*view));
  }
  return copies;
}

// cp versions differ in the revision. ap versions have none, and the rest is the order in which
// they win.
bool has_later_stamp(const Version& a, const Version& b) {
  const auto rank = [](const Version& v) {
    return std::tuple(v.modify_revision, v.hlc, v.dot_node, v.dot_incarnation, v.dot_sequence);
  };
  return rank(a) > rank(b);
}

const KeyView* newest_of(const KeyCopies& copies) {
  const KeyView* newest = nullptr;
  for (const auto& [node, view] : copies.views) {
    if (view.found && (newest == nullptr || has_later_stamp(view.version, newest->version))) newest = &view;
  }
  return newest;
}

std::string state_of(Mode mode, const KeyView& view) {
  if (!view.found) return "not found";
  const std::string what =
      view.deleted ? "tombstone" : fmt::format("{}, hash {:016x}", counted(view.value_bytes, "byte"), view.value_hash);
  if (mode == Mode::cp) return fmt::format("revision {}: {}", view.version.modify_revision.value(), what);
  return fmt::format("{} via {} (sequence {}): {}", moment_text(written_at(view.version)),
                     to_string(view.version.dot_node), view.version.dot_sequence, what);
}

std::string details_of(Mode mode, const KeyView& view) {
  std::string text;
  if (mode == Mode::cp) text += fmt::format("   applied index {}", view.applied.value());
  if (view.expiry != WallTime()) text += fmt::format("   expires {}", moment_text(view.expiry));
  if (!view.hinted.empty()) text += fmt::format("   pending hint for {}", names_of(view.hinted));
  // The owners with a bulk hint that covers this version.
  if (!view.dirty.empty()) text += fmt::format("   pending bulk hint for {}", names_of(view.dirty));
  if (view.pending > 0)
    text += fmt::format("   {} in flight for this key's partition", counted_ungrouped(view.pending, "request"));
  return text;
}

// A value that is not merged has one part. Nodes of earlier releases do not report it.
void add_value_line(Output& output, const KeyView& view) {
  if (view.deleted || view.parts.empty()) return;
  output.line("         value {}", quoted_start(view.parts.front().value, view.value_bytes));
}

void add_part_lines(Output& output, topology::Merge merge, const std::vector<KeyView::Part>& parts) {
  const std::size_t hidden = parts.size() - std::min(parts.size(), shown_parts_max);
  if (hidden > 0) output.line("         {} omitted; see -o json", counted_ungrouped(hidden, "older write"));
  for (const KeyView::Part& part : std::span(parts).subspan(hidden)) {
    output.line("         {} via {}: {}", moment_text(written_at({.hlc = part.hlc})), to_string(part.node),
                merge == topology::Merge::counter ? fmt::format("{:+}", part.delta) : Json(part.value).dump());
  }
}

void add_copies_text(Output& output, const KeyCopies& copies) {
  output.line("{}  {}", copies.partition, quoted_start(copies.key));
  const KeyView* newest = newest_of(copies);
  const bool merges = copies.merge != topology::Merge::lww;
  const KeyView* above = nullptr;
  std::size_t holders = 0, owners = copies.silent.size();
  for (const auto& [node, view] : copies.views) {
    // Two merged states may differ although their newest write is the same.
    const bool is_newest = newest != nullptr && view.found && view.version == newest->version &&
                           (!merges || view.value_hash == newest->value_hash);
    const bool is_owner = view.role != ReplicaRole::fallback && view.role != ReplicaRole::joining;
    holders += is_newest && is_owner ? 1U : 0U;
    owners += is_owner ? 1U : 0U;
    const std::string mark = newest == nullptr || is_newest ? " " : "!";
    output.line("{} {:<4} {:<12} {}{}", mark, to_string(node), role_text(view.role), state_of(copies.mode, view),
                details_of(copies.mode, view));
    if (!merges) {
      add_value_line(output, view);
    } else if (above != nullptr && !view.parts.empty() && view.parts == above->parts) {
      output.line("         same writes as above");
    } else {
      add_part_lines(output, copies.merge, view.parts);
    }
    above = &view;
  }
  for (const auto& [node, why] : copies.silent) output.line("? {:<4} is unreachable ({})", to_string(node), why);
  for (const auto& [node, why] : copies.silent_others)
    output.line("? {:<4} is unreachable, and may hold the key as a fallback replica ({})", to_string(node), why);
  if (newest == nullptr) {
    output.line("no reachable replica has this key");
  } else if (merges) {
    output.line("{} of {} replicas hold the same state{}", holders, owners,
                holders < owners ? "; the others differ until the replicas merge their states" : "");
  } else if (copies.silent.empty()) {
    output.line("{} of {} replicas hold the newest version", holders, owners);
  } else {
    output.line("{} of {} replicas hold the newest version found; an unreachable replica may hold a newer one", holders,
                owners);
  }
}

Json to_json(topology::Merge merge, const std::vector<KeyView::Part>& parts) {
  return Json::array_of(parts, [merge](const KeyView::Part& part) {
    Json one = {{"node", part.node.value()}, {"hlc", json_number(part.hlc)}};
    if (merge == topology::Merge::counter) {
      one.set("delta", std::to_string(part.delta));
    } else {
      put_bytes(one, "value", part.value);
    }
    return one;
  });
}

Json to_json(NodeId node, const KeyView& view) {
  Json seen = Json::array();
  for (const KeyView::Seen& actor : view.seen) {
    seen.push({{"node", actor.node.value()},
               {"incarnation", json_number(actor.incarnation)},
               {"sequence", json_number(actor.sequence)}});
  }
  return {{"node", node.value()},
          {"role", to_string(view.role)},
          {"leader", view.leader.value()},
          {"applied", json_number(view.applied.value())},
          {"pending", json_number(view.pending)},
          {"found", view.found},
          {"version", json_version(view.version)},
          {"deleted", view.deleted},
          {"value_bytes", json_number(view.value_bytes)},
          {"value_hash", json_number(view.value_hash)},
          {"expires_ms", json_moment(view.expiry)},
          {"seen", seen},
          {"hinted", json_nodes(view.hinted)},
          {"dirty", json_nodes(view.dirty)}};
}

Json to_json(const KeyCopies& copies) {
  Json owners = Json::array();
  for (const auto& [node, view] : copies.views) {
    Json owner = to_json(node, view);
    if (copies.merge != topology::Merge::lww) owner.set("parts", to_json(copies.merge, view.parts));
    owners.push(std::move(owner));
  }
  std::map<NodeId, std::string> silent = copies.silent;
  silent.insert(copies.silent_others.begin(), copies.silent_others.end());
  Json document = {{"schema", "rift.inspect/1"},
                   {"keyspace", copies.keyspace},
                   {"mode", to_string(copies.mode)},
                   {"partition", copies.partition},
                   {"owners", owners},
                   {"silent", silent_json(silent)}};
  put_bytes(document, "key", copies.key);
  return document;
}

Output run_inspect(const InspectOptions& options, const Console& console) {
  const auto copies = console.wait_for("all nodes", [&] { return gather_copies(options); });
  if (!copies) return refusal(copies.error(), "rift keyspace ls" + options.target.flag());
  Output output(to_json(*copies));
  add_copies_text(output, *copies);
  if (copies->views.empty()) output.exit = Exit::unreachable;
  return output;
}

}  // namespace

Command inspect_command() {
  Command command({.name = "inspect",
                   .group = HelpGroup::diagnose,
                   .position = 50,
                   .summary = "Show the value and version of a key on each replica",
                   .details = "Shows each replica's local version and pending hints, without repairing anything. `!` "
                              "marks a stale replica.\n"
                              "For siblings, sets and counters, it lists the individual writes, and `!` marks a "
                              "replica whose state differs.",
                   .example = "rift inspect --ks carts cart:7"});
  auto& options = command.runs(run_inspect);
  command.add("key", options.key, "Key").required();
  add_keyspace(command, options.keyspace);
  add_survey_target(command, options.target);
  command.add_format();
  return command;
}

}  // namespace rift::cli
