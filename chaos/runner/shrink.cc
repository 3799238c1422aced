#include "chaos/runner/shrink.h"

#include <utility>

namespace rift::chaos::runner {
namespace {

// A loss that the keyspace allows is not the cause of its failure.
bool has_forbidden_losses(const check::Row& row, const experiment::Experiment& planned) {
  const auto demands = planned.demands.find(row.keyspace);
  const bool must_keep_items =
      demands != planned.demands.end() && demands->second.elements_lost == check::Violation::forbidden;
  return row.must_keep_writes || (must_keep_items && !row.measured.elements.lost.empty());
}

Result<search::Trial> run_with_causes(Search& runs, const experiment::Experiment& candidate,
                                      const std::string& change) {
  auto trial = TRY(runs.run(candidate, change));
  const report::Story* story = runs.last_story();
  if (story == nullptr) return trial;
  const auto plans = TRY(stores::make_plans(candidate));
  for (const check::Row& row : story->results.rows) {
    const auto& toll = story->costs_of(row).toll;
    if (!toll || !has_forbidden_losses(row, plans.front().experiment)) continue;
    trial = search::with_losses(std::move(trial), row,
                                {{"the network partition", toll->to_partition},
                                 {"a second leader", toll->to_two_leaders},
                                 {"ordinary races", toll->to_races},
                                 {"other causes", toll->unexplained()}});
  }
  return trial;
}

}  // namespace

Result<search::Shrunk> shrink(Search& runs, const std::string& name) {
  const search::ShrinkOptions how{
      .is_deterministic = runs.is_simulated(),
      .run = [&](const auto& candidate, const std::string& change) { return run_with_causes(runs, candidate, change); },
      .keep = [&](const search::Draft& draft) -> Result<void> {
        TRY(runs.save(draft, name));
        return {};
      },
      .has_time = [&] { return runs.has_time(); }};
  const auto original = TRY(search::Draft::of(runs.original()));
  return search::shrink(original, how);
}

}  // namespace rift::chaos::runner
