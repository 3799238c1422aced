#include "base/nearest.h"

#include <algorithm>
#include <utility>

namespace rift {

std::string nearest(std::string_view word, const std::vector<std::string>& candidates) {
  word = word.substr(0, 64);  // the rest of a long word would only cost time
  const auto distance = [word](std::string_view other) {
    std::vector<std::size_t> row(other.size() + 1);
    for (std::size_t j = 0; j <= other.size(); ++j) row[j] = j;
    for (std::size_t i = 1; i <= word.size(); ++i) {
      std::size_t diagonal = std::exchange(row[0], i);
      for (std::size_t j = 1; j <= other.size(); ++j) {
        const std::size_t replaced = diagonal + (word[i - 1] == other[j - 1] ? 0 : 1);
        diagonal = std::exchange(row[j], std::min({replaced, row[j] + 1, row[j - 1] + 1}));
      }
    }
    return row[other.size()];
  };
  std::vector<std::size_t> distances(candidates.size());
  std::ranges::transform(candidates, distances.begin(), distance);
  const auto best = std::ranges::min_element(distances);
  return candidates.empty() ? std::string() : candidates[static_cast<std::size_t>(best - distances.begin())];
}

}  // namespace rift
