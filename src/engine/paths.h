// Counts how often the engine has taken each of its paths. Seeded tests demand that they reach all
// of them. Callable from any thread.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>

namespace rift::engine {

enum class Path : std::uint8_t { checkpoint, bypass, flush, second_level, prefetch, sweep, blob_collection };
constexpr std::array path_names = {"checkpoint", "bypass", "flush",          "second_level",
                                   "prefetch",   "sweep",  "blob_collection"};

class Paths {
 public:
  void count(Path path) { counts_[static_cast<std::size_t>(path)].fetch_add(1, std::memory_order_relaxed); }
  std::uint64_t of(Path path) const { return counts_[static_cast<std::size_t>(path)].load(std::memory_order_relaxed); }

 private:
  std::array<std::atomic<std::uint64_t>, path_names.size()> counts_{};
};

}  // namespace rift::engine
