// The part of Members that collects the status of all members.
#include <algorithm>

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

Members Members::best_informed(const Survey& seen) const {
  std::vector<std::string> addresses;
  for (const NodeId node : best_informed_first(seen)) {
    if (topology::is_active(seen.catalog, node)) addresses.push_back(seen.catalog.member(node)->client_address);
  }
  return Members(std::move(addresses), limit_, calls_);
}

Result<Survey> Members::survey() const { return with_newest_map(survey_of(TRY(catalog()))); }

Result<Survey> Members::survey_since(const topology::Catalog& changed) const {
  const topology::Catalog first = TRY(catalog());
  return with_newest_map(survey_of(first.epoch < changed.epoch ? changed : first));
}

Result<Survey> Members::fresh_survey(Time question) const {
  health::FreshSurvey fresh(question);
  Survey seen{.catalog = TRY(catalog()), .nodes = {}, .groups = {}};
  while (true) {
    const Time begun = calls_->now();
    seen = with_newest_map(survey_of(seen.catalog, silent_in(seen)));
    if (fresh.accepts(seen, {.begun = begun, .ended = calls_->now()})) return seen;
    calls_->wait(health::FreshSurvey::period);
  }
}

Result<Survey> Members::survey_of_links() const {
  const Time question = calls_->now();
  Survey seen = TRY(survey());
  const auto answers = [](const auto& report) { return report.second.has_value(); };
  const auto reaches_all = [&, up = std::ranges::count_if(seen.nodes, answers)](const auto& report) {
    return !report.second || std::ssize(report.second->status.reachable) >= up;
  };
  if (std::ranges::all_of(seen.nodes, reaches_all)) return seen;
  return fresh_survey(question);
}

// The first endpoint may be cut off, or leaving. So go by the newest map that any member reports.
Survey Members::with_newest_map(Survey seen) const {
  topology::Catalog newest = seen.catalog;
  for (const auto& [node, reply] : seen.nodes) {
    if (!reply || reply->status.epoch <= newest.epoch) continue;
    if (auto newer = calls_->catalog(seen.catalog.member(node)->client_address, Calls::Wait::brief))
      newest = std::move(*newer);
  }
  if (newest.epoch == seen.catalog.epoch) return seen;
  return survey_of(std::move(newest));
}

Survey Members::survey_of(topology::Catalog map, health::Reports known) const {
  std::vector<const topology::Member*> asked;
  std::vector<std::string> addresses;
  for (const auto& [node, member] : map.members) {
    if (known.contains(node)) continue;
    asked.push_back(&member);
    addresses.push_back(member.client_address);
  }
  std::vector<Result<StatusReply>> replies = calls_->statuses(addresses);
  for (std::size_t i = 0; i < asked.size(); ++i) {
    if (replies[i]) {
      if (const auto same = check_identity(replies[i]->status.identity, *asked[i], map.cluster); !same)
        replies[i] = Failed(same.error());
    }
    known.emplace(asked[i]->node, std::move(replies[i]));
  }
  return health::make_survey(std::move(map), std::move(known));
}

}  // namespace rift::admin
