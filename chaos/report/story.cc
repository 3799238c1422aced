#include "chaos/report/story.h"

#include <algorithm>

#include "base/printable.h"
#include "chaos/report/fault_words.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

constexpr std::int64_t moments_max = 400;

std::vector<experiment::Moment> thin_out(const std::vector<experiment::Moment>& moments) {
  if (moments.empty()) return {};
  const Duration step = (moments.back().at - moments.front().at) / moments_max + Duration(1);
  std::vector<experiment::Moment> kept;
  for (const experiment::Moment& one : moments) {
    if (kept.empty() || one.at - kept.back().at >= step) {
      kept.push_back(one);
    } else {
      kept.back().hints = std::max(kept.back().hints, one.hints);
    }
  }
  return kept;
}

}  // namespace

bool Story::was_split() const {
  const bool is_cut_only = std::all_of(injected.begin(), injected.end(), [this](const experiment::InjectedFault& one) {
    return one.minority.empty() || (is_cut(one) && one.minority == timeline.minority);
  });
  return has_sides() && is_cut_only && std::any_of(injected.begin(), injected.end(), is_cut);
}

bool Story::is_of_other_store() const {
  if (results.rows.empty()) return !results.subject.store.empty();
  return std::ranges::none_of(results.rows, [](const check::Row& row) { return row.store.empty(); });
}

std::string Story::store() const {
  const check::Subject& subject = results.subject;
  if (!is_of_other_store()) return "RiftKV";
  const std::string label = subject.store.empty() ? mode_label(results.rows.front()) : printable(subject.store, 64);
  return subject.variant.empty() ? label : label + " (" + printable(subject.variant, 300) + ")";
}

const Costs& Story::costs_of(const check::Row& row) const {
  static const Costs unknown{};
  const auto number = static_cast<std::size_t>(&row - results.rows.data());
  return number < costs.size() ? costs[number] : unknown;
}

Story make_story(const experiment::Experiment& experiment, const experiment::Outcome& outcome) {
  Story story;
  story.name = experiment.name;
  story.title = experiment.title;
  story.source = experiment.source;
  story.geography = experiment.geography;
  story.results = outcome.results;
  story.timeline = outcome.timeline;
  story.leaders = outcome.leaders;
  story.claims = outcome.claims;
  // The nodes are still watched while the checker reads them. The report ends with the load.
  std::erase_if(story.claims, [&](const auto& claim) { return claim.from >= outcome.timeline.end; });
  std::erase_if(story.leaders, [&](const auto& leader) { return leader.at > outcome.timeline.end; });
  story.lanes = outcome.lanes;
  for (experiment::Lane& lane : story.lanes) {
    std::erase_if(lane.periods, [&](const auto& period) { return period.from >= outcome.timeline.end; });
    if (!lane.periods.empty()) lane.periods.back().to = std::min(lane.periods.back().to, outcome.timeline.end);
  }
  story.why_inconclusive = outcome.why_inconclusive;
  story.injected = outcome.injected;
  story.moments = thin_out(outcome.moments);
  const auto& operations = outcome.history.operations;
  for (const check::Row& row : story.results.rows) {
    const auto& stale = row.measured.staleness.indexes;
    story.strips.push_back(
        {row.keyspace, row.mode, check::node_series(operations, row.keyspace, outcome.timeline, stale)});
    story.costs.push_back(find_costs(row, outcome));
    // The sentences must count the same requests as the row's figures.
    check::Timeline own = outcome.timeline;
    if (row.timeline) own.cut = row.timeline->cut, own.heal = row.timeline->heal;
    story.paces.push_back(measure_pace(operations, row.keyspace, own, stale));
    story.promises.push_back(judge_promises(row, story.costs.back(), experiment));
  }
  story.comics = draw_comics(story.results.rows, story.costs, story.injected, outcome.history, story.geography);
  return story;
}

}  // namespace rift::chaos::report
