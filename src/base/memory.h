// How much memory this process may use, and how much of it a node takes for its caches.
#pragma once

#include <cstdint>
#include <string>

#include "base/limits.h"

namespace rift {

constexpr std::uint64_t cache_memory_min = 16 * limits::mebi;

// The machine's memory, or the lowest limit of this process's cgroup and its ancestors (version 1
// or 2). `root` is put before /proc and /sys.
std::uint64_t usable_memory(const std::string& root = "");

// The default of `node.memory`, if `nodes` share `usable` bytes.
std::uint64_t default_cache_memory(std::uint64_t usable, std::size_t nodes = 1);

}  // namespace rift
