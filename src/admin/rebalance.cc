#include "admin/rebalance.h"

#include <fmt/format.h>

namespace rift::admin {
namespace {

using Moves = topology::KeyspaceAlteration::Moves;

std::vector<std::string> keyspaces_of(const topology::Catalog& map, const RebalanceRequest& request) {
  if (!request.keyspace.empty()) return {request.keyspace};
  std::vector<std::string> names;
  for (const auto& [name, keyspace] : map.keyspaces) {
    const bool applies =
        request.moves == Moves::abort ? keyspace.mode == Mode::ap : keyspace.id != topology::system_keyspace;
    if (applies) names.push_back(name);
  }
  return names;
}

}  // namespace

Result<Rebalancing> rebalance(const topology::Catalog& map, const RebalanceRequest& request, const Alter& alter) {
  Rebalancing result{.map = map};
  for (const std::string& name : keyspaces_of(map, request)) {
    auto altered = alter({.name = name, .read = {}, .write = {}, .moves = request.moves});
    if (!altered) {
      const Error& error = altered.error();
      if (request.keyspace.empty() && (error.code == Code::invalid || error.code == Code::unknown_keyspace)) {
        result.skipped[name] = error.detail;
        continue;
      }
      if (result.moves.empty()) return Failed(error);
      return rift::fail(
          Code::timeout,
          fmt::format("some keyspaces were already changed, but keyspace {} failed: {}; repeat the command", name,
                      error.detail));
    }
    const topology::Keyspace* before = result.map.find(name);
    const topology::Keyspace* after = request.moves == Moves::abort ? before : altered->find(name);
    if (after != nullptr) {
      for (Move& move : moves_between(before != nullptr ? *before : *after, *after))
        result.moves.push_back(std::move(move));
    }
    result.map = std::move(*altered);
  }
  return result;
}

Result<Rebalancing> plan_rebalance(const topology::Catalog& map, const RebalanceRequest& request) {
  topology::Catalog planned = map;
  Rebalancing plan = TRY(rebalance(map, request, [&](const auto& change) -> Result<topology::Catalog> {
    auto altered = topology::alter_keyspace(planned, change);
    if (altered) planned = *altered;
    return altered;
  }));
  plan.map = map;
  return plan;
}

}  // namespace rift::admin
