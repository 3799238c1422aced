// The sentences about a run. They name what was refused and what was lost, in plain words.
#include <algorithm>
#include <sstream>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/node_list.h"
#include "base/printable.h"
#include "base/text.h"
#include "chaos/report/anomalies.h"
#include "chaos/report/fault_words.h"
#include "chaos/report/layout.h"
#include "chaos/report/objects.h"
#include "chaos/report/service_words.h"
#include "chaos/report/story.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

constexpr std::size_t summary_width = 78;
constexpr std::size_t summary_label_max = 24;
constexpr std::string_view too_little = "there is too little evidence to judge the responses";

std::string tell_stale(const check::StalenessReport& staleness, Detail detail) {
  const std::string text = counted(staleness.stale, "read was stale", "reads were stale");
  return detail == Detail::brief ? text : fmt::format("{} (by up to {})", text, in_seconds(staleness.worst));
}

// The figures of the table. Names one thing: people remember the milk, not the number.
std::string tell_toll(const Toll& toll, const Loss* example, Detail detail) {
  std::string text = counted(toll.total(), "acknowledged write was lost", "acknowledged writes were lost");
  if (detail == Detail::brief) return text;
  std::vector<std::string> causes;
  const auto add = [&](std::uint64_t count, std::string_view cause) {
    if (count > 0) causes.push_back(fmt::format("{} {}", grouped(count), cause));
  };
  add(toll.to_partition, "to the network partition");
  add(toll.to_two_leaders, "to a second leader");
  add(toll.to_races, "to ordinary races");
  if (!causes.empty()) {
    add(toll.unexplained(), "of undetermined cause");
    text += fmt::format(" ({})", fmt::join(causes, ", "));
  }
  if (example == nullptr) return text;
  return fmt::format("{}{} {} from {}", text, toll.total() == 1 ? ":" : ", such as", name_of(*example),
                     printable(thing(example->key), 60));
}

// What clients had been told is stored, and is gone.
std::vector<std::string> tell_lost(const check::Measured& m, const Costs& costs, Detail detail) {
  std::vector<std::string> parts;
  if (costs.toll && costs.toll->total() > 0) parts.push_back(tell_toll(*costs.toll, costs.example(), detail));
  if (costs.toll && costs.toll->overwritten > 0 && !m.has_versions)
    parts.push_back(counted(costs.toll->overwritten, "was overwritten by a client that had not seen it",
                            "were overwritten by clients that had not seen them"));
  if (m.counters.lost > 0)
    parts.push_back(counted(m.counters.lost, "acknowledged increment is", "acknowledged increments are") +
                    " missing from the counters");
  if (m.counters.surplus > 0)
    parts.push_back(fmt::format("the counters exceed the sum of all increments by {}", grouped(m.counters.surplus)));
  for (std::string& broken : tell_broken(m)) parts.push_back(std::move(broken));
  if (!m.isolation.anomalies.empty()) parts.push_back(tell_anomalies(m.isolation));
  return parts;
}

// What no mode allows.
std::vector<std::string> tell_impossible(const check::Measured& m) {
  std::vector<std::string> parts;
  if (!m.foreign.empty())
    parts.push_back(counted(m.foreign.size(), "value", "values") + " in the final state matched no write");
  if (!m.staleness.phantoms.empty())
    parts.push_back(counted(m.staleness.phantoms.size(), "read", "reads") + " returned a value that no client wrote");
  return parts;
}

std::string wrong_answers(const check::Row& row, const Costs& costs, Detail detail) {
  const check::Measured& m = row.measured;
  std::vector<std::string> parts;
  if (m.staleness.stale > 0) parts.push_back(tell_stale(m.staleness, detail));
  for (std::string& lost : tell_lost(m, costs, detail)) parts.push_back(std::move(lost));
  for (std::string& one : tell_impossible(m)) parts.push_back(std::move(one));
  if (!parts.empty()) return fmt::format("{}", fmt::join(parts, "; "));
  if (!row.reads_back.empty()) return "a client's reads went back in time";
  switch (m.order()) {
    case check::Linearizable::yes:
      return std::string(m.sufficiency.is_enough() ? "no response violated consistency" : too_little);
    case check::Linearizable::no:
      return "the history is not linearizable";
    case check::Linearizable::inconclusive:
      break;
  }
  return "linearizability could not be decided";
}

std::string tell_unchecked(const check::Coverage& coverage) {
  std::vector<std::string> names;
  names.reserve(coverage.unchecked.size());
  for (const auto& [name, count] : coverage.unchecked) names.push_back(grouped(count) + ' ' + printable(name));
  return "not checked: " + listed(names);
}

std::string tell_agreement(const Story& story, const check::Measured& m) {
  if (!m.digests_equal) return "the replicas were not seen to converge";
  if (!m.convergence.took || std::ranges::none_of(story.injected, was_injected))
    return "the replicas had converged by the end";
  const std::string_view event = story.was_split() ? "the heal" : "the last fault";
  if (*m.convergence.took < std::chrono::milliseconds(50))
    return fmt::format("the replicas converged immediately after {}", event);
  return fmt::format("the replicas converged {} after {}", in_seconds(*m.convergence.took), event);
}

