#include "cli/admin/rebalance.h"

#include <fmt/core.h>
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "admin/moves.h"
#include "admin/rebalance.h"
#include "base/node_list.h"
#include "cli/common/empty_word.h"
#include "cli/common/fresh_view.h"
#include "cli/common/json_parts.h"
#include "cli/common/target.h"
#include "cli/common/ticker.h"
#include "cli/local/supervise.h"
#include "topology/regions.h"

namespace rift::cli {
namespace {

using json = nlohmann::ordered_json;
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

void print_json(const Rebalancing& rebalancing, const RebalanceOptions& options) {
  const bool is_begun = options.no_wait && !rebalancing.moves.empty();
  json value = {{"schema", "rift.keyspace_rebalance/1"},
                {"state", options.abort ? "aborted"
                          : is_begun    ? "begun"
                                        : "finished"},
                {"dry_run", options.dry_run},
                {"map_epoch", json_number(rebalancing.map.epoch.value())},
                {"moves", json::array()},
                {"skipped", json::array()}};
  if (options.dry_run) value["state"] = "planned";
  for (const admin::Move& move : rebalancing.moves) {
    value["moves"].push_back({{"keyspace", move.keyspace},
                              {"partition", move.partition},
                              {"from", json_nodes(move.from)},
                              {"to", json_nodes(move.to)}});
  }
  for (const auto& [name, why] : rebalancing.skipped) value["skipped"].push_back({{"keyspace", name}, {"why", why}});
  write_json(value);
}

Result<topology::Catalog> finish(const admin::Members& members, const Rebalancing& rebalancing) {
  std::set<std::string> keyspaces;
  for (const admin::Move& move : rebalancing.moves) keyspaces.insert(move.keyspace);
  if (keyspaces.empty()) return rebalancing.map;
  return await_moves(members, rebalancing.map, keyspaces);
}

Result<Rebalancing> begin(const admin::Members& members, const RebalanceOptions& options) {
  using Moves = topology::KeyspaceAlteration::Moves;
  const admin::RebalanceRequest request{.keyspace = options.name,
                                        .moves = options.abort ? Moves::abort : Moves::rebalance};
  return admin::rebalance(members, request, options.dry_run ? admin::Run::dry : admin::Run::for_real);
}

Exit rebalance(const Context& context, const RebalanceOptions& options) {
  const auto limit = parse_duration(options.limit);
  if (!limit) return show_error(context.format, limit.error(), "rift keyspace rebalance --limit 5m");
  const auto endpoints = endpoints_of(options.target);
  if (!endpoints)
    return show_error(context.format, endpoints.error(), unreachable_hint(options.target, endpoints.error()));
  const admin::Members members(await_fresh_view(*endpoints), *limit);
  auto rebalancing = begin(members, options);
  if (!rebalancing) return show_error(context.format, rebalancing.error(), "rift keyspace ls" + options.target.flag());
  if (context.format == Format::text) {
    put_out(lines_of(*rebalancing, options));
    std::fflush(stdout);  // the wait may be long
  }
  if (!options.dry_run && !options.abort && !options.no_wait) {
    auto finished = finish(members, *rebalancing);
    if (!finished) {
      return show_error(context.format, finished.error(),
                        fmt::format("rift status{0}   |   rift keyspace rebalance --abort{0}", options.target.flag()));
    }
    rebalancing->map = std::move(*finished);
  }
  context.format == Format::json ? print_json(*rebalancing, options)
                                 : write_out("{}\n", summary_of(*rebalancing, options));
  return Exit::done;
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
  return finish(members, rebalancing);
}

void add_rebalance(CLI::App& keyspace, Context& context) {
  auto options = std::make_shared<RebalanceOptions>();
  CLI::App* verb =
      keyspace.add_subcommand("rebalance", "Spread the replicas evenly across the regions and members, online");
  verb->footer(
      "Run this after adding or labelling nodes, or to restore ap replicas after losing one. The moves\n"
      "continue even if this command is interrupted. node.repair_rate limits how fast they copy ap data.\n"
      "Example:  rift keyspace rebalance carts --dry-run");
  refuse_empty(verb->add_option("keyspace", options->name, "Keyspace (default: all)"), "all keyspaces");
  verb->add_flag("--dry-run", options->dry_run, "Show the planned moves without starting them");
  verb->add_flag("--abort", options->abort,
                 "Abort all moves of ap partitions, including those of `keyspace alter` and `members remove`. "
                 "Partitions that have moved stay where they are");
  verb->add_flag("--no-wait", options->no_wait, "Return once the moves have started");
  verb->add_option("--limit", options->limit, limit_without_progress)->capture_default_str();
  add_survey_target(*verb, options->target);
  add_format(*verb, context);
  verb->callback([&context, options] { context.exit = rebalance(context, *options); });
}

}  // namespace rift::cli
