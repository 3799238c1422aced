#include "chaos/lab/lanes.h"

namespace rift::chaos::lab {

// A loss is found later, and added at the time of its write. That second may have left the lane.
void Lanes::add(const Row& row, Time at, Mark mark, const std::function<Why()>& explain) {
  Strip& strip = strips_[row];
  ++strip.totals.counts[static_cast<std::size_t>(mark)];
  const std::int64_t second = second_of(at);
  Cell& cell = strip.cells[static_cast<std::size_t>(second % lane_seconds)];
  const bool is_example = cell.second < second || (cell.second == second && cell.mark < mark);
  const bool is_worst = !strip.worst || strip.worst->mark < mark || (is_example && strip.worst->mark == mark);
  if (cell.second < second) cell.told = Mark::answered;
  if (cell.second <= second && mark != Mark::lost) cell.told = std::max(cell.told, mark);
  if (!is_example && !is_worst) return;
  const Cell made{.second = second, .mark = mark, .example = explain(), .told = cell.told};
  if (is_example) cell = made;
  if (is_worst) strip.worst = made;
}

void Lanes::reset_totals() {
  for (auto& [row, strip] : strips_) {
    strip.totals = {};
    strip.worst.reset();
  }
}

Totals Lanes::totals(const Row& row) const {
  const auto strip = strips_.find(row);
  return strip != strips_.end() ? strip->second.totals : Totals{};
}

const Lanes::Cell* Lanes::find(const Row& row, std::int64_t second) const {
  const auto strip = strips_.find(row);
  if (strip == strips_.end() || second < 0) return nullptr;
  const Cell& cell = strip->second.cells[static_cast<std::size_t>(second % lane_seconds)];
  return cell.second == second ? &cell : nullptr;
}

std::optional<Mark> Lanes::mark(const Row& row, std::int64_t second) const {
  const Cell* cell = find(row, second);
  return cell != nullptr ? std::optional(cell->told) : std::nullopt;
}

bool Lanes::has_loss(const Row& row, std::int64_t second) const {
  const Cell* cell = find(row, second);
  return cell != nullptr && cell->mark == Mark::lost;
}

const Why* Lanes::example(const Row& row, std::optional<std::int64_t> second) const {
  if (second) return find(row, *second) != nullptr ? &find(row, *second)->example : nullptr;
  const auto strip = strips_.find(row);
  return strip != strips_.end() && strip->second.worst ? &strip->second.worst->example : nullptr;
}

}  // namespace rift::chaos::lab
