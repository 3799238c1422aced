// The sentences about a run. They name what was refused and what was lost, in plain words.
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/node_list.h"
#include "base/text.h"
#include "chaos/report/fault_words.h"
#include "chaos/report/objects.h"
#include "chaos/report/story.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

using check::Side;
constexpr std::size_t nodes_named_max = 4;

// "the 3-node side" of a split, else the nodes by name.
std::string name_of(const Story& story, Side side) {
  const auto& nodes = side == Side::majority ? story.timeline.majority : story.timeline.minority;
  if (story.was_split()) return fmt::format("the {}-node side", nodes.size());
  if (nodes.size() <= nodes_named_max) return listed(nodes);
  return story.has_sides() ? fmt::format("the other {} nodes", nodes.size())
                           : fmt::format("the {} nodes", nodes.size());
}

std::string majority_of_cp(const Story& story, const check::SideAvailability& side) {
  const std::string name = name_of(story, Side::majority);
  if (side.outcomes.total() == 0) return name + " got no requests";
  if (!side.first_success) return name + " served no requests";
  if (*side.first_success < std::chrono::milliseconds(100)) return name + " kept serving requests";
  return fmt::format("{} resumed service after {}", name, in_seconds(*side.first_success));
}

std::string minority_of_cp(const Story& story, const check::SideAvailability& side) {
  const std::string name = name_of(story, Side::minority);
  const check::OutcomeCounts& counts = side.outcomes;
  if (counts.total() == 0) return name + " got no requests";
  if (!story.was_split() && side.all.available > 0)
    return fmt::format("{} served {} of requests", name, percent(side.all.ratio()));
  if (story.was_split() && side.late_done > 0) {
    return fmt::format("{} served {} of {} requests although it was cut off", name, grouped(side.late_done),
                       grouped(counts.total()));
  }
  // A dead node refuses nothing: its clients find nobody.
  const auto is_death = [](const experiment::Struck& one) {
    return one.as<fault::Kill>() != nullptr || one.as<fault::PowerLoss>() != nullptr;
  };
  if (std::any_of(story.struck.begin(), story.struck.end(), is_death)) return name + " served no requests";
  if (counts.not_done == counts.total())
    return fmt::format("{} refused all {} requests", name, grouped(counts.total()));
  if (counts.ok == counts.total())
    return fmt::format("{} eventually served {}", name, counted(counts.ok, "request", "requests"));
  if (counts.not_done == 0) return fmt::format("{} did not respond to {}", name, counted(counts.unknown, "request"));
  if (counts.unknown == 0) return fmt::format("{} refused {}", name, counted(counts.not_done, "request"));
  return fmt::format("{} refused {} and did not respond to {}", name, counted(counts.not_done, "request"),
                     grouped(counts.unknown));
}

std::string sides_of_ap(const Story& story, const check::Measured& m) {
  for (const Side side : {Side::majority, Side::minority}) {
    if ((side == Side::majority ? m.majority : m.minority).outcomes.total() == 0)
      return name_of(story, side) + " got no requests";
  }
  // The grace period after the cut does not count (chaos/check/availability.h).
  if (m.majority.all.attempts == 0 || m.minority.all.attempts == 0)
    return story.was_split() ? "the network partition was too short to measure availability"
                             : "the faults were too short to measure availability";
  const double low = std::min(m.majority.all.ratio(), m.minority.all.ratio());
  if (low >= 0.99)
    return (story.was_split() ? "both sides served " : "all nodes served ") + percent(low) + " of requests";
  const auto share = [](const check::Tally& tally) { return tally.available == 0 ? "0 %" : percent(tally.ratio()); };
  return fmt::format("{} served {} of requests, {} {}", name_of(story, Side::majority), share(m.majority.all),
                     name_of(story, Side::minority), share(m.minority.all));
}

// Other stores may serve reads and writes very differently, and take long to fail over.
std::string sides_of_store(const Story& story, const check::Measured& m) {
  const check::SideAvailability& writes = m.majority_writes;
  std::string majority = majority_of_cp(story, m.majority);
  if (writes.outcomes.total() > 0)
    majority = name_of(story, Side::majority) + " served no writes" +
               (writes.first_success ? " for " + in_seconds(writes.longest_gap) : "");
  if (writes.first_success && writes.longest_gap <= check::wait_min)
    majority = name_of(story, Side::majority) + " kept serving writes";
  if (m.minority.outcomes.total() == 0) return majority;
  if (m.minority.all.available == 0)
    return fmt::format("{}, {} served {} of {} requests", majority, name_of(story, Side::minority),
                       grouped(m.minority.late_done), grouped(m.minority.outcomes.total()));
  std::vector<std::string> shares;
  if (m.minority.reads.attempts > 0) shares.push_back(answered(m.minority.reads) + " of reads");
  if (m.minority.writes.attempts > 0) shares.push_back(answered(m.minority.writes) + " of writes");
  return fmt::format("{}, {} served {}", majority, name_of(story, Side::minority), listed(shares));
}

