// `rift hints`: shows pending hints between the owners of ap keyspaces, or waits until they are
// delivered.
#include <algorithm>
#include <chrono>
#include <map>

#include <fmt/core.h>

#include "admin/members.h"
#include "admin/moves.h"
#include "base/plural.h"
#include "base/text.h"
#include "base/units.h"
#include "base/wall.h"
#include "cli/command/command.h"
#include "cli/common/await_until.h"
#include "cli/common/flags.h"
#include "cli/common/fresh_view.h"
#include "cli/common/json_parts.h"
#include "cli/common/target.h"
#include "cli/diagnose/report_parts.h"
#include "health/replica_state.h"

namespace rift::cli {
namespace {

using std::chrono::steady_clock;

std::string age_of(WallTime at) {
  const auto ms = (wall_now() - at).count();
  if (ms < 120'000) return fmt::format("{:.1f} s", static_cast<double>(std::max<std::int64_t>(ms, 0)) / 1000);
  if (ms < 7'200'000) return fmt::format("{} min", ms / 60'000);
  return fmt::format("{} h", ms / 3'600'000);
}

std::string size_of(std::uint64_t bytes) {
  if (bytes < 10'240) return fmt::format("{} B", bytes);
  if (bytes < 10'485'760) return fmt::format("{} KiB", bytes / 1024);
  return fmt::format("{} MiB", bytes / 1'048'576);
}

struct HintsOptions {
  Target target;
  std::string keyspace;
  std::string await;
};

// The hints that one node keeps for one owner, summed over the partitions of a keyspace.
struct HintsBetween {
  std::string keyspace;
  NodeId from;
  PendingHints pending;
};

struct HintReport {
  std::vector<HintsBetween> entries;
  // Requests that some owner has not answered yet. They may end as hints.
  std::uint64_t under_way = 0;
  std::map<NodeId, std::string> silent;  // nodes that did not answer: their hints are unknown
  std::size_t moving = 0;                // partitions
  std::uint64_t keys_left = 0;           // to deliver, by an estimate that includes bulk hints
  // By keyspace and node, the partitions that it keeps without owning them and without a hint.
  std::map<std::pair<std::string, NodeId>, std::size_t> handing_over;
  bool is_clear() const {
    return entries.empty() && under_way == 0 && silent.empty() && moving == 0 && handing_over.empty();
  }
};

void add(const HintsBetween& more, std::vector<HintsBetween>& all) {
  const auto same = std::find_if(all.begin(), all.end(), [&](const HintsBetween& known) {
    return known.keyspace == more.keyspace && known.from == more.from && known.pending.target == more.pending.target;
  });
  if (same == all.end()) return all.push_back(more);
  const auto earlier = [](WallTime a, WallTime b) {  // WallTime(): there is none
    if (a == WallTime() || b == WallTime()) return std::max(a, b);
    return std::min(a, b);
  };
  same->pending.keys += more.pending.keys;
  same->pending.bytes += more.pending.bytes;
  same->pending.oldest = earlier(same->pending.oldest, more.pending.oldest);
  same->pending.dirty_since = earlier(same->pending.dirty_since, more.pending.dirty_since);
}

bool is_asked_for(const HintsOptions& options, const admin::Group& group) {
  return group.mode == Mode::ap && (options.keyspace.empty() || group.keyspace == options.keyspace);
}

Result<HintReport> look(const HintsOptions& options, const std::vector<std::string>& endpoints) {
  const auto survey = TRY(admin::Members(endpoints).survey());
  const topology::Keyspace* named =
      options.keyspace.empty() ? nullptr : TRY(keyspace_in(survey.catalog, options.keyspace));
  if (named != nullptr && named->mode == Mode::cp)
    return rift::fail(Code::invalid, "'" + named->name + "' is a cp keyspace: only ap keyspaces use hinted handoff");
  HintReport report;
  for (const admin::Group& group : survey.groups) {
    if (!is_asked_for(options, group)) continue;
    report.moving += next_owners_of(survey, group).empty() ? 0U : 1U;
    for (const NodeId owner : group.owners) {
      const auto& reply = survey.nodes.at(owner);
      if (!reply) report.silent[owner] = reply.error().detail;
      report.keys_left += keys_to_deliver(survey, group, owner);
    }
    for (const auto& [node, reply] : survey.nodes) {  // fallback replicas hold hints for owners
      const bool may_keep =
          topology::may_be_fallback(survey.catalog, survey.catalog.keyspaces.at(group.keyspace), node);
      if (!reply && may_keep) report.silent[node] = reply.error().detail;
    }
    for (const auto& [node, replica] : group.replicas) {
      report.under_way += replica.pending;
      if (replica.role == ReplicaRole::fallback && replica.debts.empty()) ++report.handing_over[{group.keyspace, node}];
      for (const PendingHints& pending : replica.debts)
        add({.keyspace = group.keyspace, .from = node, .pending = pending}, report.entries);
    }
  }
  return report;
}

std::string pending_hints_text(const PendingHints& pending) {
  std::string text;
  if (pending.keys > 0) {
    text = fmt::format("{}, oldest {} ago, {}", counted(pending.keys, "key"), age_of(pending.oldest),
                       size_of(pending.bytes));
  }
  if (pending.dirty_since == WallTime()) return text;
  // One millisecond stands for "since the beginning": zero means that there is no bulk hint.
  const bool is_all = pending.dirty_since <= WallTime() + WallTime::duration(1);
  if (!text.empty()) text += "; and ";
  return text + (is_all ? "all its data" : "all writes of the last " + age_of(pending.dirty_since));
}

void add_hints_text(Output& output, const HintReport& report) {
  for (const auto& [keyspace, from, pending] : report.entries) {
    output.line("{:<16} {} has pending hints for {}: {}", keyspace, to_string(from), to_string(pending.target),
                pending_hints_text(pending));
  }
  for (const auto& [where, partitions] : report.handing_over) {
    output.line("{:<16} {} is handing off its data for {}", where.first, to_string(where.second),
                counted(partitions, "partition"));
  }
  if (report.entries.empty()) output.line("no pending hints{}", report.silent.empty() ? "" : " on the reachable nodes");
  if (report.moving > 0)
    output.line("{} moving; to see the progress, run rift status", counted(report.moving, "partition"));
  if (report.under_way > 0)
    output.line("{} in flight", counted_ungrouped(report.under_way, "request is", "requests are"));
  for (const auto& [node, why] : report.silent)
    output.line("{:<16} {} is unreachable, so its pending hints are unknown ({})", "", to_string(node), why);
}

Json to_json(const HintReport& report) {
  Json owed = Json::array();
  for (const auto& [keyspace, from, pending] : report.entries) {
    owed.push({{"keyspace", keyspace},
               {"from", from.value()},
               {"to", pending.target.value()},
               {"keys", json_number(pending.keys)},
               {"bytes", json_number(pending.bytes)},
               {"oldest_ms", json_moment(pending.oldest)},
               {"dirty_since_ms", json_moment(pending.dirty_since)}});
  }
  Json handing_over = Json::array();
  for (const auto& [where, partitions] : report.handing_over)
    handing_over.push({{"keyspace", where.first}, {"node", where.second.value()}, {"partitions", partitions}});
  return {{"schema", "rift.hints/1"},
          {"owed", owed},
          {"under_way", json_number(report.under_way)},
          {"moving", report.moving},
          {"handing_over", handing_over},
          {"silent", silent_json(report.silent)}};
}

std::string hints_summary(const HintReport& report, const std::string& time_left) {
  if (report.moving > 0) return counted(report.moving, "partition") + " moving";
  if (!report.handing_over.empty()) return "former replicas are handing off their data";
  if (!report.silent.empty()) return counted(report.silent.size(), "node is", "nodes are") + " unreachable";
  if (report.keys_left > 0) return fmt::format("{} to deliver{}", counted(report.keys_left, "key"), time_left);
  if (!report.entries.empty()) return "hints are pending, but none is being delivered; see rift doctor";
  return counted(report.under_way, "request is", "requests are") + " in flight";
}

Output run_hints(const HintsOptions& options, const Console&) {
  const bool waits = !options.await.empty();
  const Duration limit = waits ? TRY(parse_duration(options.await)) : Duration::zero();
  const auto configured = endpoints_of(options.target);
  if (!configured) return refusal(configured.error(), "rift status" + options.target.flag());
  const auto deadline = steady_clock::now() + limit;
  const auto endpoints = await_fresh_view(*configured);
  admin::TimeLeft time_left;
  const auto progress = [&](const HintReport& seen) {
    return hints_summary(seen, time_left.describe(seen.keys_left, Time(steady_clock::now().time_since_epoch())));
  };
  const auto report = await_until(
      deadline, [&] { return look(options, endpoints); }, &HintReport::is_clear, progress);
  if (!report) return refusal(report.error(), "rift status" + options.target.flag());
  Output output(to_json(*report));
  add_hints_text(output, *report);
  if (waits && !report->is_clear()) {
    output.note("gave up after {}", options.await);
    output.exit = Exit::not_done;
  }
  return output;
}

}  // namespace

Command hints_command() {
  Command command(
      {.name = "hints",
       .group = HelpGroup::diagnose,
       .position = 60,
       .summary = "Show the pending hints of ap keyspaces (hinted handoff)",
       .details =
           "When a replica misses a write, another node stores a hint and delivers it once the replica is reachable.\n"
           "If there are too many hints, one bulk hint covers all writes since a point in time.\n"
           "Examples:  rift hints\n"
           "           rift hints --ks carts --await 30s   (exits with 2 on timeout)"});
  auto& options = command.runs(run_hints);
  command.add("--ks", options.keyspace, "Show only this keyspace").offers(Offer::keyspaces);
  command
      .add("--await", options.await,
           "Wait up to this long until no hints or moves are pending and all replicas are reachable")
      .checked_by(is_duration);
  add_survey_target(command, options.target);
  command.add_format();
  return command;
}

}  // namespace rift::cli
