// `rift conflicts`: writes that last-writer-wins has discarded although the writer of the winner
// had not seen them, collected from the ledgers of all nodes. `rift inspect`: one key as each of
// its owners stores it, with the hints that are pending for it.
#include <algorithm>
#include <map>
#include <span>

#include <fmt/chrono.h>
#include <fmt/core.h>
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "admin/members.h"
#include "base/difference.h"
#include "base/limits.h"
#include "base/node_list.h"
#include "cli/commands.h"
#include "cli/common/json_parts.h"
#include "cli/common/target.h"
#include "cli/common/wait_line.h"
#include "cli/data/data_hints.h"
#include "client/admin.h"

namespace rift::cli {
namespace {

using json = nlohmann::ordered_json;

constexpr auto inspect_node_limit = std::chrono::seconds(5);
constexpr std::size_t shown_bytes_max = 60;
constexpr std::size_t shown_parts_max = 20;
constexpr std::size_t pages_max = 1'000;  // of one ledger, whose size limit is far lower

std::string moment_text(WallTime at) {
  const auto ms = at.time_since_epoch().count();
  return fmt::format("{:%F %T}.{:03}Z", fmt::gmtime(static_cast<std::time_t>(ms / 1000)), ms % 1000);
}

// The lower 16 bits of an hlc are a counter (causal/version.h).
WallTime written_at(const Version& version) { return WallTime(std::chrono::milliseconds(version.hlc >> 16U)); }

// `part` is taken from a value of `size` bytes.
std::string shown(std::string_view part, std::size_t size) {
  const std::string text(part.substr(0, shown_bytes_max));
  return json_text(text) + (part.size() > shown_bytes_max ? "..." : "") +
         (size > shown_bytes_max ? fmt::format(" ({} bytes)", size) : "");
}
std::string shown(std::string_view bytes) { return shown(bytes, bytes.size()); }

std::string shown(const KeptVersion& kept, const KeptVersion& other) {
  const std::string_view value = kept.value.view();
  const bool is_long = std::max(value.size(), other.value.size()) > shown_bytes_max;
  const std::string what =
      kept.deleted   ? "a delete"
      : kept.omitted ? "(too large to be kept)"
                     : shown(is_long ? from_difference(value, other.value.view()) : std::string(value), value.size());
  return fmt::format("{}   written {} through {}", what, moment_text(written_at(kept.version)),
                     to_string(kept.version.dot_node));
}

struct ConflictsOptions {
  Target target;
  std::string keyspace;
  std::string key;
};

// One lost write, with every owner that has reported it.
struct ReportedLoss {
  std::string keyspace;
  ConcurrentLoss loss;
  std::vector<NodeId> seen_by;
};

struct Losses {
  std::vector<ReportedLoss> reported;    // oldest first
  std::map<NodeId, std::string> silent;  // nodes whose ledger could not be read, and why
};

bool is_same(const ConcurrentLoss& a, const ConcurrentLoss& b) {
  return a.partition == b.partition && a.key == b.key && a.loser.version == b.loser.version;
}

// Reads one node's ledger into `all`, which merges what several nodes report about one lost write.
// Its key needs no node id: half of the bits of an incarnation are random, so two nodes hardly ever
// have the same one.
Result<void> read_ledger(
    const topology::Member& member, const std::string& keyspace, const std::string& only_key,
    std::map<std::tuple<PartitionId, std::string, std::uint64_t, std::uint64_t>, ReportedLoss>& all) {
  AdminClient admin(member.client_address, inspect_node_limit);
  std::string cursor;
  for (std::size_t number = 0; number < pages_max; ++number) {
    LossPage page = TRY(admin.conflicts(keyspace, cursor, limits::scan_page_keys_max));
    for (ConcurrentLoss& loss : page.losses) {
      if (!only_key.empty() && loss.key != only_key) continue;
      const Version& loser = loss.loser.version;
      ReportedLoss& reported = all[{loss.partition, loss.key, loser.dot_incarnation, loser.dot_sequence}];
      const bool is_new = reported.keyspace.empty();
      if (is_new || (is_same(reported.loss, loss) && loss.seen_at < reported.loss.seen_at)) reported.loss = loss;
      reported.keyspace = keyspace;
      reported.seen_by.push_back(member.node);
    }
    if (page.next.empty()) return {};
    if (page.next <= cursor) return rift::fail(Code::corruption, "its pages do not go forward");
    cursor = std::move(page.next);
  }
  return {};
}

Result<Losses> gather(const ConflictsOptions& options) {
  const auto endpoints = TRY(endpoints_of(options.target));
  const auto catalog = TRY(admin::Members(endpoints).catalog());
  const topology::Keyspace* named = options.keyspace.empty() ? nullptr : catalog.find(options.keyspace);
  if (!options.keyspace.empty() && named == nullptr)
    return rift::fail(Code::unknown_keyspace, "no keyspace is called '" + options.keyspace + "'");
  if (named != nullptr && named->mode == Mode::cp)
    return rift::fail(Code::invalid,
                      "'" + named->name + "' is a cp keyspace: its writes have one order, none is thrown away");
  Losses losses;
  std::map<std::tuple<PartitionId, std::string, std::uint64_t, std::uint64_t>, ReportedLoss> all;
  for (const auto& [name, keyspace] : catalog.keyspaces) {
    if (keyspace.mode == Mode::cp || (named != nullptr && name != named->name)) continue;
    for (const auto& [node, member] : catalog.members) {
      if (const auto read = read_ledger(member, name, options.key, all); !read)
        losses.silent[node] = read.error().detail;
    }
  }
  for (auto& [id, reported] : all) losses.reported.push_back(std::move(reported));
  std::stable_sort(losses.reported.begin(), losses.reported.end(),
                   [](const ReportedLoss& a, const ReportedLoss& b) { return a.loss.seen_at < b.loss.seen_at; });
  return losses;
}

// "24 hours" is limits::ledger_age_max, and so is "a day" in the help.
void print(const Losses& losses) {
  for (const auto& [keyspace, loss, seen_by] : losses.reported) {
    write_out("{}  {}\n", keyspace, shown(loss.key));
    write_out("  lost   {}\n", shown(loss.loser, loss.winner));
    write_out("  kept   {}\n", shown(loss.winner, loss.loser));
    write_out("  met    {} on {}\n", moment_text(loss.seen_at), names_of(seen_by));
  }
  if (losses.reported.empty()) {
    write_out("no ledger that could be read tells of a loss in the last 24 hours\n");
  } else {
    write_out(
        "{} acknowledged writes lost to a write whose writer had not seen them; write the lost value again where it "
        "matters\n",
        losses.reported.size());
  }
  for (const auto& [node, why] : losses.silent)
    write_out("{} does not answer: what only its ledger tells is missing here ({})\n", to_string(node), why);
}

json to_json(const KeptVersion& kept) {
  json value = {{"version", json_version(kept.version)},
                {"written_ms", json_moment(written_at(kept.version))},
                {"deleted", kept.deleted},
                {"omitted", kept.omitted}};
  if (!kept.deleted && !kept.omitted) put_bytes(value, "value", kept.value.view());
  return value;
}

json silent_json(const std::map<NodeId, std::string>& silent) {
  json value = json::array();
  for (const auto& [node, why] : silent) value.push_back({{"node", node.value()}, {"why", why}});
  return value;
}

void print_json(const Losses& losses) {
  json value = {{"schema", "rift.conflicts/1"}, {"losses", json::array()}, {"silent", silent_json(losses.silent)}};
  for (const auto& [keyspace, loss, seen_by] : losses.reported) {
    json entry = {{"keyspace", keyspace},
                  {"loser", to_json(loss.loser)},
                  {"winner", to_json(loss.winner)},
                  {"seen_ms", json_moment(loss.seen_at)},
                  {"seen_by", json_nodes(seen_by)}};
    put_bytes(entry, "key", loss.key);
    value["losses"].push_back(std::move(entry));
  }
  write_json(value);
}

Exit conflicts(const Context& context, const ConflictsOptions& options) {
  const auto losses = wait_for(context.format, "all nodes", [&] { return gather(options); });
  if (!losses) {
    const bool is_down = losses.error().code == Code::unreachable;
    return show_error(context.format, losses.error(),
                      is_down ? try_cluster(options.target) : "rift status" + options.target.flag());
  }
  context.format == Format::json ? print_json(*losses) : print(*losses);
  return losses->silent.empty() ? Exit::done : Exit::not_done;
}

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
  if (keyspace == nullptr)
    return rift::fail(Code::unknown_keyspace, "no keyspace is called '" + options.keyspace + "'");
  if (options.key.empty() || options.key.size() > limits::key_bytes_max)
    return rift::fail(Code::invalid, "a key has 1 to 4096 bytes");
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
                    ? Result<KeyView>(rift::fail(Code::unreachable, "the map does not say where it is"))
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
  if (!view.found) return "nothing";
  const std::string what =
      view.deleted ? "a delete" : fmt::format("{} bytes, hash {:016x}", view.value_bytes, view.value_hash);
  if (mode == Mode::cp) return fmt::format("revision {}: {}", view.version.modify_revision.value(), what);
  return fmt::format("{} through {} (sequence {}): {}", moment_text(written_at(view.version)),
                     to_string(view.version.dot_node), view.version.dot_sequence, what);
}

std::string details_of(Mode mode, const KeyView& view) {
  std::string text;
  if (mode == Mode::cp) text += fmt::format("   applied to index {}", view.applied.value());
  if (view.expiry != WallTime()) text += fmt::format("   expires {}", moment_text(view.expiry));
  if (!view.hinted.empty()) text += fmt::format("   keeps a hint for {}", names_of(view.hinted));
  // The owners with a bulk hint that covers this version.
  if (!view.dirty.empty()) text += fmt::format("   owes everything since before it to {}", names_of(view.dirty));
  if (view.pending > 0) text += fmt::format("   {} requests under way in the partition", view.pending);
  return text;
}

void print_parts(topology::Merge merge, const std::vector<KeyView::Part>& parts) {
  const std::size_t hidden = parts.size() - std::min(parts.size(), shown_parts_max);
  if (hidden > 0) write_out("         {} older parts: -o json has them\n", hidden);
  for (const KeyView::Part& part : std::span(parts).subspan(hidden)) {
    write_out("         {} through {}: {}\n", moment_text(written_at({.hlc = part.hlc})), to_string(part.node),
              merge == topology::Merge::counter ? fmt::format("{:+}", part.delta) : json_text(part.value));
  }
}

void print(const InspectOptions& options, const KeyCopies& copies) {
  write_out("{}  {}\n", copies.partition, shown(options.key));
  const KeyView* newest = newest_of(copies);
  const bool merges = copies.merge != topology::Merge::lww;
  const KeyView* above = nullptr;
  std::size_t holders = 0, owners = copies.silent.size();
  for (const auto& [node, view] : copies.views) {
    // Two merged states may differ although their newest write is the same.
    const bool is_newest = newest != nullptr && view.found && view.version == newest->version &&
                           (!merges || view.value_hash == newest->value_hash);
    const bool is_owner = view.role != stand_in_role && view.role != joining_role;
    holders += is_newest && is_owner ? 1U : 0U;
    owners += is_owner ? 1U : 0U;
    const std::string mark = newest == nullptr || is_newest ? " " : "!";
    write_out("{} {:<4} {:<12} {}{}\n", mark, to_string(node), view.role.empty() ? "no replica" : view.role,
              state_of(copies.mode, view), details_of(copies.mode, view));
    if (above != nullptr && !view.parts.empty() && view.parts == above->parts) {
      write_out("         the same parts\n");
    } else {
      print_parts(copies.merge, view.parts);
    }
    above = &view;
  }
  for (const auto& [node, why] : copies.silent) write_out("? {:<4} does not answer ({})\n", to_string(node), why);
  for (const auto& [node, why] : copies.silent_others)
    write_out("? {:<4} does not answer, and may keep a copy for the owners ({})\n", to_string(node), why);
  if (newest == nullptr) {
    write_out("no owner that answers holds it\n");
  } else if (merges) {
    write_out("{} of {} owners hold the same state{}\n", holders, owners,
              holders < owners ? "; what the others hold will be merged with it" : "");
  } else if (copies.silent.empty()) {
    write_out("{} of {} owners hold the newest version\n", holders, owners);
  } else {
    write_out("{} of {} owners hold the newest version that was found; an owner that is silent may hold a newer one\n",
              holders, owners);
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
          {"role", view.role},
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

void add_conflicts(CLI::App& app, Context& context) {
  auto options = std::make_shared<ConflictsOptions>();
  CLI::App* verb = app.add_subcommand("conflicts", "Acknowledged writes that lost to one that had not seen them");
  verb->footer(
      "In an ap keyspace two sides of a cut accept writes of one key; afterwards the later one stays. What was thrown "
      "away\n"
      "so is kept for a day, both versions whole, and told here. Exit 2: a node did not answer.\n"
      "Examples:  rift conflicts\n           rift conflicts --ks carts cart:7 -o json");
  verb->add_option("key", options->key, "Of this key alone");
  verb->add_option("--ks", options->keyspace, "Of this keyspace alone");
  add_survey_target(*verb, options->target);
  add_format(*verb, context);
  verb->callback([&context, options] { context.exit = conflicts(context, *options); });

  auto inspect_options = std::make_shared<InspectOptions>();
  CLI::App* inspect_verb = app.add_subcommand("inspect", "One key as each of its owners holds it");
  inspect_verb->footer(
      "Asks every owner for its own copy: the version, who is owed it, what is under way. `!`: older than the newest.\n"
      "Siblings, sets and counters are shown with the writes that they consist of. There `!` means another state.\n"
      "Example:  rift inspect --ks carts cart:7");
  inspect_verb->add_option("key", inspect_options->key, "The key")->required();
  inspect_verb->add_option("--ks", inspect_options->keyspace, "Keyspace")->required();
  add_survey_target(*inspect_verb, inspect_options->target);
  add_format(*inspect_verb, context);
  inspect_verb->callback([&context, inspect_options] { context.exit = inspect(context, *inspect_options); });
}

}  // namespace rift::cli