std::string tell_fates(std::span<const SidePace> sides) {
  Fates all;
  for (const SidePace& side : sides) {
    all.answered += side.during.answered;
    all.refused += side.during.refused;
    all.silent += side.during.silent;
    all.late += side.during.late;
  }
  if (all.total() == 0) return "no requests were sent in that time";
  const std::string late = all.late == 0 ? "" : fmt::format(" ({} only afterwards)", grouped(all.late));
  if (all.answered == all.total()) return fmt::format("all {} requests were served{}", grouped(all.total()), late);
  std::vector<std::string> rest;
  if (all.refused > 0) rest.push_back(grouped(all.refused) + (all.refused == 1 ? " was refused" : " were refused"));
  if (all.silent > 0) rest.push_back(grouped(all.silent) + " got no response");
  return fmt::format("{} of {} requests were served, {}", all.answered == 0 ? "none" : grouped(all.answered),
                     grouped(all.total()), listed(rest));
}

std::vector<std::string> tell_service(const Story& story, const check::Row& row, const Pace& pace) {
  const check::Measured& m = row.measured;
  std::vector<std::string> parts;
  const SidePace* roaming = pace.find(Side::none);
  if (!story.has_sides()) {
    if (!pace.sides.empty()) parts.push_back(tell_fates(pace.sides));
  } else {
    if (roaming == nullptr || pace.sides.size() > 1)
      parts.push_back(!row.store.empty() ? sides_of_store(story, m)
                      : row.mode == Mode::ap
                          ? sides_of_ap(story, m)
                          : majority_of_cp(story, m.majority) + ", " + minority_of_cp(story, m.minority));
    if (roaming != nullptr) parts.push_back("for roaming clients during the faults, " + tell_fates({roaming, 1}));
  }
  if (m.waits.count > 0)
    parts.push_back(fmt::format("{} waited up to {}", counted(m.waits.count, "served request", "served requests"),
                                in_seconds(m.waits.longest)));
  return parts;
}

std::string tell_stale(const check::StalenessReport& staleness) {
  return fmt::format("{} stale (by up to {})", counted(staleness.stale, "read was", "reads were"),
                     in_seconds(staleness.worst));
}

