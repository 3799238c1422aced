// Watches: the clients that watch a partition, and the revision up to which each has received its
// events. Any replica serves them from its applied state, so a change of leader does not disturb
// them. Watches that are up to date share each page of history that is read. One that lags reads
// pages of its own, at a limited rate, until it has caught up. Events of one revision are
// delivered in one answer. WatchFeed owns it, on the shard's thread, and sends the answers.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "cp/watch/history_page.h"
#include "replica/turn.h"
#include "wire/records.h"

namespace rift::cp {

constexpr std::size_t watches_per_partition_max = 16 * limits::kibi;
// An answer without events reports how far the watch has come. Without any answer the client
// would take the node for dead.
constexpr Duration watch_progress_interval = std::chrono::seconds(2);
// A watch that lags reads one page per interval, so that it blocks neither the shard nor its
// connection.
constexpr Duration watch_catch_up_interval = std::chrono::milliseconds(5);

struct WatchLimits {
  std::size_t page_bytes = 256 * limits::kibi;
  std::size_t pages_per_round = 4;  // for watches that lag, and the same again for new events
};

class Watches {
 public:
  explicit Watches(WatchLimits limits) : limits_(limits) {}

  // Opens a watch of `request.key`, or of the range that starts there. Revision 0 means from the
  // next revision on. The first answer names the revision before the watch's start. A start that
  // is already compacted is refused with Code::compacted.
  void open(const Request& request, const wire::AppliedRecord& applied, Time now);
  void cancel(RequestId id);
  // Delivers the events up to `applied`. An error means that the store holds an unreadable
  // record.
  Result<void> serve(Space space, const wire::AppliedRecord& applied, Turn& turn);
  // Ends every watch with this refusal and the revision up to which it was served.
  void end_all(Code code, const std::string& why, const std::string& hint);

  std::vector<Reply> take_answers() { return std::exchange(answers_, {}); }
  Time next_wake() const { return watchers_.empty() ? Time::max() : wake_; }
  std::size_t size() const { return watchers_.size(); }
  // How often a watch was offered a page of events. For tests: a round does not touch the watches
  // of keys that did not change.
  std::uint64_t offers() const { return offers_; }
  void check_invariants() const;

 private:
  // live: has received everything below live_, and shares the pages of new events. behind: starts
  // below live_ and reads pages of its own. ahead: waits until live_ reaches its start.
  enum class Phase : std::uint8_t { none, live, behind, ahead };
  struct Watcher {
    RequestId id{};
    Bytes first{};
    Bytes end{};
    bool single_key = false;
    Phase phase = Phase::none;
    // Behind or ahead: every event below was delivered or is not wanted.
    Revision next{};
    Time catch_up_due{};  // only if behind
    Time progress_due{};
  };
  static bool wants(const Watcher& watcher, ByteView key);

  Revision next_of(const Watcher& watcher) const { return watcher.phase == Phase::live ? live_ : watcher.next; }
  void put_at(Watcher& watcher, Revision next, Time catch_up_due);
  void take_out(const Watcher& watcher);
  void advance(Revision live);  // watches that were ahead may become live
  std::set<RequestId> interested_in(const HistoryPage& page) const;

  void end_compacted(Revision compacted);
  Result<void> follow(Space space, const wire::AppliedRecord& applied, Turn& turn);
  Result<void> catch_up(Space space, Turn& turn);
  void deliver(Watcher& watcher, HistoryPage& page, Time now);
  void answer(Watcher& watcher, std::vector<Event> events, Revision up_to, Time now);
  void report_progress(Time now);
  void plan_wake(const wire::AppliedRecord& applied, Time now);
  void end(const Watcher& watcher, Response refusal);

  WatchLimits limits_;
  std::map<RequestId, Watcher> watchers_;
  // Live watches of a single key, by that key.
  std::map<std::string, std::set<RequestId>, std::less<>> live_keys_;
  std::set<RequestId> live_ranges_;
  std::set<std::pair<Time, RequestId>> behind_;  // by catch_up_due
  std::set<std::pair<Revision, RequestId>> ahead_;
  std::set<std::pair<Time, RequestId>> progress_;  // all watches, by progress_due
  std::vector<Reply> answers_;
  Revision live_;       // the next revision to read for the live watches
  Revision served_;     // the next revision at the last serve(): nothing is new until it changes
  Revision compacted_;  // the compaction floor for which end_compacted() has run
  Time wake_ = Time::max();
  std::uint64_t offers_ = 0;
};

}  // namespace rift::cp
