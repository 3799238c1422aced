#include "cli/diagnose/upkeep_parts.h"

#include "cli/common/fresh_view.h"
#include "cli/common/json_parts.h"
#include "cli/diagnose/report_parts.h"
#include "cli/local/supervise.h"

namespace rift::cli {

Result<admin::Survey> survey_for(const Target& target, const std::string& keyspace) {
  const auto endpoints = TRY(endpoints_of(target));
  admin::Survey survey = TRY(admin::Members(await_fresh_view(endpoints)).survey());
  if (!keyspace.empty()) TRY(keyspace_in(survey.catalog, keyspace));
  return survey;
}

Output upkeep_refusal(const Target& target, const Error& error) {
  const bool is_unreachable = error.code == Code::unreachable;
  return refusal(error, is_unreachable ? unreachable_hint(target, error) : "rift keyspace ls" + target.flag());
}

Json json_staleness(const admin::Staleness& staleness) {
  Json by_age = Json::array();
  for (std::size_t i = 0; i < staleness.by_age.size(); ++i) {
    const Json bound = i + 1 == staleness.by_age.size() ? Json() : Json(to_milliseconds(stale_ages[i].most));
    by_age.push({{"up_to_ms", bound}, {"reads", json_number(staleness.by_age[i])}});
  }
  Json by_versions = Json::array();
  for (std::size_t i = 0; i < staleness.by_versions.size(); ++i) {
    const Json bound = i + 1 == staleness.by_versions.size() ? Json() : Json(stale_versions[i].most);
    by_versions.push({{"up_to", bound}, {"reads", json_number(staleness.by_versions[i])}});
  }
  return {{"sampled", json_number(staleness.sampled)},
          {"unchecked", json_number(staleness.unchecked)},
          {"stale", json_number(staleness.stale)},
          {"by_age", by_age},
          {"by_versions", by_versions}};
}

}  // namespace rift::cli
