#include "chaos/check/judgement.h"

#include <algorithm>

#include "base/text.h"

namespace rift::chaos::check {
namespace {

// A steady load has shorter pauses, which excuse nothing.
constexpr Duration idle_min = std::chrono::milliseconds(250);

// A finding names its rule first. The details of the run are numbers, or follow a mark.
std::string rule_of(const std::string& finding) {
  std::string rule = finding.substr(0, std::min(finding.find_first_of(":("), finding.find(", such as")));
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  rule.erase(std::unique(rule.begin(), rule.end(), [&](char a, char b) { return is_digit(a) && is_digit(b); }),
             rule.end());
  std::ranges::replace_if(rule, is_digit, 'N');
  return std::string(trimmed(rule));
}

}  // namespace

std::string show(const std::optional<Duration>& duration) {
  return duration ? fmt::format("{:.2f} s", to_seconds(*duration)) : std::string("never");
}

void Judgement::within(const std::optional<Duration>& limit, const std::optional<Duration>& took, std::string_view what,
                       Duration idle) {
  if (!limit || (took && *took <= *limit)) return;
  if (took && *took - idle <= *limit && idle > stall_ + idle_min)
    return need(false, "{}: {} (limit: {}), but no client sent a request for {}", what, show(took), show(limit),
                show(idle));
  const bool is_by_stall = took && *took - stall_ <= *limit;
  need(!is_by_stall, "{}: {} (limit: {}), but the experiment runner itself stalled for {}", what, show(took),
       show(limit), show(stall_));
  too_little_if(!is_by_stall, "{}: {} (limit: {})", what, show(took), show(limit));
}

void Judgement::violation(Violation rule, std::uint64_t seen, std::string_view what) {
  fail_if(rule == Violation::forbidden && seen > 0, "{}: {}", what, seen);
  add(Verdict::not_shown, rule == Violation::must_show && seen == 0, "{}: expected by the experiment, but not observed",
      what);
}

void Judgement::conclude(Row& run, Verdict without_findings) const {
  run.verdict = without_findings;
  for (const Verdict grave : {Verdict::fail, Verdict::error, Verdict::inconclusive, Verdict::not_shown}) {
    if (run.verdict == without_findings && count(grave) > 0) run.verdict = grave;
  }
  // Reports show the first reason, so it must be one that explains the verdict.
  for (const bool is_decisive : {true, false}) {
    for (const auto& [verdict, text] : notes_) {
      if ((verdict == run.verdict) == is_decisive) run.reasons.push_back(text);
      if (verdict == Verdict::fail && is_decisive) run.failed_rules.push_back(rule_of(text));
    }
  }
  if (missed_ > 0 && !why_inconclusive_.empty()) run.reasons.push_back(why_inconclusive_);
  if (missed_ > 0 && why_inconclusive_.empty() && missed_ == count(Verdict::fail) &&
      run.measured.sufficiency.is_enough())
    run.reasons.emplace_back("only availability or timing expectations failed; consistency expectations held");
}

std::size_t Judgement::count(Verdict wanted) const {
  return static_cast<std::size_t>(
      std::count_if(notes_.begin(), notes_.end(), [&](const auto& note) { return note.first == wanted; }));
}

}  // namespace rift::chaos::check
