#include "chaos/check/configurations.h"

#include <iterator>

namespace rift::chaos::check {
namespace {

// A state may have this many times `width` configurations.
constexpr std::size_t families_per_state = 16;
// These do not depend on the platform, so that a budget ends at the same step everywhere.
constexpr std::uint64_t configuration_steps = 20;
constexpr std::uint64_t configuration_bytes = 128;

}  // namespace

Configurations::Entry::Entry(Configuration from) : configuration(std::move(from)) {
  for (const Mark mark : configuration.marks) {
    const std::uint64_t hash = (mark + std::uint64_t{1}) * 0x9E3779B97F4A7C15;
    signature |= std::uint64_t{1} << (hash >> 58);
    if (!is_of_unknown(mark)) family += hash ^ (hash >> 29);
    weight += is_of_unknown(mark) ? 2U : 1U;  // the other marks soon end
  }
}

bool Configurations::dominates(const Entry& a, const Entry& b) {
  ++cost_.steps;
  if ((a.signature & ~b.signature) != 0 || a.weight > b.weight) return false;
  cost_.steps += a.configuration.marks.size();
  return std::ranges::includes(b.configuration.marks, a.configuration.marks);
}

Configurations::Entry* Configurations::find_excess(std::vector<Entry>& entries, const Entry& entry) const {
  const auto relatives = static_cast<std::size_t>(std::ranges::count(entries, entry.family, &Entry::family));
  const bool is_family_full = relatives >= approximation_.width;
  if (!is_family_full && entries.size() < families_per_state * approximation_.width) return nullptr;
  Entry* worst = nullptr;
  for (Entry& other : entries) {
    if (is_family_full && other.family != entry.family) continue;
    if (worst == nullptr || other.weight >= worst->weight) worst = &other;
  }
  return worst;
}

const Configuration* Configurations::add(Configuration configuration) {
  cost_.steps += configuration_steps + 2 * configuration.marks.size();
  std::vector<Entry>& entries = by_state_[configuration.state];
  Entry entry(std::move(configuration));
  if (std::ranges::any_of(entries, [&](const Entry& other) { return dominates(other, entry); })) return nullptr;
  std::erase_if(entries, [&](const Entry& other) { return dominates(entry, other); });
  // The search queues a copy.
  cost_.bytes += 2 * (configuration_bytes + sizeof(Mark) * entry.configuration.marks.size());
  Entry* const excess = find_excess(entries, entry);
  if (excess == nullptr) return &entries.emplace_back(std::move(entry)).configuration;
  cost_.is_exact = false;
  if (approximation_.excess == Approximation::Excess::merge) {
    Configuration merged{.state = entry.configuration.state};
    std::ranges::set_intersection(entry.configuration.marks, excess->configuration.marks,
                                  std::back_inserter(merged.marks));
    entry = Entry(std::move(merged));
  } else if (entry.weight >= excess->weight) {
    return nullptr;
  }
  *excess = std::move(entry);
  return &excess->configuration;
}

std::vector<Configuration> Configurations::take() {
  std::vector<Configuration> all;
  for (auto& [state, entries] : by_state_) {
    for (Entry& entry : entries) all.push_back(std::move(entry.configuration));
  }
  by_state_.clear();
  return all;
}

}  // namespace rift::chaos::check
