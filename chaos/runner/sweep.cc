#include "chaos/runner/sweep.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "base/printable.h"
#include "chaos/runner/report_files.h"
#include "chaos/search/schedules.h"

namespace rift::chaos::runner {
namespace {

report::SweptParameter swept_parameter(const search::Variation& variation, const search::Draft& draft) {
  const std::string words = search::words_for(variation.name, draft);
  std::vector<double> sizes;
  for (const std::string& value : variation.values) {
    const auto quantity = search::parse_quantity(value);
    if (!quantity) return {variation.name, words, variation.values};
    sizes.push_back(quantity->number);
  }
  return {variation.name, words, variation.values, sizes};
}

}  // namespace

Sweep::Sweep(Search& runs, const Options& options)
    : runs_(runs),
      options_(options),
      curves_{.experiment = runs.original().name,
              .title = runs.original().title,
              .store = runs.recipe() ? runs.recipe()->title : "RiftKV",
              .is_simulated = runs.is_simulated(),
              .region = options.region,
              .seeds = options.seeds} {}

Result<Sweep> Sweep::create(Search& runs, const std::vector<search::Variation>& variations, const Options& options) {
  Sweep sweep(runs, options);
  auto draft = TRY(search::Draft::as_written(runs.original()));
  if (options.promises_only) draft = search::with_promises_only(std::move(draft));
  sweep.points_ = TRY(search::points_of(draft, variations));
  for (const auto& variation : variations) sweep.curves_.parameters.push_back(swept_parameter(variation, draft));
  for (const auto& point : sweep.points_) sweep.curves_.points.push_back({point.values, point.label});
  return sweep;
}

Result<void> Sweep::run_all() {
  const auto first = options_.first_seed.value_or(static_cast<std::uint32_t>(runs_.original().seed));
  for (std::uint32_t round = 0; round < options_.seeds; ++round) {
    for (std::size_t i = 0; i < points_.size() && runs_.has_time(); ++i)
      TRY(run_one(points_[i].draft, first + round, curves_.points[i]));
  }
  return {};
}

Result<void> Sweep::write_files() const {
  TRY(write_report_file(runs_.out() + "/sweep.csv", sweep_csv(curves_)));
  TRY(write_report_file(runs_.out() + "/sweep.json", sweep_json(curves_)));
  return write_report_file(runs_.out() + "/sweep.svg", sweep_svg(curves_));
}

// Saves the point's first run with each bad verdict.
Result<void> Sweep::run_one(search::Draft draft, std::uint32_t seed, report::SweptPoint& point) {
  draft.set_seed(seed);
  const auto parsed = TRY(draft.parse());
  const std::string label = fmt::format("of {}: {}, seed {}", curves_.runs_planned(), printable(point.label), seed);
  auto trial = TRY(runs_.run(parsed, label));
  const report::Story* story = runs_.last_story();
  if (story != nullptr && trial.has_held()) trial = search::with_missing_anomaly(trial, story->results);
  const bool is_new = std::ranges::count(point.runs, trial.verdict, &report::SweptRun::verdict) == 0;
  point.runs.push_back({.seed = seed, .verdict = trial.verdict, .reason = trial.reason});
  if (story == nullptr) return {};
  point.runs.back().figures = report::swept_figures(story->results);
  if (is_new && !trial.has_held())
    point.runs.back().file = TRY(runs_.save(draft, fmt::format("run-{}", runs_.count())));
  return {};
}

}  // namespace rift::chaos::runner
