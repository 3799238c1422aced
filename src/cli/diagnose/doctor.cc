// `rift doctor`: examines a running cluster, and names the cause and the remedy of each trouble.
#include <algorithm>
#include <array>
#include <iterator>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "admin/diagnosis.h"
#include "admin/outsiders.h"
#include "base/node_list.h"
#include "cli/common/fresh_view.h"
#include "cli/common/json_parts.h"
#include "cli/common/target.h"
#include "cli/common/wait_line.h"
#include "cli/data/data_hints.h"

namespace rift::cli {
namespace {

struct DoctorOptions {
  Target target;
  bool all = false;
};

Exit examine_cluster(const Context& context, const DoctorOptions& options) {
  const Target& target = options.target;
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
  if (context.format == Format::text && !options.all && survey->nodes.size() > nodes_shown_max)
    diagnoses = admin::summarize(diagnoses);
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
  const auto options = std::make_shared<DoctorOptions>();
  CLI::App* verb =
      app.add_subcommand("doctor", "Check nodes, network, disks, clocks, certificates and replicas, and suggest fixes");
  verb->footer("Example:  rift doctor   (exits with 2 if it finds a problem)");
  verb->add_flag("--all", options->all, "List every finding, even for more than 16 nodes");
  add_survey_target(*verb, options->target);
  add_format(*verb, context);
  verb->callback([&context, options] { context.exit = examine_cluster(context, *options); });
}

}  // namespace rift::cli
