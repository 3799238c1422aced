// The part of Members that collects the status of all members.
#include <algorithm>
#include <future>
#include <thread>

#include "admin/kept_connections.h"
#include "admin/members.h"
#include "health/fresh_survey.h"
#include "topology/owners.h"

namespace rift::admin {
namespace {

// A silent node may take seconds to fail, so one question waits for it only once.
health::Reports silent_in(const Survey& survey) {
  health::Reports silent;
  for (const auto& [node, reply] : survey.nodes) {
    if (!reply) silent.emplace(node, reply);
  }
  return silent;
}

}  // namespace

std::vector<NodeId> best_informed_first(const Survey& survey) {
  std::vector<NodeId> nodes;
  for (const auto& [node, member] : survey.catalog.members) nodes.push_back(node);
  std::ranges::stable_sort(nodes, std::greater(), [&](NodeId node) {
    const NodeStatus* status = survey.status(node);
    return status == nullptr ? std::pair<MapEpoch, std::size_t>() : std::pair(status->epoch, status->reachable.size());
  });
  return nodes;
}

Members Members::best_informed(const Survey& seen) {
  std::vector<std::string> addresses;
  for (const NodeId node : best_informed_first(seen)) {
    if (topology::is_active(seen.catalog, node)) addresses.push_back(seen.catalog.member(node)->client_address);
  }
  return Members(std::move(addresses));
}

Result<Survey> Members::survey() const { return with_newest_map(survey_of(TRY(catalog()))); }

Result<Survey> Members::survey_since(const topology::Catalog& changed) const {
  const topology::Catalog first = TRY(catalog());
  return with_newest_map(survey_of(first.epoch < changed.epoch ? changed : first));
}

Result<Survey> Members::fresh_survey(Time question) const {
  const auto now = [] { return Time(std::chrono::steady_clock::now().time_since_epoch()); };
  health::FreshSurvey fresh(question);
  Survey seen{.catalog = TRY(catalog()), .nodes = {}, .groups = {}};
  while (true) {
    const Time begun = now();
    seen = with_newest_map(survey_of(seen.catalog, silent_in(seen)));
    if (fresh.accepts(seen, {.begun = begun, .ended = now()})) return seen;
    std::this_thread::sleep_for(health::FreshSurvey::period);
  }
}

// The first endpoint may be cut off, or leaving. So go by the newest map that any member reports.
Survey Members::with_newest_map(Survey seen) const {
  topology::Catalog newest = seen.catalog;
  for (const auto& [node, reply] : seen.nodes) {
    if (!reply || reply->status.epoch <= newest.epoch) continue;
    if (auto newer = for_statuses_->ask(seen.catalog.member(node)->client_address, &AdminClient::catalog))
      newest = std::move(*newer);
  }
  if (newest.epoch == seen.catalog.epoch) return seen;
  return survey_of(std::move(newest));
}

Survey Members::survey_of(topology::Catalog map, health::Reports known) const {
  const auto ask = [&](const topology::Member& member) -> Result<StatusReply> {
    StatusReply reply = TRY(for_statuses_->ask(member.client_address, &AdminClient::status));
    TRY(check_identity(reply.status.identity, member, map.cluster));
    return reply;
  };
  std::map<NodeId, std::future<Result<StatusReply>>> asked;
  for (const auto& [node, member] : map.members) {
    if (!known.contains(node)) asked[node] = std::async(ask, member);
  }
  for (auto& [node, reply] : asked) known.emplace(node, reply.get());
  return health::make_survey(std::move(map), std::move(known));
}

}  // namespace rift::admin
