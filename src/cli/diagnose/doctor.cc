// `rift doctor`: examines a running cluster, and names the cause and the remedy of each trouble.
#include <algorithm>
#include <array>
#include <iterator>

#include "admin/diagnosis.h"
#include "admin/outsiders.h"
#include "base/node_list.h"
#include "cli/command/command.h"
#include "cli/common/fresh_view.h"
#include "cli/common/target.h"
#include "cli/data/data_hints.h"

namespace rift::cli {
namespace {

struct DoctorOptions {
  Target target;
  bool all = false;
};

const char* severity_word(const admin::Diagnosis& found) {
  constexpr std::array words = {"ok", "warning", "problem"};
  return words.at(static_cast<std::size_t>(found.severity));
}

Output diagnoses_output(const std::vector<admin::Diagnosis>& diagnoses) {
  Output output;
  Json findings = Json::array();
  for (const admin::Diagnosis& found : diagnoses) {
    if (found.severity == admin::Diagnosis::Severity::problem) output.exit = Exit::not_done;
    findings.push(
        {{"topic", found.topic}, {"severity", severity_word(found)}, {"cause", found.cause}, {"remedy", found.remedy}});
    output.line("{:<8} {:<13} {}", severity_word(found), found.topic, found.cause);
    if (!found.remedy.empty()) output.line("{:>21}  {}", "try", found.remedy);
  }
  output.json({{"schema", "rift.doctor/1"}, {"findings", findings}});
  return output;
}

Output examine_cluster(const DoctorOptions& options, const Console& console) {
  const Target& target = options.target;
  std::vector<admin::Diagnosis> diagnoses;
  const auto survey = console.wait_for("the nodes", [&]() -> Result<admin::Survey> {
    const auto endpoints = TRY(endpoints_of(target));
    admin::Survey seen = TRY(fresh_survey(endpoints));
    diagnoses = admin::diagnose_outsiders(endpoints, seen.catalog);
    return seen;
  });
  if (!survey) return connect_refusal(target, survey.error());
  for (const auto& [node, reply] : survey->nodes) {
    if (!reply && reply.error().code == Code::denied)
      return refusal({Code::denied, to_string(node) + ": " + reply.error().detail});
  }
  std::ranges::move(admin::diagnose(*survey), std::back_inserter(diagnoses));
  // Scripts get every finding.
  const bool is_summary = !console.is_json() && !options.all && survey->nodes.size() > nodes_shown_max;
  return diagnoses_output(is_summary ? admin::summarize(diagnoses) : diagnoses);
}

}  // namespace

Command doctor_command() {
  Command command({.name = "doctor",
                   .group = HelpGroup::diagnose,
                   .position = 20,
                   .summary = "Check nodes, network, disks, clocks, certificates and replicas, and suggest fixes",
                   .example = "rift doctor   (exits with 2 if it finds a problem)"});
  auto& options = command.runs(examine_cluster);
  command.add("--all", options.all, "List every finding, even for more than 16 nodes");
  add_survey_target(command, options.target);
  command.add_format();
  return command;
}

}  // namespace rift::cli
