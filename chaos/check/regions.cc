#include "chaos/check/regions.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "base/percentile.h"
#include "chaos/check/judgement.h"

namespace rift::chaos::check {
namespace {

// Sorts the operations of a keyspace into the entries of RegionFigures.
class RegionCensus {
 public:
  RegionCensus(const Evidence& evidence, const Measured& measured) : evidence_(evidence), measured_(measured) {
    lost_writes_.insert(measured.lost.lost.begin(), measured.lost.lost.end());
    lost_writes_.insert(measured.vanished.lost.begin(), measured.vanished.lost.end());
    for (const LostElement& element : measured.elements.lost) lost_elements_.insert(element.added);
  }

  void add(const Operation& op) {
    const auto& regions = evidence_.geography.regions;
    const auto own = std::ranges::find(regions, evidence_.geography.region_of(op.node), &fault::Region::name);
    if (own != regions.end()) add_to(entry_of(op, own - regions.begin(), own->name), op);
    add_to(entry_of(op, std::ssize(regions), {}), op);
  }

  std::vector<RegionFigures> sum_up() const {
    std::vector<RegionFigures> all;
    for (const auto& [key, entry] : entries_) {
      RegionFigures& figures = all.emplace_back(entry.figures);
      figures.served = entry.took.size();
      if (entry.took.empty()) continue;
      figures.median = percentile(entry.took, 0.5);
      figures.p99 = percentile(entry.took, 0.99);
    }
    return all;
  }

 private:
  struct Entry {
    RegionFigures figures;
    std::vector<Duration> took;
  };

  Entry& entry_of(const Operation& op, std::ptrdiff_t position, const std::string& region) {
    const Level level = evidence_.has_levels ? level_of(op, evidence_) : Level::unspecified;
    const auto [at, is_new] = entries_.try_emplace({is_write(op), level, op.max_staleness, position});
    if (!is_new) return at->second;
    RegionFigures& figures = at->second.figures;
    figures = {.region = region, .is_write = is_write(op), .level = level, .max_staleness = op.max_staleness};
    if (is_write(op) && measured_.knows_losses(evidence_.mode) && measured_.has_final_state) figures.lost = 0;
    return at->second;
  }

  void add_to(Entry& entry, const Operation& op) const {
    RegionFigures& figures = entry.figures;
    ++figures.attempts;
    if (is_answered(op)) entry.took.push_back(op.complete - op.invoke);
    const Timeline& timeline = evidence_.timeline;
    if (!evidence_.faults.empty() && counts_in_share(op, timeline, timeline.grace())) {
      ++figures.attempts_in_fault;
      figures.served_in_fault += is_answered(op) && op.complete < timeline.heal ? 1 : 0;
    }
    const std::vector<StaleRead>& stale = measured_.staleness.all;
    const auto found = std::ranges::lower_bound(stale, op.index, {}, &StaleRead::read);
    if (found != stale.end() && found->read == op.index) {
      ++figures.stale;
      figures.stale_age_max = std::max(figures.stale_age_max, found->age);
    }
    // A sum does not tell whose increments it lacks.
    if (op.kind == Kind::increment && measured_.counters.lost > 0) figures.lost.reset();
    if (figures.lost && is_lost(op)) ++*figures.lost;
  }

  // A lost cart and its lost item are one loss.
  bool is_lost(const Operation& op) const {
    const bool is_element = op.kind == Kind::add || op.kind == Kind::append;
    return (is_element && !lost_elements_.empty() ? lost_elements_ : lost_writes_).contains(op.index);
  }

  const Evidence& evidence_;
  const Measured& measured_;
  std::set<std::uint64_t> lost_writes_;
  std::set<std::uint64_t> lost_elements_;
  std::map<std::tuple<bool, Level, Duration, std::ptrdiff_t>, Entry> entries_;
};

}  // namespace

std::vector<RegionFigures> measure_regions(const Evidence& evidence, const Measured& measured) {
  RegionCensus census(evidence, measured);
  for (const Operation& op : evidence.operations) {
    if (op.keyspace == evidence.keyspace && (op.kind == Kind::read || is_write(op))) census.add(op);
  }
  return census.sum_up();
}

}  // namespace rift::chaos::check