// What a keyspace that merges holds at the end. Empty if tell_lost() has something to say about it.
std::string tell_kept(const check::Measured& m) {
  if (!m.has_final_state || m.elements.judged + m.counters.judged == 0) return "the final state could not be checked";
  if (!m.elements.lost.empty() || m.counters.lost + m.counters.surplus > 0) return {};
  if (m.counters.judged > 0)
    return fmt::format("its counters are exact, with all {} acknowledged increments", grouped(m.counters.judged));
  return fmt::format("its {} kept all {} acknowledged items", m.merge == "set" ? "sets" : m.merge,
                     grouped(m.elements.judged));
}

std::string tell_zombies(const check::LostReport& zombies) {
  if (zombies.lost.empty()) return "no deleted key reappeared";
  return fmt::format("{} of {} reappeared", grouped(zombies.lost.size()),
                     counted(zombies.judged, "deleted key", "deleted keys"));
}

// Empty unless no write was lost, or that is unknown.
std::string tell_no_loss(const check::Row& row, const Costs& costs) {
  const check::Measured& m = row.measured;
  if (!m.merge.empty()) return tell_kept(m);
  if (!costs.toll || !m.has_final_state) return "lost writes could not be determined";
  const bool has_loss = costs.toll->total() + m.counters.lost + m.zombies.lost.size() > 0;
  return has_loss || !row.sequentially_lost.lost.empty() ? "" : "no acknowledged write was lost";
}

std::string tell_ap(const Story& story, const check::Row& row, Detail detail) {
  const check::Measured& m = row.measured;
  const bool is_enough = m.sufficiency.is_enough();
  std::vector<std::string> parts;
  if (m.staleness.stale > 0) parts.push_back(tell_stale(m.staleness, detail));
  if (is_enough && m.staleness.stale == 0 && m.staleness.reads > 0 && m.objects.findings.empty())
    parts.emplace_back("no read was stale");
  for (std::string& lost : tell_lost(m, story.costs_of(row), detail)) parts.push_back(std::move(lost));
  if (std::string kept = tell_no_loss(row, story.costs_of(row)); is_enough && !kept.empty())
    parts.push_back(std::move(kept));
  if (!m.zombies.lost.empty() || (is_enough && m.zombies.judged > 0)) parts.push_back(tell_zombies(m.zombies));
  for (std::string& one : tell_impossible(m)) parts.push_back(std::move(one));
  if (parts.empty() && !is_enough) parts.emplace_back(too_little);
  if (detail == Detail::full || !m.digests_equal) parts.push_back(tell_agreement(story, m));
  return fmt::format("{}", fmt::join(parts, "; "));
}

std::string tell_jobs(const std::vector<std::string>& jobs, std::string_view fate) {
  constexpr std::size_t named_max = 3;
  if (jobs.empty()) return fmt::format("no job {}", fate);
  std::vector<std::string> names;
  for (const std::string& job : std::span(jobs).first(std::min(jobs.size(), named_max)))
    names.push_back(printable(job, 40));
  if (jobs.size() > named_max) names.push_back(grouped(jobs.size() - named_max) + " more");
  return fmt::format("{} {} ({})", counted(jobs.size(), "job", "jobs"), fate, listed(names));
}

std::string tell_answers(const Story& story, const check::Row& row, Detail detail) {
  const check::Measured& m = row.measured;
  std::vector<std::string> parts{m.coverage.checked == 0 ? "nothing was checked"
                                 : row.mode == Mode::cp  ? wrong_answers(row, story.costs_of(row), detail)
                                                         : tell_ap(story, row, detail)};
  if (const std::size_t missed = row.visibility.missed.size(); missed > 0) {
    parts.push_back(counted(missed, "read", "reads") +
                    (row.mode == Mode::cp ? " exceeded max_staleness" : " missed a write at an overlapping level"));
  } else if (row.mode == Mode::cp && row.visibility.judged > 0) {
    parts.emplace_back("no read exceeded its max_staleness");
  }
  for (const check::GuardedReport& report : m.guarded) parts.push_back(tell_guarded(report));
  if (m.jobs.acknowledged > 0) {
    if (m.jobs.pending > 0) parts.push_back(counted(m.jobs.pending, "job", "jobs") + " had not run by the end");
    if (m.jobs.pending == 0 || !m.jobs.lost.empty()) parts.push_back(tell_jobs(m.jobs.lost, "got lost"));
    parts.push_back(tell_jobs(m.jobs.repeated, "ran twice"));
  }
  if (!m.coverage.unchecked.empty()) parts.push_back(tell_unchecked(m.coverage));
  return fmt::format("{}", fmt::join(parts, "; "));
}

