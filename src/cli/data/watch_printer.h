// Prints the events of `rift watch`, and remembers the flags with which another watch continues
// exactly after them. The client's thread calls take() and end(); the main thread reads the state
// and decides when to stop.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "caller/watch.h"
#include "cli/command/console.h"

namespace rift::cli {

class WatchPrinter {
 public:
  // Prints at most `events_max` events and ignores later ones; 0: no limit.
  WatchPrinter(Console console, std::uint64_t events_max, const caller::WatchRange& request);

  void take(const caller::WatchBatch& batch);
  void end(Response response);
  bool is_over() const;  // nothing more will be printed
  // The error that ended the watch; nothing if it goes on or was only stopped by us.
  std::optional<Response> ended() const;
  // Why a line could not be written to stdout. Nothing is printed after it, and no resume position
  // lies behind an event that was not printed.
  std::optional<std::string> lost() const;
  // Those of the partitions that have not answered yet. A quiet partition answers, too.
  std::vector<PartitionId> unheard(const std::vector<PartitionId>& partitions) const;
  // The flags that continue this watch, such as " --resume 17:42 --resume 18:9": they show for each
  // partition what comes after the last event shown. `partitions` are those of the watch by the
  // cluster map. `unknown` lists the partitions of a watch "from now on" that have not answered
  // yet: nobody can say where they would continue. After `compacted`, the flags continue behind the
  // deleted history, whose changes only the current state still shows.
  struct Resume {
    std::string flags;
    std::vector<PartitionId> unknown;
  };
  Resume resume(const std::vector<PartitionId>& partitions) const;

 private:
  bool is_full() const REQUIRES_LOCK(mutex_) { return write_error_ || shown_ == events_max_; }
  void print(const Output& output) REQUIRES_LOCK(mutex_);

  const Console console_;
  const std::uint64_t events_max_;
  const caller::WatchRange request_;
  mutable Mutex mutex_;  // shared by the client's thread and the main thread
  std::uint64_t shown_ GUARDED_BY(mutex_) = 0;
  // The last revision shown, or known before the watch. The next watch continues after it.
  std::map<PartitionId, Revision> position_ GUARDED_BY(mutex_);
  std::set<PartitionId> answered_ GUARDED_BY(mutex_);
  std::optional<Response> ended_ GUARDED_BY(mutex_);
  std::optional<std::string> write_error_ GUARDED_BY(mutex_);
};

}  // namespace rift::cli
