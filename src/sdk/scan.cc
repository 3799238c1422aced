#include <atomic>

#include "client/batch.h"
#include "sdk/access.h"

namespace riftkv {

using detail::Access;
using Page = std::vector<Item>;

// Whoever has set `is_reading` owns `scan`.
struct detail::Scanning {
  rift::caller::ScanRange range;
  rift::caller::Operation pattern;
  std::optional<rift::caller::Scan> scan{};  // made with the first page, which may need a new map
  std::atomic<bool> is_reading{false};
  std::atomic<bool> is_over{false};

  Answer<Page> take(const rift::Answer& from) {
    is_over = from.is_done() && scan->is_over();
    is_reading = false;
    if (!from.is_done()) return Access::failed<Page>(from);
    Page page;
    for (const rift::Item& item : from.results->items) page.push_back(Access::item(item, !range.keys_only));
    return Access::done(std::move(page), from);
  }
};

Scan Keyspace::scan(std::string_view prefix, const ScanOptions& options) const {
  return scan(Range::prefix(prefix), options);
}

Scan Keyspace::scan(const Range& range, const ScanOptions& options) const {
  const Access::Keys keys = Access::keys(range);
  const auto state = std::make_shared<detail::Scanning>();
  state->pattern =
      detail::read_of(name_, {.level = options.level, .deadline = options.deadline, .retry = options.retry});
  state->range = {.keyspace = name_,
                  .first = keys.first,
                  .end = keys.end,
                  .keys_only = options.keys_only,
                  .level = state->pattern.level,
                  .max_staleness = options.max_staleness};
  if (options.page_keys > 0) state->range.keys_max = std::min(state->range.keys_max, options.page_keys);
  return {core_, state};
}

bool Scan::is_over() const { return state_->is_over; }

Call<Page> Scan::async_next_page() const {
  return Access::call<Page>(core_, [core = core_, state = state_](Call<Page>::Callback done) {
    if (state->is_reading.exchange(true))
      return Access::refused<Page>(core, {.why = "a page of this scan is already being read"}).then(std::move(done));
    const rift::client::Batch batch(core->runner(), state->pattern);
    const auto take = [state, done = std::move(done)](const rift::Answer& from) { done(state->take(from)); };
    if (state->scan) return rift::client::next_page(batch, *state->scan, take);
    const auto begin = [batch, state, take](const rift::topology::Keyspace& keyspace) {
      rift::client::next_page(batch, state->scan.emplace(state->range, keyspace), take);
    };
    rift::client::with_keyspace(batch, begin, take);
  });
}

}  // namespace riftkv
