#include "chaos/live/cpu_wait.h"

#include <charconv>
#include <filesystem>
#include <fstream>

#include <fmt/core.h>

namespace rift::chaos::live {
namespace {

constexpr auto watched_min = std::chrono::seconds(2);
// On two idle cores the threads of five nodes wait for 5 to 10 % of the time.
constexpr double waited_share_max = 0.25;

}  // namespace

void CpuWait::observe(const std::vector<int>& pids) {
  const auto now = std::chrono::steady_clock::now();
  for (const int pid : pids) {
    std::error_code error;
    for (std::filesystem::directory_iterator entry(fmt::format("/proc/{}/task", pid), error), end; entry != end;
         entry.increment(error)) {
      std::ifstream file(entry->path() / "schedstat");
      std::uint64_t ran = 0, waited = 0;
      const std::string name = entry->path().filename().string();
      int thread = 0;
      std::from_chars(name.data(), name.data() + name.size(), thread);
      if (!(file >> ran >> waited)) continue;
      const auto [at, is_new] = threads_.emplace(thread, Thread{.first = waited, .since = now, .until = now});
      at->second.last = waited;
      at->second.until = now;
    }
  }
}

double CpuWait::worst_share() const {
  double worst = 0;
  for (const auto& [id, thread] : threads_) {
    if (thread.until - thread.since < watched_min) continue;
    const auto time = std::chrono::duration_cast<std::chrono::nanoseconds>(thread.until - thread.since);
    worst = std::max(worst, static_cast<double>(thread.last - thread.first) / static_cast<double>(time.count()));
  }
  return worst;
}

std::string CpuWait::why_inconclusive() const {
  const double share = worst_share();
  if (share <= waited_share_max) return {};
  return fmt::format("a node's thread waited for a free core {:.0f} % of the time: this machine was busy", share * 100);
}

}  // namespace rift::chaos::live
