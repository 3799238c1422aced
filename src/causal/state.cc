#include "causal/state.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "base/assert.h"
#include "base/limits.h"

namespace rift::causal {
namespace {

using Entry = State::Entry;
using Writer = State::Writer;

bool by_life(const Writer& a, const Writer& b) {
  return std::tie(a.newest.node, a.newest.life) < std::tie(b.newest.node, b.newest.life);
}

bool by_write(const Entry& a, const Entry& b) {
  return std::tuple(a.write, a.value.view()) < std::tuple(b.write, b.value.view());
}

std::int64_t wrapping_sum(std::int64_t a, std::int64_t b) {
  return static_cast<std::int64_t>(static_cast<std::uint64_t>(a) + static_cast<std::uint64_t>(b));
}

bool is_far_below(Hlc hlc, Hlc horizon, Duration distance) {
  return hlc.wall() + std::chrono::ceil<WallTime::duration>(distance) < horizon.wall();
}

// Walks two ordered lists. `alone(item, other)` tells whether an item stays that the state `other`
// lacks. `both` chooses between two items that are at the same place in the order.
template <class T, class Less, class Alone, class Both>
std::vector<T> join(const State& a, const State& b, std::vector<T> State::*list, Less less, Alone alone, Both both) {
  std::vector<T> joined;
  auto x = (a.*list).begin();
  auto y = (b.*list).begin();
  const auto x_end = (a.*list).end();
  const auto y_end = (b.*list).end();
  while (x != x_end || y != y_end) {
    if (y == y_end || (x != x_end && less(*x, *y))) {
      if (alone(*x, b)) joined.push_back(*x);
      ++x;
    } else if (x == x_end || less(*y, *x)) {
      if (alone(*y, a)) joined.push_back(*y);
      ++y;
    } else {
      joined.push_back(both(*x++, *y++));
    }
  }
  return joined;
}

template <class T, class Less>
bool ascends(const std::vector<T>& list, Less less) {
  return std::adjacent_find(list.begin(), list.end(), [&](const T& a, const T& b) { return !less(a, b); }) ==
         list.end();
}

}  // namespace

bool has_seen(const State& state, const WriteId& write) {
  if (write.hlc <= state.horizon) return true;
  const Writer wanted{.newest = write};
  const auto found = std::lower_bound(state.writers.begin(), state.writers.end(), wanted, by_life);
  return found != state.writers.end() && !by_life(wanted, *found) && found->newest.hlc >= write.hlc;
}

bool is_well_formed(const State& state) {
  const auto is_seen = [&](const Entry& entry) { return has_seen(state, entry.write); };
  return ascends(state.writers, by_life) && ascends(state.entries, by_write) &&
         std::all_of(state.entries.begin(), state.entries.end(), is_seen);
}

Hlc newest_of(const State& state) {
  Hlc newest = state.horizon;
  for (const Writer& writer : state.writers) newest = std::max(newest, writer.newest.hlc);
  return newest;
}

std::size_t bytes_of(const State& state) {
  std::size_t bytes = (1 + state.writers.size() + state.entries.size()) * limits::merged_entry_bytes;
  for (const Entry& entry : state.entries) bytes += entry.value.size();
  return bytes;
}

State merge(const State& a, const State& b) {
  State merged;
  // The higher horizon has retired more. Equal ones have retired the same.
  std::tie(merged.horizon, merged.base) = std::max(std::tuple(a.horizon, a.base), std::tuple(b.horizon, b.base));
  merged.writers = join(
      a, b, &State::writers, by_life,
      [](const Writer& writer, const State& other) { return writer.newest.hlc > other.horizon; },
      [](const Writer& x, const Writer& y) { return std::tie(x.newest, x.sum) < std::tie(y.newest, y.sum) ? y : x; });
  merged.entries = join(
      a, b, &State::entries, by_write,
      [](const Entry& entry, const State& other) { return !has_seen(other, entry.write); },
      [](const Entry& x, const Entry& y) { return x.delta < y.delta ? y : x; });
  return merged;
}

std::vector<Entry> trim(State& state, std::size_t bytes_max) {
  auto end = state.entries.begin();
  for (std::size_t bytes = bytes_of(state); bytes > bytes_max && end != state.entries.end(); ++end)
    bytes -= limits::merged_entry_bytes + end->value.size();
  std::vector<Entry> oldest(state.entries.begin(), end);
  state.entries.erase(state.entries.begin(), end);
  return oldest;
}

State context_of(State state) {
  state.entries.clear();
  return state;
}

void add(State& state, const WriteId& write, std::vector<Bytes> values, std::int64_t delta) {
  ASSERT(write.hlc > newest_of(state));
  const Writer first{.newest = write};
  auto writer = std::lower_bound(state.writers.begin(), state.writers.end(), first, by_life);
  if (writer == state.writers.end() || by_life(first, *writer)) writer = state.writers.insert(writer, first);
  writer->newest = write;
  if (values.empty()) writer->sum = wrapping_sum(writer->sum, delta);
  std::sort(values.begin(), values.end(), [](const Bytes& a, const Bytes& b) { return a.view() < b.view(); });
  values.erase(std::unique(values.begin(), values.end()), values.end());
  for (Bytes& value : values) state.entries.push_back({.write = write, .value = std::move(value), .delta = delta});
}

void raise_horizon(State& state, Hlc horizon) {
  state.horizon = std::max(state.horizon, horizon);
  std::erase_if(state.writers, [&](const Writer& writer) {
    if (!is_far_below(writer.newest.hlc, state.horizon, 2 * life_idle_max)) return false;
    state.base = wrapping_sum(state.base, writer.sum);
    return true;
  });
}

void retire_request_ids(State& state) {
  std::set<std::string, std::less<>> retired;
  std::erase_if(state.entries, [&](const Entry& entry) {
    if (retired.contains(entry.value.view())) return entry.write.hlc <= state.horizon;
    if (!is_far_below(entry.write.hlc, state.horizon, limits::counter_id_lifetime)) return false;
    retired.emplace(entry.value.view());
    state.base = wrapping_sum(state.base, entry.delta);
    return true;
  });
}

std::int64_t total_of(const State& state) {
  std::int64_t total = state.base;
  for (const Writer& writer : state.writers) total = wrapping_sum(total, writer.sum);
  std::set<ByteView> counted;
  for (const Entry& entry : state.entries) {
    if (counted.insert(entry.value.view()).second) total = wrapping_sum(total, entry.delta);
  }
  return total;
}

}  // namespace rift::causal
