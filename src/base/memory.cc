#include "base/memory.h"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <limits>

namespace rift {
namespace {

// Memtables, Raft logs and requests in flight come first.
constexpr std::uint64_t working_bytes = 512 * limits::mebi;

// In a container, `group` may be missing below `mount`, which then is the group itself.
std::uint64_t lowest_limit(const std::string& mount, std::string group, const char* file) {
  std::uint64_t lowest = std::numeric_limits<std::uint64_t>::max();
  while (true) {
    std::uint64_t limit = 0;
    if (std::ifstream(mount + group + file) >> limit) lowest = std::min(lowest, limit);  // or "max"
    const std::size_t slash = group.rfind('/');
    if (slash == std::string::npos) return lowest;
    group.resize(slash);
  }
}

}  // namespace

std::uint64_t usable_memory(const std::string& root) {
  std::uint64_t usable =
      static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES)) * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  const std::string mount = root + "/sys/fs/cgroup";
  std::ifstream groups(root + "/proc/self/cgroup");
  for (std::string id, controllers, group;
       std::getline(groups, id, ':') && std::getline(groups, controllers, ':') && std::getline(groups, group);) {
    if (controllers.empty())
      usable =
          std::min({usable, lowest_limit(mount, group, "/memory.max"), lowest_limit(mount, group, "/memory.high")});
    if (controllers == "memory")
      usable = std::min(usable, lowest_limit(mount + "/memory", group, "/memory.limit_in_bytes"));
  }
  return usable;
}

std::uint64_t default_cache_memory(std::uint64_t usable, std::size_t nodes) {
  const std::uint64_t share = usable / nodes;
  return std::max((share - std::min(share, working_bytes)) / 4, cache_memory_min);
}

}  // namespace rift
