#include "chaos/storm/extras.h"

#include <algorithm>
#include <iterator>

#include "base/rng.h"

namespace rift::chaos::storm {

std::optional<Extra> find_extra(std::string_view name) {
  const auto* it =
      std::find_if(std::begin(extra_switches), std::end(extra_switches), [&](const auto& e) { return e.name == name; });
  return it == std::end(extra_switches) ? std::nullopt : std::optional(it->extra);
}

std::string_view to_string(Extra extra) {
  const auto* it = std::find_if(std::begin(extra_switches), std::end(extra_switches),
                                [&](const auto& e) { return e.extra == extra; });
  return it->name;
}

std::optional<Extra> draw_extra(std::uint64_t seed) {
  Rng random(~seed);  // not the numbers that World draws from the seed
  const std::size_t drawn = random.below(2 * drawn_extras);
  if (drawn >= drawn_extras || !extra_switches[drawn].is_drawn) return std::nullopt;
  return extra_switches[drawn].extra;
}

}  // namespace rift::chaos::storm
