#include "server/reply_sweeper.h"

#include <pthread.h>

#include <algorithm>

// Of jemalloc. Null in a program with another allocator.
extern "C" [[gnu::weak]] int mallctl(const char* name, void* old, std::size_t* old_size, void* value, std::size_t size);

namespace rift::server {
namespace {

// Fresh pages are expensive. So the backlog must stay this far below its peak, for this long.
constexpr std::size_t purged_bytes_min = 32 * limits::mebi;
constexpr int sweeps_before_purge = 20;

void purge_free_pages() {
  if (mallctl != nullptr) mallctl("arena.4096.purge", nullptr, nullptr, nullptr, 0);  // 4096: all
}

void sweep_until(const std::future<void>& stop, ReplyBudget& budget) {
  pthread_setname_np(pthread_self(), "rift-replies");
  std::size_t peak = 0;
  int calm_sweeps = 0;
  while (stop.wait_for(ReplyBudget::sweep_interval) == std::future_status::timeout) {
    const std::size_t taken = budget.taken();
    budget.sweep();
    peak = std::max(peak, taken);
    calm_sweeps = peak - taken >= purged_bytes_min ? calm_sweeps + 1 : 0;
    if (calm_sweeps < sweeps_before_purge) continue;
    purge_free_pages();
    peak = taken;
    calm_sweeps = 0;
  }
}

}  // namespace

ReplySweeper::ReplySweeper(ReplyBudget& budget) : thread_(sweep_until, stop_.get_future(), std::ref(budget)) {}

}  // namespace rift::server
