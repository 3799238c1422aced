// `rift doctor`: examines a running cluster, and names the cause and the remedy of each trouble.
#include <algorithm>
#include <array>
#include <iterator>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "admin/diagnosis.h"
#include "admin/outsiders.h"
#include "cli/common/fresh_view.h"
#include "cli/common/json_parts.h"
#include "cli/common/target.h"
#include "cli/common/wait_line.h"
#include "cli/data/data_hints.h"

namespace rift::cli {
namespace {

Exit examine_cluster(const Context& context, const Target& target) {
  std::vector<admin::Diagnosis> diagnoses;
  const auto survey = wait_for(context.format, "the nodes", [&]() -> Result<admin::Survey> {
    const auto endpoints = TRY(endpoints_of(target));
    admin::Survey seen = TRY(fresh_survey(endpoints));
    diagnoses = admin::diagnose_outsiders(endpoints, seen.catalog);
    return seen;
  });
  if (!survey) return show_connect_error(context, target, survey.error());
  for (const auto& [node, reply] : survey->nodes) {
    if (!reply && reply.error().code == Code::denied)
      return show_error(context.format, {Code::denied, to_string(node) + ": " + reply.error().detail});
  }
  std::ranges::move(admin::diagnose(*survey), std::back_inserter(diagnoses));
  constexpr std::array severities = {"ok", "warning", "problem"};
  auto findings = nlohmann::ordered_json::array();
  bool has_problem = false;
  for (const admin::Diagnosis& found : diagnoses) {
    const char* severity = severities.at(static_cast<std::size_t>(found.severity));
    has_problem = has_problem || found.severity == admin::Diagnosis::Severity::problem;
    findings.push_back(
        {{"topic", found.topic}, {"severity", severity}, {"cause", found.cause}, {"remedy", found.remedy}});
    if (context.format == Format::json) continue;
    write_out("{:<8} {:<13} {}\n", severity, found.topic, found.cause);
    if (!found.remedy.empty()) write_out("{:>21}  {}\n", "try", found.remedy);
  }
  if (context.format == Format::json) write_json({{"schema", "rift.doctor/1"}, {"findings", findings}});
  return has_problem ? Exit::not_done : Exit::done;
}

}  // namespace

void add_doctor(CLI::App& app, Context& context) {
  const auto target = std::make_shared<Target>();
  CLI::App* verb =
      app.add_subcommand("doctor", "Check nodes, network, disks, clocks, certificates and replicas, and suggest fixes");
  verb->footer("Example:  rift doctor   (exits with 2 if it finds a problem)");
  add_survey_target(*verb, *target);
  add_format(*verb, context);
  verb->callback([&context, target] { context.exit = examine_cluster(context, *target); });
}

}  // namespace rift::cli
