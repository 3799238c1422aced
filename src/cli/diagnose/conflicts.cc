// `rift conflicts`: writes that last-writer-wins has discarded although the writer of the winner
// had not seen them, collected from the ledgers of all nodes.
#include <algorithm>
#include <map>

#include <fmt/core.h>

#include "admin/members.h"
#include "base/difference.h"
#include "base/limits.h"
#include "base/node_list.h"
#include "base/text.h"
#include "cli/command/command.h"
#include "cli/common/json_parts.h"
#include "cli/common/target.h"
#include "cli/data/data_hints.h"
#include "cli/diagnose/report_parts.h"
#include "client/admin.h"

namespace rift::cli {
namespace {

constexpr std::size_t pages_max = 1'000;  // of one ledger, whose size limit is far lower

std::string shown(const KeptVersion& kept, const KeptVersion& other) {
  const std::string_view value = kept.value.view();
  const bool is_long = std::max(value.size(), other.value.size()) > shown_bytes_max;
  const std::string what =
      kept.deleted ? "tombstone"
      : kept.omitted
          ? "(value too large for the log)"
          : quoted_start(is_long ? from_difference(value, other.value.view()) : std::string(value), value.size());
  return fmt::format("{}   written {} via {}", what, moment_text(written_at(kept.version)),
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

// By partition, key, incarnation and sequence. The id needs no node: half of the bits of an
// incarnation are random, so two nodes hardly ever have the same one.
using LossesById = std::map<std::tuple<PartitionId, std::string, std::uint64_t, std::uint64_t>, ReportedLoss>;

// Reads one node's ledger into `all`, which merges what several nodes report about one lost write.
Result<void> read_ledger(const topology::Member& member, const std::string& keyspace, const std::string& only_key,
                         LossesById& all) {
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
    if (page.next <= cursor)
      return rift::fail(Code::corruption, "the node returned a page cursor that does not advance");
    cursor = std::move(page.next);
  }
  return {};
}

Result<Losses> gather(const ConflictsOptions& options) {
  const auto endpoints = TRY(endpoints_of(options.target));
  const auto catalog = TRY(admin::Members(endpoints).catalog());
  const topology::Keyspace* named = options.keyspace.empty() ? nullptr : TRY(keyspace_in(catalog, options.keyspace));
  if (named != nullptr && named->mode == Mode::cp)
    return rift::fail(Code::invalid,
                      "'" + named->name + "' is a cp keyspace: its writes are linearizable, so it has no conflicts");
  Losses losses;
  LossesById all;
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
void add_losses_text(Output& output, const Losses& losses) {
  for (const auto& [keyspace, loss, seen_by] : losses.reported) {
    output.line("{}  {}", keyspace, quoted_start(loss.key));
    output.line("  lost   {}", shown(loss.loser, loss.winner));
    output.line("  kept   {}", shown(loss.winner, loss.loser));
    output.line("  found  {} on {}", moment_text(loss.seen_at), names_of(seen_by));
  }
  if (losses.reported.empty()) {
    output.line("no lost writes in the last 24 hours{}", losses.silent.empty() ? "" : " on the reachable nodes");
  } else {
    output.line("{} lost to concurrent writes; to restore a lost value, write it again",
                counted(losses.reported.size(), "acknowledged write"));
  }
  for (const auto& [node, why] : losses.silent)
    output.line("{} is unreachable, so its lost-write log is not included ({})", to_string(node), why);
}

Json to_json(const KeptVersion& kept) {
  Json value = {{"version", json_version(kept.version)},
                {"written_ms", json_moment(written_at(kept.version))},
                {"deleted", kept.deleted},
                {"omitted", kept.omitted}};
  if (!kept.deleted && !kept.omitted) put_bytes(value, "value", kept.value.view());
  return value;
}

Json reported_loss_json(const ReportedLoss& reported) {
  Json entry = {{"keyspace", reported.keyspace},
                {"loser", to_json(reported.loss.loser)},
                {"winner", to_json(reported.loss.winner)},
                {"seen_ms", json_moment(reported.loss.seen_at)},
                {"seen_by", json_nodes(reported.seen_by)}};
  put_bytes(entry, "key", reported.loss.key);
  return entry;
}

Output run_conflicts(const ConflictsOptions& options, const Console& console) {
  const auto losses = console.wait_for("all nodes", [&] { return gather(options); });
  if (!losses) {
    const bool is_down = losses.error().code == Code::unreachable;
    return refusal(losses.error(), is_down ? try_cluster(options.target) : "rift status" + options.target.flag());
  }
  Output output(losses->silent.empty() ? Exit::done : Exit::not_done);
  add_losses_text(output, *losses);
  output.json({{"schema", "rift.conflicts/1"},
               {"losses", Json::array_of(losses->reported, reported_loss_json)},
               {"silent", silent_json(losses->silent)}});
  return output;
}

}  // namespace

Command conflicts_command() {
  Command command(
      {.name = "conflicts",
       .group = HelpGroup::diagnose,
       .position = 80,
       .summary = "List acknowledged writes that were overwritten by concurrent writes",
       .details =
           "When clients write the same ap key concurrently, such as during a network partition, the last write wins.\n"
           "Each node keeps both versions in its lost-write log for a day. Exits with 2 if a node is unreachable.\n"
           "Examples:  rift conflicts\n"
           "           rift conflicts --ks carts cart:7 -o json"});
  auto& options = command.runs(run_conflicts);
  command.add("key", options.key, "Show only this key");
  command.add("--ks", options.keyspace, "Show only this keyspace").offers(Offer::keyspaces);
  add_survey_target(command, options.target);
  command.add_format();
  return command;
}

}  // namespace rift::cli
