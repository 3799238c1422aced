#include "chaos/experiment/services.h"

#include <algorithm>
#include <array>

namespace rift::chaos::experiment {
namespace {

constexpr Duration idle_period_min = std::chrono::milliseconds(500);
constexpr std::array activity_names = {"idle", "working", "starting", "paused", "down"};

}  // namespace

std::string_view to_string(Activity activity) { return activity_names.at(static_cast<std::size_t>(activity)); }

void Lane::note(Activity activity, Time now) {
  if (activity == Activity::working && periods.size() > 1) {
    const Period& last = periods.back();
    const bool was_working = periods[periods.size() - 2].activity == Activity::working;
    if (was_working && last.activity == Activity::idle && last.to - last.from < idle_period_min) periods.pop_back();
  }
  if (periods.empty() || periods.back().activity != activity)
    periods.push_back({.from = periods.empty() ? now : periods.back().to, .activity = activity});
  periods.back().to = now;
}

Lane Lane::counted_from(Time zero) const {
  Lane shifted{.service = service, .name = name, .logs = logs};
  for (const Period& period : periods) {
    if (period.to > zero)
      shifted.periods.push_back({Time(std::max(period.from, zero) - zero), Time(period.to - zero), period.activity});
  }
  return shifted;
}

bool Lane::has_worked(Time from, Time to) const {
  return std::ranges::any_of(periods, [&](const Period& period) {
    return period.activity == Activity::working && period.from <= to && period.to > from;
  });
}

}  // namespace rift::chaos::experiment
