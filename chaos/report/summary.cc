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
  if (counts.not_done == 0) return fmt::format("{} did not respond to {} requests", name, grouped(counts.unknown));
  return fmt::format("{} refused {} requests and did not respond to {}", name, grouped(counts.not_done),
                     grouped(counts.unknown));
}

std::string sides_of_ap(const Story& story, const check::Measured& m) {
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

// If no fault divided the nodes, or none was left that could serve.
std::string fates_of_all(const Pace& pace) {
  Fates all;
  for (const SidePace& side : pace.sides) {
    all.answered += side.during.answered;
    all.refused += side.during.refused;
    all.silent += side.during.silent;
  }
  if (all.total() == 0) return "no requests were sent in that time";
  if (all.answered == all.total()) return fmt::format("all {} requests were served", grouped(all.total()));
  std::vector<std::string> rest;
  if (all.refused > 0) rest.push_back(grouped(all.refused) + (all.refused == 1 ? " was refused" : " were refused"));
  if (all.silent > 0) rest.push_back(grouped(all.silent) + " got no response");
  return fmt::format("{} of {} requests were served, {}", all.answered == 0 ? "none" : grouped(all.answered),
                     grouped(all.total()), listed(rest));
}

std::string tell_stale(const check::StalenessReport& staleness) {
  return fmt::format("{} stale (by up to {})", counted(staleness.stale, "read was", "reads were"),
                     in_seconds(staleness.worst));
}

// The total that the table shows, and how much of it went to registers.
std::string tell_lost_writes(std::size_t total, std::size_t registers) {
  const std::string text = counted(total, "acknowledged write was lost", "acknowledged writes were lost");
  if (registers == 0 || registers == total) return text;
  return fmt::format("{} ({} to plain values, {} to carts or other objects)", text, grouped(registers),
                     grouped(total - registers));
}

// What clients had been told is stored, and is gone. Names one thing: people remember the milk, not
// the number.
std::vector<std::string> tell_lost(const check::Measured& m, const Costs* costs) {
  std::vector<std::string> parts;
  const std::size_t registers = costs == nullptr ? 0 : costs->registers().size();
  // `registers` also counts writes that vanished without an entry in a ledger.
  const std::size_t writes = std::max(m.lost.lost.size(), registers);
  if (writes > 0) parts.push_back(tell_lost_writes(writes, registers));
  if (const std::size_t count = m.elements.lost.size(); count > 0) {
    std::string example;
    if (costs != nullptr && !costs->elements.empty())
      example = fmt::format("{} {} from {}", count == 1 ? ":" : ", such as", name_of(costs->elements.front()),
                            printable(thing(costs->elements.front().key), 60));
    if (writes > registers && count > writes - registers) example += " (one lost write can hold several items)";
    parts.push_back(
        fmt::format("{} missing{}", counted(count, "acknowledged item is", "acknowledged items are"), example));
  }
  if (m.counters.lost > 0)
    parts.push_back(counted(m.counters.lost, "acknowledged increment is", "acknowledged increments are") +
                    " missing from the counters");
  if (m.counters.surplus > 0)
    parts.push_back(fmt::format("the counters exceed the sum of all increments by {}", grouped(m.counters.surplus)));
  for (std::string& broken : tell_broken(m)) parts.push_back(std::move(broken));
  return parts;
}

std::string wrong_answers(const check::Measured& m, const Costs* costs) {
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

std::string tell_cp(const Story& story, const check::Measured& m, const Costs* costs, const Pace* pace) {
  std::string text;
  if (story.has_sides()) {
    text = fmt::format("{}, {}; ", majority_of_cp(story, m.majority), minority_of_cp(story, m.minority));
  } else if (pace != nullptr && !pace->sides.empty()) {
    text = fates_of_all(*pace) + "; ";
  }
  return text + wrong_answers(m, costs) + '.';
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

std::string tell_ap(const Story& story, const check::Measured& m, const Costs* costs, const Pace* pace) {
  std::vector<std::string> parts;
  if (story.has_sides()) {
    parts.push_back(sides_of_ap(story, m));
  } else if (pace != nullptr && !pace->sides.empty()) {
    parts.push_back(fates_of_all(*pace));
  }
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
  if (!is_cut(fault) || is_one_way(fault)) return fmt::format("; {} was the CP leader", to_string(last->node));
  return hit == 1 ? ", with the CP leader isolated" : fmt::format(", with the CP leader on the {}-node side", hit);
}

std::string tell_opening(const Story& story) {
  std::vector<const experiment::Struck*> done;
  for (const experiment::Struck& one : story.struck) {
    if (has_struck(one)) done.push_back(&one);
  }
  const std::size_t skipped = story.struck.size() - done.size();
  const std::string left_out =
      skipped == 0 ? "" : fmt::format(" The run skipped {}.", counted(skipped, "step", "steps"));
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
    const Costs* costs = i < story.costs.size() ? &story.costs[i] : nullptr;
    const Pace* pace = i < story.paces.size() ? &story.paces[i] : nullptr;
    const bool is_unused = row.verdict == check::Verdict::skipped && !row.measured.has_digests;
    const auto tell = row.mode == Mode::cp ? tell_cp : tell_ap;
    const char* unused = row.is_real_redis ? "it did not run." : "no client used it.";
    summary.parts.push_back({fmt::format("{} ({})", mode_label(row), printable(row.keyspace, 64)), row.mode,
                             is_unused ? unused : tell(story, row.measured, costs, pace)});
  }
  return summary;
}

std::string Summary::text() const {
  std::string text = opening;
  for (const Part& part : parts) text += fmt::format(" {}: {}", part.label, part.text);
  return text;
}

}  // namespace rift::chaos::report
