// The sentences about a run. They name what was refused and what was lost, in plain words.
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/node_list.h"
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
  if (!side.first_success) return name + " served nothing";
  if (*side.first_success < std::chrono::milliseconds(100)) return name + " went on answering";
  return fmt::format("{} answered again after {}", name, in_seconds(*side.first_success));
}

std::string minority_of_cp(const Story& story, const check::SideAvailability& side) {
  const std::string name = name_of(story, Side::minority);
  const check::OutcomeCounts& counts = side.outcomes;
  if (counts.total() == 0) return name + " got no requests";
  if (!story.was_split() && side.all.available > 0)
    return fmt::format("{} answered {}", name, percent(side.all.ratio()));
  if (story.was_split() && side.late_done > 0) {
    return fmt::format("{} did {} of {} requests although it was cut off", name, grouped(side.late_done),
                       grouped(counts.total()));
  }
  // A dead node refuses nothing: its clients find nobody.
  const auto is_death = [](const experiment::Struck& one) {
    return one.as<fault::Kill>() != nullptr || one.as<fault::PowerLoss>() != nullptr;
  };
  if (std::any_of(story.struck.begin(), story.struck.end(), is_death)) return name + " served nothing";
  if (counts.not_done == counts.total())
    return fmt::format("{} refused all {} requests", name, grouped(counts.total()));
  if (counts.not_done == 0)
    return fmt::format("{} left all {} requests without an answer", name, grouped(counts.unknown));
  return fmt::format("{} refused {} requests and left {} without an answer", name, grouped(counts.not_done),
                     grouped(counts.unknown));
}