// The figures of the table. Names one thing: people remember the milk, not the number.
std::string tell_toll(const Toll& toll, const Loss* example) {
  std::string text = counted(toll.total(), "acknowledged write was lost", "acknowledged writes were lost");
  std::vector<std::string> causes;
  const auto add = [&](std::uint64_t count, std::string_view cause) {
    if (count > 0) causes.push_back(fmt::format("{} {}", grouped(count), cause));
  };
  add(toll.to_partition, "to the network partition");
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
std::vector<std::string> tell_lost(const check::Measured& m, const Costs& costs) {
  std::vector<std::string> parts;
  if (costs.toll && costs.toll->total() > 0) parts.push_back(tell_toll(*costs.toll, costs.example()));
  if (m.counters.lost > 0)
    parts.push_back(counted(m.counters.lost, "acknowledged increment is", "acknowledged increments are") +
                    " missing from the counters");
  if (m.counters.surplus > 0)
    parts.push_back(fmt::format("the counters exceed the sum of all increments by {}", grouped(m.counters.surplus)));
  for (std::string& broken : tell_broken(m)) parts.push_back(std::move(broken));
  return parts;
}

std::string wrong_answers(const check::Measured& m, const Costs& costs) {
  std::vector<std::string> parts;
  if (m.staleness.stale > 0) parts.push_back(tell_stale(m.staleness));
  for (std::string& lost : tell_lost(m, costs)) parts.push_back(std::move(lost));
  if (!m.foreign.empty())
    parts.push_back(counted(m.foreign.size(), "value", "values") + " in the final state matched no write");
  if (!m.staleness.phantoms.empty())
    parts.push_back(counted(m.staleness.phantoms.size(), "read", "reads") + " returned a value that no client wrote");
  if (!parts.empty()) return fmt::format("{}", fmt::join(parts, "; "));
  switch (m.order()) {
    case check::Linearizable::yes:
      return "no response violated consistency";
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
  if (!m.convergence.took) return "the replicas had converged by the end";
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

std::string tell_ap(const Story& story, const check::Measured& m, const Costs& costs) {
  std::vector<std::string> parts;
  // Unless the keyspace merges, only reads of registers are judged as stale.
  if (m.staleness.stale > 0) parts.push_back(tell_stale(m.staleness));
  if (m.staleness.stale == 0 && m.staleness.reads > 0 && m.objects.findings.empty())
    parts.emplace_back("no read was stale");
  std::vector<std::string> lost = tell_lost(m, costs);
  if (const std::string kept = m.merge.empty() ? "" : tell_kept(m); !kept.empty()) lost.push_back(kept);
  if (lost.empty() && m.zombies.lost.empty())
    lost.emplace_back(m.has_ledger ? "no acknowledged write was lost" : "lost writes could not be determined");
  if (m.zombies.judged > 0) lost.push_back(tell_zombies(m.zombies));
  parts.insert(parts.end(), lost.begin(), lost.end());
  parts.push_back(tell_agreement(story, m));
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

std::string tell_row(const Story& story, const check::Row& row, const Pace& pace) {
  const check::Measured& m = row.measured;
  if (m.coverage.outcomes.total() == 0) {
    if (row.verdict != check::Verdict::skipped) return "nothing was checked.";
    return row.store.empty() ? "no client used it." : "it did not run.";
  }
  std::vector<std::string> parts = tell_service(story, row, pace);
  const Costs& costs = story.costs_of(row);
  parts.push_back(m.coverage.checked == 0 ? "nothing was checked"
                  : row.mode == Mode::cp  ? wrong_answers(m, costs)
                                          : tell_ap(story, m, costs));
  if (m.jobs.acknowledged > 0)
    parts.insert(parts.end(), {tell_jobs(m.jobs.lost, "got lost"), tell_jobs(m.jobs.repeated, "ran twice")});
  if (!m.coverage.unchecked.empty()) parts.push_back(tell_unchecked(m.coverage));
  return fmt::format("{}.", fmt::join(parts, "; "));
}

// Names the leader if the only fault hit it.
std::string tell_leader(const Story& story, const experiment::Struck& fault) {
  const experiment::Leader* last = nullptr;
  for (const experiment::Leader& change : story.leaders) {
    if (change.at <= story.timeline.cut) last = &change;
  }
  if (last == nullptr || !holds(fault.minority, last->node) || story.timeline.majority.empty()) return {};
  const std::size_t hit = fault.minority.size();
  const std::string_view leader = story.is_of_other_store() ? "the leader" : "the CP leader";
  if (!is_cut(fault) || is_one_way(fault)) return fmt::format("; {} was {}", to_string(last->node), leader);
  return hit == 1 ? fmt::format(", with {} isolated", leader)
                  : fmt::format(", with {} on the {}-node side", leader, hit);
}

std::string tell_opening(const Story& story) {
  std::vector<const experiment::Struck*> done;
  for (const experiment::Struck& one : story.struck) {
    if (has_struck(one)) done.push_back(&one);
  }
  const std::size_t skipped = story.struck.size() - done.size();
  const std::string left_out =
      skipped == 0 ? "" : fmt::format(" The run skipped {}.", counted(skipped, "step", "steps"));
  const auto is_skipped = [](const check::Row& row) { return row.verdict == check::Verdict::skipped; };
  if (story.struck.empty() && story.is_of_other_store() && std::ranges::all_of(story.results.rows, is_skipped))
    return "The experiment did not run.";
  if (done.empty() && story.has_steps && skipped == 0) return "The run was aborted before the first fault.";
  if (done.empty())
    return fmt::format("The cluster ran for {} without faults.{}",
                       in_seconds(story.timeline.end - story.timeline.start), left_out);
  const std::string leader = done.size() == 1 ? tell_leader(story, *done.front()) : "";
  return fmt::format("{}{}.{}", capitalized(tell_all(story.struck, story.timeline.end)), leader, left_out);
}

}  // namespace

Summary summarize(const Story& story) {
  Summary summary;
  summary.opening = tell_opening(story);
  for (std::size_t i = 0; i < story.results.rows.size(); ++i) {
    const check::Row& row = story.results.rows[i];
    summary.parts.push_back({fmt::format("{} ({})", mode_label(row), printable(row.keyspace, 64)), row.mode,
                             tell_row(story, row, i < story.paces.size() ? story.paces[i] : Pace())});
  }
  return summary;
}

std::string Summary::text() const {
  std::string text = opening;
  for (const Part& part : parts) text += fmt::format(" {}: {}", part.label, part.text);
  return text;
}

}  // namespace rift::chaos::report
