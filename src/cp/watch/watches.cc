#include "cp/watch/watches.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/assert.h"

namespace rift::cp {
namespace {

constexpr std::size_t event_overhead_bytes = 64;

Revision before(Revision revision) { return revision == Revision() ? revision : Revision(revision.value() - 1); }

std::size_t size_of(const Event& event) { return event.key.size() + event.value.size() + event_overhead_bytes; }

// Copies slices, so that a small event that waits for a slow reader does not keep a whole record
// in memory.
void own(Event& event) {
  if (!event.key.is_whole()) event.key = Bytes(event.key.view());
  if (!event.value.is_whole()) event.value = Bytes(event.value.view());
}

Response refuse_compacted(RequestId id, Revision wanted, Revision compacted) {
  Response response = refuse(id, Code::compacted,
                             fmt::format("revision {} has been compacted; the history begins after revision {}",
                                         wanted.value(), compacted.value()),
                             "read the keys again, then watch from the revision of that read plus one");
  response.results.emplace().compacted = compacted;
  return response;
}

}  // namespace

bool Watches::wants(const Watcher& watcher, ByteView key) {
  if (watcher.single_key) return key == watcher.first.view();
  return key >= watcher.first.view() && (watcher.end.empty() || key < watcher.end.view());
}

void Watches::open(const Request& request, const wire::AppliedRecord& applied, Time now) {
  const Operands none;
  const Operands& operands = request.operands ? *request.operands : none;
  const Revision wanted = operands.revision == Revision() ? next(applied.revision) : operands.revision;
  if (wanted <= applied.compacted) {
    answers_.push_back({.response = refuse_compacted(request.id, wanted, applied.compacted), .last = true});
    return;
  }
  if (watchers_.size() >= watches_per_partition_max) {
    answers_.push_back(
        {.response = refuse(request.id, Code::overloaded, "this node has too many watches on this partition",
                            "watch on another replica"),
         .last = true});
    return;
  }
  if (watchers_.empty()) served_ = live_ = next(applied.revision);
  Watcher& watcher = watchers_[request.id];
  watcher.id = request.id;
  watcher.first = request.key;
  watcher.end = operands.range_end;
  watcher.single_key = operands.single_key;
  put_at(watcher, wanted, now);
  wake_ = std::min(wake_, wanted < live_ ? now : now + watch_progress_interval);
  answer(watcher, {}, before(wanted), now);
}

void Watches::cancel(RequestId id) {
  const auto it = watchers_.find(id);
  if (it == watchers_.end()) return;
  take_out(it->second);
  progress_.erase({it->second.progress_due, id});
  watchers_.erase(it);
}

void Watches::put_at(Watcher& watcher, Revision next, Time catch_up_due) {
  take_out(watcher);
  watcher.next = next;
  watcher.catch_up_due = catch_up_due;
  if (next < live_) {
    watcher.phase = Phase::behind;
    behind_.emplace(catch_up_due, watcher.id);
  } else if (next > live_) {
    watcher.phase = Phase::ahead;
    ahead_.emplace(next, watcher.id);
  } else {
    watcher.phase = Phase::live;
    (watcher.single_key ? live_keys_[watcher.first.to_string()] : live_ranges_).insert(watcher.id);
  }
}

void Watches::take_out(const Watcher& watcher) {
  switch (watcher.phase) {
    case Phase::none:
      return;
    case Phase::behind:
      behind_.erase({watcher.catch_up_due, watcher.id});
      return;
    case Phase::ahead:
      ahead_.erase({watcher.next, watcher.id});
      return;
    case Phase::live:
      if (!watcher.single_key) {
        live_ranges_.erase(watcher.id);
        return;
      }
      const auto same_key = live_keys_.find(watcher.first.view());
      same_key->second.erase(watcher.id);
      if (same_key->second.empty()) live_keys_.erase(same_key);
      return;
  }
}

void Watches::advance(Revision live) {
  live_ = live;
  while (!ahead_.empty() && ahead_.begin()->first <= live_) put_at(watchers_.at(ahead_.begin()->second), live_, Time());
}

Result<void> Watches::serve(Space space, const wire::AppliedRecord& applied, Turn& turn) {
  const Time now = turn.now().steady;
  if (watchers_.empty() || (next(applied.revision) == served_ && now < wake_)) return {};
  end_compacted(applied.compacted);
  TRY(follow(space, applied, turn));
  TRY(catch_up(space, turn));
  report_progress(now);
  plan_wake(applied, now);
  return {};
}

void Watches::end_compacted(Revision compacted) {
  if (compacted <= compacted_) return;
  compacted_ = compacted;
  std::vector<RequestId> overtaken;
  for (const auto& [id, watcher] : watchers_) {
    if (next_of(watcher) > compacted) continue;
    end(watcher, refuse_compacted(id, next_of(watcher), compacted));
    overtaken.push_back(id);
  }
  for (const RequestId id : overtaken) cancel(id);
  advance(std::max(live_, next(compacted)));
}

// Delivers new events to the live watches. Each page is read once for all of them.
Result<void> Watches::follow(Space space, const wire::AppliedRecord& applied, Turn& turn) {
  // Events that no watch waits for are skipped without being read.
  const bool is_awaited = !ahead_.empty() && ahead_.begin()->first <= applied.revision;
  if (live_keys_.empty() && live_ranges_.empty() && !is_awaited) advance(std::max(live_, next(applied.revision)));
  std::size_t pages = 0;
  while (live_ <= applied.revision && pages++ < limits_.pages_per_round) {
    HistoryPage page = TRY(read_history(space, live_, applied.revision, limits_.page_bytes, turn));
    for (const RequestId id : interested_in(page)) deliver(watchers_.at(id), page, turn.now().steady);
    advance(page.next);
  }
  return {};
}

std::set<RequestId> Watches::interested_in(const HistoryPage& page) const {
  std::set<RequestId> found = live_ranges_;
  for (const Event& event : page.events) {
    if (const auto it = live_keys_.find(event.key.view()); it != live_keys_.end())
      found.insert(it->second.begin(), it->second.end());
  }
  for (auto it = ahead_.begin(); it != ahead_.end() && it->first < page.next; ++it) found.insert(it->second);
  return found;
}

// Reads a page for each of the watches that lag, the longest waiting first.
Result<void> Watches::catch_up(Space space, Turn& turn) {
  const Time now = turn.now().steady;
  for (std::size_t pages = 0; pages < limits_.pages_per_round; ++pages) {
    if (behind_.empty() || behind_.begin()->first > now) break;
    Watcher& watcher = watchers_.at(behind_.begin()->second);
    HistoryPage page = TRY(read_history(space, watcher.next, before(live_), limits_.page_bytes, turn));
    deliver(watcher, page, now);
    put_at(watcher, page.next, now + watch_catch_up_interval);
  }
  return {};
}

// Delivers what the watch wants of a page, in answers of whole revisions. If it wants nothing,
// nothing is sent: report_progress() follows in time.
void Watches::deliver(Watcher& watcher, HistoryPage& page, Time now) {
  ++offers_;
  const Revision from = next_of(watcher);
  std::vector<Event> events;
  std::size_t bytes = 0;
  for (auto event = page.events.begin(); event != page.events.end();) {
    const Revision revision = event->revision;
    std::vector<Event> together;
    std::size_t together_bytes = 0;
    for (; event != page.events.end() && event->revision == revision; ++event) {
      if (revision < from || !wants(watcher, event->key.view())) continue;
      own(*event);
      together_bytes += size_of(*event);
      together.push_back(*event);
    }
    const bool is_full = events.size() + together.size() > limits::watch_events_max ||
                         bytes + together_bytes > limits::scan_page_bytes_max;
    if (is_full && !events.empty()) {
      const Revision delivered = events.back().revision;
      answer(watcher, std::exchange(events, {}), delivered, now);
      bytes = 0;
    }
    bytes += together_bytes;
    std::move(together.begin(), together.end(), std::back_inserter(events));
  }
  if (!events.empty()) answer(watcher, std::move(events), before(page.next), now);
}

void Watches::answer(Watcher& watcher, std::vector<Event> events, Revision up_to, Time now) {
  ASSERT(events.empty() || events.back().revision <= up_to);
  Response response;
  response.id = watcher.id;
  Results& results = response.results.emplace();
  results.events = std::move(events);
  results.revision = up_to;
  answers_.push_back({.response = std::move(response), .last = false});
  progress_.erase({watcher.progress_due, watcher.id});
  watcher.progress_due = now + watch_progress_interval;
  progress_.emplace(watcher.progress_due, watcher.id);
}

void Watches::report_progress(Time now) {
  while (!progress_.empty() && progress_.begin()->first <= now) {
    Watcher& watcher = watchers_.at(progress_.begin()->second);
    answer(watcher, {}, before(next_of(watcher)), now);
  }
}

void Watches::plan_wake(const wire::AppliedRecord& applied, Time now) {
  served_ = next(applied.revision);
  wake_ = live_ <= applied.revision ? now : Time::max();
  if (!progress_.empty()) wake_ = std::min(wake_, progress_.begin()->first);
  if (!behind_.empty()) wake_ = std::min(wake_, std::max(now, behind_.begin()->first));
}

void Watches::end_all(Code code, const std::string& why, const std::string& hint) {
  for (const auto& [id, watcher] : watchers_) end(watcher, refuse(id, code, why, hint));
  while (!watchers_.empty()) cancel(watchers_.begin()->first);
}

void Watches::end(const Watcher& watcher, Response refusal) {
  refusal.outcome = Outcome::not_done;
  Results& results = refusal.results.ensure();
  results.revision = before(next_of(watcher));
  answers_.push_back({.response = std::move(refusal), .last = true});
}

void Watches::check_invariants() const {
  ASSERT(progress_.size() == watchers_.size());
  for (const auto& [due, id] : behind_) ASSERT(watchers_.at(id).phase == Phase::behind);
  for (const auto& [start, id] : ahead_) ASSERT(watchers_.at(id).phase == Phase::ahead);
  std::size_t live = live_ranges_.size();
  for (const auto& [key, ids] : live_keys_) live += ids.size();
  ASSERT(live + behind_.size() + ahead_.size() == watchers_.size());
}

}  // namespace rift::cp