std::string sides_of_ap(const Story& story, const check::Measured& m) {
  // The grace period after the cut does not count (chaos/check/availability.h).
  if (m.majority.all.attempts == 0 || m.minority.all.attempts == 0)
    return story.was_split() ? "the split was too short to count answers"
                             : "the faults were too short to count answers";
  const double low = std::min(m.majority.all.ratio(), m.minority.all.ratio());
  if (low >= 0.99) return (story.was_split() ? "both sides answered " : "all nodes answered ") + percent(low);
  const auto share = [](const check::Tally& tally) {
    return tally.available == 0 ? "nothing" : percent(tally.ratio());
  };
  return fmt::format("{} answered {}, {} {}", name_of(story, Side::majority), share(m.majority.all),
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
  if (all.total() == 0) return "nothing was asked meanwhile";
  if (all.answered == all.total()) return fmt::format("all {} requests were answered", grouped(all.total()));
  std::vector<std::string> rest;
  if (all.refused > 0) rest.push_back(grouped(all.refused) + (all.refused == 1 ? " was refused" : " were refused"));
  if (all.silent > 0) rest.push_back(grouped(all.silent) + " got no answer");
  return fmt::format("{} of {} requests were answered, {}", all.answered == 0 ? "none" : grouped(all.answered),
                     grouped(all.total()), listed(rest));
}

std::string tell_stale(const check::StalenessReport& staleness) {
  return fmt::format("{} returned an old value (worst: {} out of date)", counted(staleness.stale, "read", "reads"),
                     in_seconds(staleness.worst));
}

// What clients had been told is stored, and is gone. Names one thing: people remember the milk, not
// the number.
std::vector<std::string> tell_lost(const check::Measured& m, const Costs* costs) {
  std::vector<std::string> parts;
  if (const std::size_t count = m.elements.lost.size(); count > 0) {
    std::string example;
    if (costs != nullptr && !costs->elements.empty())
      example = fmt::format("{} {} from {}", count == 1 ? ":" : ", such as", name_of(costs->elements.front()),
                            printable(thing(costs->elements.front().key), 60));
    parts.push_back(fmt::format("{} missing{}", counted(count, "confirmed item is", "confirmed items are"), example));
  }
  if (m.counters.lost > 0)
    parts.push_back(counted(m.counters.lost, "confirmed addition is", "confirmed additions are") +
                    " missing from the counters");
  if (m.counters.surplus > 0)
    parts.push_back(fmt::format("the counters hold {} more than was added", grouped(m.counters.surplus)));
  const std::size_t values = costs == nullptr ? 0 : costs->registers().size();
  // The table counts the writes of carts too.
  const std::string kind = m.elements.lost.empty() ? "confirmed" : "other confirmed";
  if (values > 0) parts.push_back(counted(values, kind + " write was lost", kind + " writes were lost"));
  for (std::string& broken : tell_broken(m)) parts.push_back(std::move(broken));
  // Items, counters and others are stored by writes too: those that were lost are told above.
  if (parts.empty() && !m.lost.lost.empty())
    parts.push_back(counted(m.lost.lost.size(), "confirmed write was lost", "confirmed writes were lost"));
  return parts;
}

std::string wrong_answers(const check::Measured& m, const Costs* costs) {
  std::vector<std::string> parts;
  if (m.staleness.stale > 0) parts.push_back(tell_stale(m.staleness));
  for (std::string& lost : tell_lost(m, costs)) parts.push_back(std::move(lost));
  if (!m.foreign.empty())
    parts.push_back(counted(m.foreign.size(), "value", "values") + " at the end came from nobody");
  if (!m.staleness.phantoms.empty())
    parts.push_back(counted(m.staleness.phantoms.size(), "read", "reads") + " returned what nobody wrote");
  if (!parts.empty()) return fmt::format("{}", fmt::join(parts, "; "));
  switch (m.order()) {
    case check::Linearizable::yes:
      return "no answer was wrong";
    case check::Linearizable::no:
      return "the answers fit no single order";
    case check::Linearizable::inconclusive:
      break;
  }
  return "whether all answers were right could not be decided";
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
  if (!m.digests_equal) return "the copies were not seen to agree";
  if (!m.convergence.took) return "all copies were equal at the end";
  const std::string_view event = story.was_split() ? "the heal" : "the last fault";
  if (*m.convergence.took < std::chrono::milliseconds(50))
    return fmt::format("all copies were equal right after {}", event);
  return fmt::format("all copies were equal {} after {}", in_seconds(*m.convergence.took), event);
}

// What a keyspace that merges holds at the end. Empty if tell_lost() has something to say about it.
std::string tell_kept(const check::Measured& m) {
  if (!m.has_final_state || m.elements.judged + m.counters.judged == 0) return "what it kept could not be judged";
  if (!m.elements.lost.empty() || m.counters.lost + m.counters.surplus > 0) return {};
  if (m.counters.judged > 0)
    return fmt::format("its counters are exact, with all {} confirmed additions", grouped(m.counters.judged));
  return fmt::format("its {} kept all {} confirmed items", m.merge == "set" ? "sets" : m.merge,
                     grouped(m.elements.judged));
}

std::string tell_zombies(const check::LostReport& zombies) {
  if (zombies.lost.empty()) return "no deleted key came back";
  return fmt::format("{} of {} came back", grouped(zombies.lost.size()),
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
    parts.emplace_back("no read returned an old value");
  std::vector<std::string> lost = tell_lost(m, costs);
  if (const std::string kept = m.merge.empty() ? "" : tell_kept(m); !kept.empty()) lost.push_back(kept);
  if (lost.empty() && m.zombies.lost.empty())
    lost.emplace_back(m.has_ledger ? "no confirmed write was lost" : "whether confirmed writes were lost is not known");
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
  return hit == 1 ? ", with the CP leader alone" : fmt::format(", the CP leader among the {}", hit);
}

std::string tell_opening(const Story& story) {
  std::vector<const experiment::Struck*> done;
  for (const experiment::Struck& one : story.struck) {
    if (has_struck(one)) done.push_back(&one);
  }
  const std::size_t skipped = story.struck.size() - done.size();
  const std::string left_out =
      skipped == 0 ? "" : fmt::format(" {} could not be done here.", counted(skipped, "step", "steps"));
  if (done.empty() && story.has_steps && skipped == 0) return "The run broke off before the first fault.";
  if (done.empty())
    return fmt::format("For {} nothing happened to the cluster.{}",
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
    const char* unused = row.is_real_redis ? "it took no part." : "no client used it.";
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
