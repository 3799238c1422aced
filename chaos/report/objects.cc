#include "chaos/report/objects.h"

#include <algorithm>
#include <map>

#include <fmt/core.h>

#include "base/printable.h"
#include "base/text.h"
#include "chaos/report/layout.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

using check::Model;
using Findings = std::vector<const check::KeyFinding*>;

// The checkers begin a reason with these words (chaos/check/objects.cc, check_lock.cc).
constexpr std::string_view oversold_words = "the last item was sold";
bool all_say(const Findings& findings, std::string_view words) {
  return std::all_of(findings.begin(), findings.end(),
                     [words](const check::KeyFinding* one) { return one->reason.find(words) != std::string::npos; });
}

std::string tell_anomaly(Model model, const Findings& findings) {
  std::string_view anomaly = check::info_of(model).anomaly;
  if (model == Model::stock && all_say(findings, oversold_words))
    anomaly = findings.size() == 1 ? "was sold more than once" : "were sold more than once";
  if (model == Model::lock && all_say(findings, "two clients held the lock concurrently"))
    anomaly = "had two concurrent holders";
  return fmt::format("{} {}", counted(findings.size(), check::info_of(model).noun), anomaly);
}

// A keyspace that merges is judged by what it holds at the end. Earlier answers may lack writes.
std::string tell_lagging(Model model, std::size_t keys) {
  return (model == Model::counter ? counted(keys, "counter", "counters") : counted(keys, "cart", "carts")) +
         " returned stale results during the run";
}

}  // namespace

std::vector<BrokenKind> broken_kinds(const check::Measured& measured) {
  std::map<Model, Findings> by_model;
  for (const check::ObjectFinding& object : measured.objects.findings) {
    if (object.finding.answer == check::Linearizable::no) by_model[object.model].push_back(&object.finding);
  }
  std::vector<BrokenKind> kinds;
  for (auto& [model, findings] : by_model) {
    // Puts cart:9 before cart:10.
    std::ranges::stable_sort(findings, {}, [](const check::KeyFinding* one) { return one->key.size(); });
    kinds.push_back(
        {.model = model,
         .text = measured.merge.empty() ? tell_anomaly(model, findings) : tell_lagging(model, findings.size())});
    kinds.back().findings = std::move(findings);
  }
  return kinds;
}

std::size_t count_oversold(const check::Measured& measured) {
  return static_cast<std::size_t>(std::ranges::count_if(measured.objects.findings, [](const auto& object) {
    return object.model == Model::stock && all_say({&object.finding}, oversold_words);
  }));
}

std::vector<std::string> tell_broken(const check::Measured& measured) {
  std::vector<std::string> parts;
  for (BrokenKind& kind : broken_kinds(measured)) {
    const bool has_elements = kind.model == Model::set || kind.model == Model::list;
    const bool is_told =
        has_elements ? !measured.elements.lost.empty() : kind.model == Model::counter && measured.counters.lost > 0;
    const bool is_stale = !measured.merge.empty() && measured.staleness.stale > 0;
    if (!is_told && !is_stale && kind.model != Model::queue) parts.push_back(std::move(kind.text));
  }
  return parts;
}

std::string tell_guarded(const check::GuardedReport& report) {
  const std::string updates = counted(report.updates, "update") + " under a lock";
  if (report.lost > 0)
    return fmt::format("{} of {} {} lost", grouped(report.lost), updates, report.lost == 1 ? "was" : "were");
  const std::string kept = fmt::format("none of {} was lost", updates);
  return report.refused == 0 ? kept
                             : fmt::format("fencing refused {}, and {}", counted(report.refused, "late write"), kept);
}

std::string guarded_text(const check::Row& row, std::string_view name, std::size_t width) {
  std::string text;
  for (const check::GuardedReport& report : row.measured.guarded) {
    if (report.example.empty()) continue;
    text += fmt::format("\n{}: {}:\n", name, report.lost > 0 ? "how an update was lost" : "how fencing worked");
    for (std::size_t i = 0; i < report.example.size(); ++i)
      text += wrapped(fmt::format("{}. {}.", i + 1, capitalized(printable(report.example[i]))), width, 3) + '\n';
  }
  return text;
}

}  // namespace rift::chaos::report
