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

Alter alter_copy_of(const topology::Catalog& map) {
  return [planned = map](const topology::KeyspaceAlteration& change) mutable {
    auto altered = topology::alter_keyspace(planned, change);
    if (altered) planned = *altered;
    return altered;
  };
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

// An abort is the way out of a move that blocks requests, so nothing stops it.
Result<Rebalancing> rebalance(const Members& members, const RebalanceRequest& request, Run run) {
  const Survey survey = TRY(members.survey_of_links());
  const Alter alter = run == Run::dry ? alter_copy_of(survey.catalog) : std::bind_front(&Members::alter, &members);
  Survey planned = survey;
  const auto alter_if_safe = [&](const auto& change) -> Result<topology::Catalog> {
    if (change.moves != Moves::abort) TRY(check_keeps_service(planned, change));
    auto altered = alter(change);
    // The next keyspace is placed by the load that this one leaves.
    if (auto next = topology::alter_keyspace(planned.catalog, change); altered && next)
      planned.catalog = std::move(*next);
    return altered;
  };
  Rebalancing done = TRY(rebalance(survey.catalog, request, alter_if_safe));
  if (run == Run::dry) done.map = survey.catalog;
  return done;
}

}  // namespace rift::admin
