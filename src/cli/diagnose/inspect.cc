#include "cli/diagnose/inspect.h"

#include <algorithm>
#include <map>
#include <span>

#include <fmt/core.h>
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "admin/members.h"
#include "base/limits.h"
#include "base/node_list.h"
#include "base/text.h"
#include "cli/common/json_parts.h"
#include "cli/common/target.h"
#include "cli/common/wait_line.h"
#include "cli/diagnose/report_parts.h"
#include "client/admin.h"

namespace rift::cli {
namespace {

using json = nlohmann::ordered_json;

constexpr std::size_t shown_parts_max = 20;

struct InspectOptions {
  Target target;
  std::string keyspace;
  std::string key;
};

// One key, as each node that may hold a copy reports it.
struct KeyCopies {
  std::string keyspace;
  Mode mode = Mode::ap;
  topology::Merge merge = topology::Merge::lww;
  std::string partition;  // "carts/3"
  std::map<NodeId, KeyView> views;
  std::map<NodeId, std::string> silent;         // owners that did not answer
  std::map<NodeId, std::string> silent_others;  // possible fallback replicas that did not answer
};

Result<KeyCopies> gather_copies(const InspectOptions& options) {
  const auto endpoints = TRY(endpoints_of(options.target));
  const auto catalog = TRY(admin::Members(endpoints).catalog());
  const topology::Keyspace* keyspace = catalog.find(options.keyspace);
  if (keyspace == nullptr) return rift::fail(Code::unknown_keyspace, "there is no keyspace '" + options.keyspace + "'");
  if (options.key.empty() || options.key.size() > limits::key_bytes_max)
    return rift::fail(Code::invalid, "a key must have 1 to 4096 bytes");
  const topology::Partition& partition = topology::place(*keyspace, options.key);
  KeyCopies copies{.keyspace = keyspace->name,
                   .mode = keyspace->mode,
                   .merge = keyspace->merge,
                   .partition = topology::partition_name(*keyspace, partition),
                   .views = {},
                   .silent = {},
                   .silent_others = {}};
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
  if (view.pending > 0) text += fmt::format("   {} requests in flight for this key's partition", view.pending);
  return text;
}

// A value that is not merged has one part. Nodes of earlier releases do not report it.
void print_value(const KeyView& view) {
  if (view.deleted || view.parts.empty()) return;
  write_out("         value {}\n", quoted_start(view.parts.front().value, view.value_bytes));
}

void print_parts(topology::Merge merge, const std::vector<KeyView::Part>& parts) {
  const std::size_t hidden = parts.size() - std::min(parts.size(), shown_parts_max);
  if (hidden > 0) write_out("         {} older writes omitted; see -o json\n", hidden);
  for (const KeyView::Part& part : std::span(parts).subspan(hidden)) {
    write_out("         {} via {}: {}\n", moment_text(written_at({.hlc = part.hlc})), to_string(part.node),
              merge == topology::Merge::counter ? fmt::format("{:+}", part.delta) : json_text(part.value));
  }
}

void print(const InspectOptions& options, const KeyCopies& copies) {
  write_out("{}  {}\n", copies.partition, quoted_start(options.key));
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
    write_out("{} {:<4} {:<12} {}{}\n", mark, to_string(node), role_text(view.role), state_of(copies.mode, view),
              details_of(copies.mode, view));
    if (!merges) {
      print_value(view);
    } else if (above != nullptr && !view.parts.empty() && view.parts == above->parts) {
      write_out("         same writes as above\n");
    } else {
      print_parts(copies.merge, view.parts);
    }
    above = &view;
  }
  for (const auto& [node, why] : copies.silent) write_out("? {:<4} is unreachable ({})\n", to_string(node), why);
  for (const auto& [node, why] : copies.silent_others)
    write_out("? {:<4} is unreachable, and may hold the key as a fallback replica ({})\n", to_string(node), why);
  if (newest == nullptr) {
    write_out("no reachable replica has this key\n");
  } else if (merges) {
    write_out("{} of {} replicas hold the same state{}\n", holders, owners,
              holders < owners ? "; the others differ until the replicas merge their states" : "");
  } else if (copies.silent.empty()) {
    write_out("{} of {} replicas hold the newest version\n", holders, owners);
  } else {
    write_out("{} of {} replicas hold the newest version found; an unreachable replica may hold a newer one\n", holders,
              owners);
  }
}

json to_json(topology::Merge merge, const std::vector<KeyView::Part>& parts) {
  json all = json::array();
  for (const KeyView::Part& part : parts) {
    json& one = all.emplace_back(json{{"node", part.node.value()}, {"hlc", json_number(part.hlc)}});
    if (merge == topology::Merge::counter) {
      one["delta"] = std::to_string(part.delta);
    } else {
      put_bytes(one, "value", part.value);
    }
  }
  return all;
}

json to_json(NodeId node, const KeyView& view) {
  json seen = json::array();
  for (const KeyView::Seen& actor : view.seen) {
    seen.push_back({{"node", actor.node.value()},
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

std::map<NodeId, std::string> all_silent(const KeyCopies& copies) {
  std::map<NodeId, std::string> all = copies.silent;
  all.insert(copies.silent_others.begin(), copies.silent_others.end());
  return all;
}

void print_json(const InspectOptions& options, const KeyCopies& copies) {
  json value = {
      {"schema", "rift.inspect/1"},    {"keyspace", copies.keyspace}, {"mode", std::string(to_string(copies.mode))},
      {"partition", copies.partition}, {"owners", json::array()},     {"silent", silent_json(all_silent(copies))}};
  put_bytes(value, "key", options.key);
  for (const auto& [node, view] : copies.views) {
    json& owner = value["owners"].emplace_back(to_json(node, view));
    if (copies.merge != topology::Merge::lww) owner["parts"] = to_json(copies.merge, view.parts);
  }
  write_json(value);
}

Exit inspect(const Context& context, const InspectOptions& options) {
  const auto copies = wait_for(context.format, "all nodes", [&] { return gather_copies(options); });
  if (!copies) return show_error(context.format, copies.error(), "rift keyspace ls" + options.target.flag());
  context.format == Format::json ? print_json(options, *copies) : print(options, *copies);
  return copies->views.empty() ? Exit::unreachable : Exit::done;
}

}  // namespace

void add_inspect(CLI::App& app, Context& context) {
  auto options = std::make_shared<InspectOptions>();
  CLI::App* verb = app.add_subcommand("inspect", "Show the value and version of a key on each replica");
  verb->footer(
      "Shows each replica's local version and pending hints, without repairing anything. `!` marks a stale replica.\n"
      "For siblings, sets and counters, it lists the individual writes, and `!` marks a replica whose state differs.\n"
      "Example:  rift inspect --ks carts cart:7");
  verb->add_option("key", options->key, "Key")->required();
  verb->add_option("--ks", options->keyspace, "Keyspace")->required();
  add_survey_target(*verb, options->target);
  add_format(*verb, context);
  verb->callback([&context, options] { context.exit = inspect(context, *options); });
}

}  // namespace rift::cli
