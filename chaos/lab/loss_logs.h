// Follows the lost-write logs of all nodes. It reads a log only when its node reports a new loss,
// and goes on from the last page, so the work does not grow with the log. Single-threaded.
#pragma once

#include <functional>

#include "chaos/lab/scene.h"

namespace rift::chaos::lab {

class LossLogs {
 public:
  static constexpr std::uint32_t page_rows_max = 256;
  using Done = std::function<void(const Result<LossPage>&)>;
  // Reads one page, as Admin::conflicts does. Calls `done` on this thread, at once or later.
  using Read = std::function<void(const Lanes::Row& log, const std::string& cursor, Done done)>;
  // May get a row more than once.
  using OnLoss = std::function<void(const std::string& keyspace, const ConcurrentLoss&)>;
  LossLogs(Read read, OnLoss on_loss) : read_(std::move(read)), on_loss_(std::move(on_loss)) {}

  // The scene must have the statuses of all nodes. Returns whether every log has been read as far
  // as its status counts.
  bool catch_up(const Scene& scene);
  // Call it when a situation ends. A log is sorted by the wall clock of its node, so a wrong clock
  // lets new rows sort before old ones. Until that is over, the logs are read from the start.
  void note_clocks(const Situation& ended, Time now);

 private:
  // The losses that a node has counted, and the last heal: a restarted node counts from zero.
  using Progress = std::pair<std::uint64_t, std::optional<Time>>;
  struct Log {
    Progress read{};
    std::string cursor;  // of the last page with rows, where a new row may sort before an old one
    Time began{};        // the last reading
    bool is_reading = false;
  };
  void read_from(const Lanes::Row& row, const std::string& cursor, Progress wanted);

  Read read_;
  OnLoss on_loss_;
  std::map<Lanes::Row, Log> logs_;
  Time unordered_until_ = Time::min();  // a reading that began by then leaves no valid cursor
};

}  // namespace rift::chaos::lab
