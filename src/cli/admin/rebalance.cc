#include "cli/admin/rebalance.h"

#include <cstdio>

#include <fmt/core.h>

#include "admin/moves.h"
#include "admin/rebalance.h"
#include "base/node_list.h"
#include "base/units.h"
#include "cli/common/fresh_view.h"
#include "cli/common/json_parts.h"
#include "cli/common/target.h"
#include "cli/common/ticker.h"
#include "cli/local/supervise.h"
#include "topology/regions.h"

namespace rift::cli {
namespace {

using admin::Rebalancing;

struct RebalanceOptions {
  Target target;
  std::string name;  // empty: all keyspaces
  bool dry_run = false;
  bool abort = false;
  bool no_wait = false;
  std::string limit = "60s";
};

// Such as " (then 2 in eu, 1 in us)". Empty without regions.
std::string spread_after(const topology::Catalog& map, const admin::Move& move) {
  if (!topology::has_regions(map)) return {};
  std::string text;
  for (const auto& [region, nodes] : topology::by_region(map, move.to))
    text += fmt::format("{}{} in {}", text.empty() ? "" : ", ", nodes.size(), region);
  return " (then " + text + ")";
}

std::string lines_of(const Rebalancing& rebalancing, const RebalanceOptions& options) {
  std::string text;
  for (const admin::Move& move : rebalancing.moves) {
    const std::string what =
        options.abort ? fmt::format("{} on {}", options.dry_run ? "would stay" : "stays", names_of(move.from))
                      : fmt::format("{} {}", options.dry_run ? "would move" : "moves",
                                    route_of(move) + spread_after(rebalancing.map, move));
    text += fmt::format("{:<16} {}\n", move.partition, what);
  }
  for (const auto& [name, why] : rebalancing.skipped) text += fmt::format("{:<16} is skipped: {}\n", name, why);
  return text;
}

std::string summary_of(const Rebalancing& rebalancing, const RebalanceOptions& options) {
  const std::size_t count = rebalancing.moves.size();
  if (count == 0 && !rebalancing.skipped.empty()) return "nothing moves";
  if (count == 0)
    return options.abort ? "no ap partition is moving" : "nothing to move: the replicas are spread evenly";
  const std::string moves = count == 1 ? "1 move" : fmt::format("{} moves", count);
  if (options.dry_run) return moves + "; nothing was changed: this was a dry run";
  if (options.abort) return moves + " aborted";
  if (options.no_wait)
    return fmt::format("{} started; to see the progress, run rift status{}", moves, options.target.flag());
  return moves + " finished";
}

std::string_view rebalancing_state(const Rebalancing& rebalancing, const RebalanceOptions& options) {
  if (options.dry_run) return "planned";
  if (options.abort) return "aborted";
  return options.no_wait && !rebalancing.moves.empty() ? "begun" : "finished";
}

Json move_json(const admin::Move& move) {
  return {{"keyspace", move.keyspace},
          {"partition", move.partition},
          {"from", json_nodes(move.from)},
          {"to", json_nodes(move.to)}};
}

Json rebalancing_json(const Rebalancing& rebalancing, const RebalanceOptions& options) {
  Json skipped = Json::array();
  for (const auto& [name, why] : rebalancing.skipped) skipped.push({{"keyspace", name}, {"why", why}});
  return {{"schema", "rift.keyspace_rebalance/1"},
          {"state", rebalancing_state(rebalancing, options)},
          {"dry_run", options.dry_run},
          {"map_epoch", json_number(rebalancing.map.epoch.value())},
          {"moves", Json::array_of(rebalancing.moves, move_json)},
          {"skipped", skipped}};
}

Result<topology::Catalog> finish_moves(const admin::Members& members, const Rebalancing& rebalancing) {
  std::set<std::string> keyspaces;
  for (const admin::Move& move : rebalancing.moves) keyspaces.insert(move.keyspace);
  if (keyspaces.empty()) return rebalancing.map;
  return await_moves(members, rebalancing.map, keyspaces);
}

Result<Rebalancing> begin_moves(const admin::Members& members, const RebalanceOptions& options) {
  using Moves = topology::KeyspaceAlteration::Moves;
  const admin::RebalanceRequest request{.keyspace = options.name,
                                        .moves = options.abort ? Moves::abort : Moves::rebalance};
  return admin::rebalance(members, request, options.dry_run ? admin::Run::dry : admin::Run::for_real);
}

Output run_rebalance(const RebalanceOptions& options, const Console& console) {
  const auto limit = parse_duration(options.limit);
  if (!limit) return refusal(limit.error(), "rift keyspace rebalance --limit 5m");
  const auto endpoints = endpoints_of(options.target);
  if (!endpoints) return refusal(endpoints.error(), unreachable_hint(options.target, endpoints.error()));
  const admin::Members members(await_fresh_view(*endpoints), *limit);
  auto rebalancing = begin_moves(members, options);
  if (!rebalancing) return refusal(rebalancing.error(), "rift keyspace ls" + options.target.flag());
  console.print(Output().text(lines_of(*rebalancing, options)));
  std::fflush(stdout);  // the wait may be long
  if (!options.dry_run && !options.abort && !options.no_wait) {
    auto finished = finish_moves(members, *rebalancing);
    if (!finished) {
      return refusal(finished.error(),
                     fmt::format("rift status{0}   |   rift keyspace rebalance --abort{0}", options.target.flag()));
    }
    rebalancing->map = std::move(*finished);
  }
  return Output(rebalancing_json(*rebalancing, options)).line("{}", summary_of(*rebalancing, options));
}

}  // namespace

Result<topology::Catalog> await_moves(const admin::Members& members, const topology::Catalog& changed,
                                      const std::set<std::string>& keyspaces) {
  Ticker ticker;
  return members.await_moves(changed, keyspaces, [&](const std::string& line) { ticker.show(line); });
}

Result<topology::Catalog> rebalance_all(const admin::Members& members) {
  const Rebalancing rebalancing = TRY(admin::rebalance(members, {}));
  say(stderr, lines_of(rebalancing, {}));
  return finish_moves(members, rebalancing);
}

void add_progress_limit(Command& command, std::string& limit) {
  command.add("--limit", limit, "Stop waiting after this time without progress").shows_default();
}

Command keyspace_rebalance_command() {
  Command command(
      {.name = "keyspace rebalance",
       .position = 20,
       .summary = "Spread the replicas evenly across the regions and members, online",
       .details = "Run this after adding or labelling nodes, or to restore ap replicas after losing one. The moves\n"
                  "continue even if this command is interrupted. node.repair_rate limits how fast they copy ap data.",
       .example = "rift keyspace rebalance carts --dry-run"});
  auto& options = command.runs(run_rebalance);
  command.add("keyspace", options.name, "Keyspace (default: all)").not_empty("all keyspaces").offers(Offer::keyspaces);
  command.add("--dry-run", options.dry_run, "Show the planned moves without starting them");
  command.add("--abort", options.abort,
              "Abort all moves of ap partitions, including those of `keyspace alter` and `members remove`. "
              "Partitions that have moved stay where they are");
  command.add("--no-wait", options.no_wait, "Return once the moves have started");
  add_progress_limit(command, options.limit);
  add_survey_target(command, options.target);
  command.add_format();
  return command;
}

}  // namespace rift::cli