// The sentences about one keyspace, without full stops.
std::vector<std::string> tell_row(const Story& story, const check::Row& row, const Pace& pace, Detail detail) {
  if (row.measured.coverage.outcomes.total() == 0) {
    if (row.verdict != check::Verdict::skipped) return {"nothing was checked"};
    return {row.store.empty() ? "no client used it" : "it did not run"};
  }
  const auto is_unmet = [](const check::FaultLatency& one) {
    const auto has_requests = [](const auto& side) {
      return side.during.reads.requests + side.during.writes.requests > 0;
    };
    return one.fault && std::ranges::none_of(one.sides, has_requests);
  };
  // The figures of the service cover all faults, so they would credit the store with the others.
  const auto unmet = static_cast<std::size_t>(std::ranges::count_if(row.latencies, is_unmet));
  std::vector<std::string> sentences = tell_service(story, row.measured, pace, detail);
  if (unmet > 0 && unmet < row.latencies.size() && !row.measured.sufficiency.is_enough())
    sentences = {fmt::format("no request met {} of the {} faults", unmet, row.latencies.size())};
  sentences.push_back(tell_answers(story, row, detail));
  return sentences;
}

// Names the leader if the only fault hit it.
std::string tell_leader(const Story& story, const experiment::InjectedFault& fault) {
  const experiment::Leader* last = nullptr;
  for (const experiment::Leader& change : story.leaders) {
    if (change.at <= story.timeline.cut) last = &change;
  }
  if (last == nullptr || !holds(fault.minority, last->node) || story.timeline.majority.empty()) return {};
  const std::size_t hit = fault.minority.size();
  const std::string_view leader = story.is_of_other_store() ? "the leader" : "the CP leader";
  if (!is_cut(fault) || is_one_way(fault)) return fmt::format("; {} was {}", to_string(last->node), leader);
  if (!story.geography.empty())
    return fmt::format(", with {} in {}", leader, printable(story.geography.region_of(last->node)));
  return hit == 1 ? fmt::format(", with {} isolated", leader)
                  : fmt::format(", with {} on the {}-node side", leader, hit);
}

std::string tell_opening(const Story& story) {
  std::vector<const experiment::InjectedFault*> done;
  for (const experiment::InjectedFault& one : story.injected) {
    if (was_injected(one)) done.push_back(&one);
  }
  const std::size_t skipped = story.injected.size() - done.size();
  const std::string left_out =
      skipped == 0 ? "" : fmt::format(" The run skipped {}.", counted(skipped, "step", "steps"));
  std::vector<check::Verdict> verdicts;
  if (story.results.application) verdicts.push_back(story.results.application->verdict);
  for (const check::Row& row : story.results.rows) verdicts.push_back(row.verdict);
  const bool is_skipped = std::ranges::count(verdicts, check::Verdict::skipped) == std::ssize(verdicts);
  const bool has_requests = std::ranges::any_of(
      story.results.rows, [](const check::Row& row) { return row.measured.coverage.outcomes.total() > 0; });
  if (story.injected.empty() && story.is_of_other_store() && is_skipped && !has_requests)
    return "The experiment did not run.";
  // An aborted run may have lost its record of the faults, so their absence proves nothing.
  if (done.empty() && std::ranges::count(verdicts, check::Verdict::error) > 0) return "The run was aborted." + left_out;
  if (done.empty())
    return fmt::format("The cluster ran for {} without faults.{}",
                       in_seconds(story.timeline.end - story.timeline.start), left_out);
  const std::string leader = done.size() == 1 ? tell_leader(story, *done.front()) : "";
  return fmt::format("{}{}.{}", capitalized(tell_all(story.injected, story.timeline.end, story.geography)), leader,
                     left_out);
}

}  // namespace

Summary summarize(const Story& story) {
  Summary summary;
  summary.opening = tell_opening(story);
  for (std::size_t i = 0; i < story.results.rows.size(); ++i) {
    const check::Row& row = story.results.rows[i];
    const Pace pace = i < story.paces.size() ? story.paces[i] : Pace();
    const std::string mode = row.store.empty() ? mode_label(row) + ' ' : "";
    summary.parts.push_back({.label = mode + printable(row.keyspace, 64),
                             .mode = row.mode,
                             .text = fmt::format("{}.", fmt::join(tell_row(story, row, pace, Detail::full), "; ")),
                             .brief = tell_row(story, row, pace, Detail::brief)});
  }
  return summary;
}

std::string Summary::text() const {
  std::size_t indent = 0;
  for (const Part& part : parts) indent = std::max(indent, std::min(part.label.size() + 2, summary_label_max));
  std::string text = wrapped(opening, summary_width, 0);
  for (const Part& part : parts) {
    std::string_view label = part.label;
    for (const std::string& sentence : part.brief) {
      std::istringstream lines(wrapped(capitalized(sentence) + '.', summary_width - indent, 0));
      for (std::string line; std::getline(lines, line);) text += '\n' + fitted(std::exchange(label, {}), indent) + line;
    }
  }
  return text;
}

}  // namespace rift::chaos::report
