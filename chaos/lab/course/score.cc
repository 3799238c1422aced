#include "chaos/lab/course/score.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "base/text.h"
#include "chaos/experiment/file.h"
#include "chaos/experiment/run.h"
#include "chaos/lab/course/use_cases.h"
#include "chaos/run/sim_system.h"

namespace rift::chaos::lab {
namespace {
namespace scoring {

using nlohmann::json;

constexpr std::uint64_t seed = 1;

constexpr std::string_view file_head = R"(title = "Five use cases during a network partition"
length = "5.5s"

[[step]]
at = "0.5s"
for = "4s"
cut = "n1, n2 / rest"
)";

// Only words from a fixed list reach the experiment file.
Result<std::string> chosen(const Body& choice, const char* field, const std::vector<std::string>& allowed) {
  std::string word = ascii_lower(choice.text(field).value_or(""));
  if (std::ranges::count(allowed, word) > 0) return word;
  return fail(Code::invalid,
              fmt::format("'{}' of {} must be one of: {}", field, *choice.text("name"), fmt::join(allowed, ", ")));
}

Result<std::string> tables_of(const UseCase& use_case, const Body& choice) {
  const std::string mode = TRY(chosen(choice, "mode", {"cp", "ap"}));
  std::string text = fmt::format("\n[[keyspace]]\nname = \"{}\"\nmode = \"{}\"\n", use_case.keyspace, mode);
  for (const char* field : {"read", "write"}) {
    const std::string level = TRY(chosen(choice, field, {"one", "majority", "all"}));
    text += fmt::format("{} = \"{}\"\n", field, level);
  }
  if (mode == "ap" && choice.has("merge")) {
    const std::string merge = TRY(chosen(choice, "merge", use_case.merges));
    text += fmt::format("merge = \"{}\"\n", merge);
  }
  return text + fmt::format("\n[[load]]\nkeyspace = \"{}\"\nworkload = \"{}\"\nclients = 1\nrate = {}\n",
                            use_case.keyspace, use_case.workload, use_case.rate);
}

Result<std::string> file_of(const Body& body) {
  const std::vector<Body> choices = TRY(body.objects("choices"));
  if (choices.size() != all_use_cases().size())
    return fail(Code::invalid, "'choices' must list one choice for each use case");
  std::string text(file_head);
  for (const UseCase& use_case : all_use_cases()) {
    const auto choice =
        std::ranges::find(choices, use_case.name, [](const Body& it) { return it.text("name").value_or(""); });
    if (choice == choices.end()) return fail(Code::invalid, "there is no choice for " + use_case.name);
    text += TRY(tables_of(use_case, *choice));
  }
  return text;
}

// Empty unless the cluster used another level than the student chose.
std::string note_on(const topology::KeyspaceSpec& keyspace) {
  const bool is_too_weak = keyspace.mode == Mode::cp && keyspace.write == Level::one;
  return is_too_weak ? "Your writes at ONE still waited for a majority: CP has no weaker write." : "";
}

Result<json> score_of(const UseCase& use_case, const experiment::Experiment& file, const experiment::Outcome& outcome) {
  const check::Row& row = *std::ranges::find(outcome.results.rows, use_case.keyspace, &check::Row::keyspace);
  if (row.verdict == check::Verdict::error)
    return fail(Code::not_ready, fmt::format("cannot score {}: {}", use_case.name, fmt::join(row.reasons, "; ")));
  json findings = json::array();
  int points = 0;
  for (const UseCase::Need judge : use_case.needs) {
    const UseCase::Finding finding = judge(row, outcome.history);
    findings.push_back({{"met", finding.is_met}, {"words", finding.words}});
    points += finding.is_met ? 1 : 0;
  }
  return json{{"name", use_case.name},
              {"points", points},
              {"points_max", use_case.needs.size()},
              {"findings", findings},
              {"note", note_on(*std::ranges::find(file.keyspaces, use_case.keyspace, &topology::KeyspaceSpec::name))},
              {"advice", use_case.advice}};
}

}  // namespace scoring
}  // namespace

std::string use_cases_json() {
  nlohmann::json answer;
  answer["question"] =
      "n1 and n2 will be cut off from the other three nodes. Choose a mode and consistency levels for each kind of "
      "data. Each need that your choice meets earns a point.";
  for (const UseCase& use_case : all_use_cases())
    answer["cases"].push_back({{"name", use_case.name}, {"needs", use_case.needs_text}, {"merges", use_case.merges}});
  return answer.dump();
}

Result<std::string> score_json(const Body& body) {
  const std::string text = TRY(scoring::file_of(body));
  const experiment::Experiment file = TRY(experiment::parse_experiment(text, "use-cases"));
  run::SimSystem system(scoring::seed);
  const experiment::Outcome outcome = TRY(experiment::run_experiment(file, system, {.seed = scoring::seed}));
  nlohmann::json score = {{"experiment", text}};
  for (const UseCase& use_case : all_use_cases()) {
    const nlohmann::json scored = TRY(scoring::score_of(use_case, file, outcome));
    for (const char* sum : {"points", "points_max"}) score[sum] = score.value(sum, 0) + scored.value(sum, 0);
    score["cases"].push_back(scored);
  }
  return score.dump();
}

}  // namespace rift::chaos::lab
