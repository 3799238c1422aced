#include "cli/diagnose/upkeep_parts.h"

#include <chrono>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "cli/common/fresh_view.h"
#include "cli/common/json_parts.h"
#include "cli/common/output.h"
#include "cli/local/supervise.h"

namespace rift::cli {
namespace {

using json = nlohmann::ordered_json;

}  // namespace

Result<admin::Survey> survey_for(const UpkeepOptions& options) {
  const auto endpoints = TRY(endpoints_of(options.target));
  admin::Survey survey = TRY(admin::Members(await_fresh_view(endpoints)).survey());
  if (!options.keyspace.empty() && survey.catalog.find(options.keyspace) == nullptr)
    return rift::fail(Code::unknown_keyspace, "there is no keyspace '" + options.keyspace + "'");
  return survey;
}

Exit show_upkeep_error(const Context& context, const UpkeepOptions& options, const Error& error) {
  const bool is_unreachable = error.code == Code::unreachable;
  return show_error(
      context.format, error,
      is_unreachable ? unreachable_hint(options.target, error) : "rift keyspace ls" + options.target.flag());
}

json json_staleness(const admin::Staleness& staleness) {
  json value = {{"sampled", json_number(staleness.sampled)},
                {"unchecked", json_number(staleness.unchecked)},
                {"stale", json_number(staleness.stale)},
                {"by_age", json::array()},
                {"by_versions", json::array()}};
  for (std::size_t i = 0; i < staleness.by_age.size(); ++i) {
    const json bound = i + 1 == staleness.by_age.size() ? json() : json(to_milliseconds(stale_ages[i].most));
    value["by_age"].push_back({{"up_to_ms", bound}, {"reads", json_number(staleness.by_age[i])}});
  }
  for (std::size_t i = 0; i < staleness.by_versions.size(); ++i) {
    const json bound = i + 1 == staleness.by_versions.size() ? json() : json(stale_versions[i].most);
    value["by_versions"].push_back({{"up_to", bound}, {"reads", json_number(staleness.by_versions[i])}});
  }
  return value;
}

}  // namespace rift::cli
