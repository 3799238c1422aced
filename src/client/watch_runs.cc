#include "client/watch_runs.h"

namespace rift::client {
namespace {

// An id is the top bit, 31 bits of number, 32 bits of attempt.
constexpr unsigned number_shift = 32;
constexpr std::uint64_t top_bit = std::uint64_t{1} << 63;

}  // namespace

void WatchRuns::add(std::uint64_t number, caller::WatchOptions options, caller::WatchRange range,
                    WatchCallbacks callbacks, Rng rng, const std::shared_ptr<const topology::Catalog>& catalog,
                    Time now) {
  options.first_id = top_bit | (number << number_shift) | 1;
  Run run{.watch = caller::Watch(options, std::move(range), rng), .callbacks = std::move(callbacks)};
  if (catalog != nullptr) run.watch.observe(catalog, now);
  runs_.emplace(number, std::move(run));
}

void WatchRuns::remove(std::uint64_t number) {
  const auto it = runs_.find(number);
  if (it == runs_.end()) return;
  it->second.watch.stop();
  for (caller::WatchCancel& cancel : it->second.watch.take_cancels()) cancels_.push_back(cancel);
  runs_.erase(it);
}

void WatchRuns::observe(const std::shared_ptr<const topology::Catalog>& catalog, Time now, Duration map_age,
                        Time fetch_begun) {
  for (auto& [number, run] : runs_) run.watch.observe(catalog, now, map_age, fetch_begun);
}

void WatchRuns::receive(Response response, Time now) {
  const auto it = runs_.find((response.id.value() & ~top_bit) >> number_shift);
  if (it != runs_.end()) it->second.watch.receive(std::move(response), now);
}

void WatchRuns::expect(NodeId from, std::size_t bytes, Time now) {
  for (auto& [number, run] : runs_) run.watch.expect(from, bytes, now);
}

void WatchRuns::tick(Time now) {
  for (auto& [number, run] : runs_) {
    if (const auto wake = run.watch.wake_at(); wake && *wake <= now) run.watch.tick(now);
  }
}

void WatchRuns::stop() {
  while (!runs_.empty()) remove(runs_.begin()->first);
}

bool WatchRuns::advance(const Output& output) {
  bool did_something = !cancels_.empty();
  for (caller::WatchCancel& cancel : std::exchange(cancels_, {})) output.cancel(cancel);
  for (auto& [number, run] : runs_) did_something = advance_one(run, output) || did_something;
  return did_something;
}

bool WatchRuns::advance_one(Run& run, const Output& output) {
  bool did_something = false;
  for (caller::WatchCancel& cancel : run.watch.take_cancels()) {
    output.cancel(cancel);
    did_something = true;
  }
  for (caller::Send& send : run.watch.take_sends()) {
    output.send(std::move(send));
    did_something = true;
  }
  for (caller::WatchBatch& batch : run.watch.take_batches()) {
    did_something = true;
    if (!is_muted_ && !run.is_end_reported && run.callbacks.on_batch) run.callbacks.on_batch(std::move(batch));
  }
  if (run.is_end_reported || !run.watch.ended()) return did_something;
  run.is_end_reported = true;
  if (!is_muted_ && run.callbacks.on_end) run.callbacks.on_end(*run.watch.ended());
  return true;
}

bool WatchRuns::take_map_request() {
  bool is_wanted = false;
  for (auto& [number, run] : runs_) is_wanted = run.watch.take_map_request() || is_wanted;
  return is_wanted;
}

std::optional<Time> WatchRuns::wake_at() const {
  std::optional<Time> earliest;
  for (const auto& [number, run] : runs_) {
    const auto wake = run.watch.wake_at();
    if (wake && (!earliest || *wake < *earliest)) earliest = wake;
  }
  return earliest;
}

}  // namespace rift::client
