// LogPace: limits how much a process logs, because causes outside the node can repeat an event
// endlessly. After a burst, each event gets one line per interval, which counts the lines that were
// left out. Has no clock; used by the log's writing thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"

namespace rift {

// A larger file is rotated.
constexpr std::size_t log_file_bytes_max = std::size_t{16} * 1024 * 1024;
// The current n1.log, and the older n1.1.log to n1.3.log.
constexpr std::size_t log_files_max = 4;
// Lines that one event may write at once: enough for an election in every group of a large node.
constexpr int log_event_burst = 1000;
constexpr Duration log_event_interval = std::chrono::seconds(10);

class LogPace {
 public:
  // Returns false if the line must be left out. It is then counted.
  bool admit(const std::string& event, const std::string& text, Time now);

  struct Omitted {
    std::string event;
    std::uint64_t lines = 0;
    std::string last;  // the text of the last omitted line
  };
  // Returns the events whose omitted lines are to be reported at `now`. The report takes the place
  // of a line.
  std::vector<Omitted> take_omitted(Time now);
  // When take_omitted() has something to return; nothing if no line was omitted.
  std::optional<Time> next_omitted() const;

 private:
  struct Event {
    Time paid_until{};  // each line adds an interval, and a burst may run ahead of the clock
    std::uint64_t omitted = 0;
    std::string last{};
  };
  // The earliest time for the next line.
  static Time free_at(const Event& event) { return event.paid_until - (log_event_burst - 1) * log_event_interval; }
  std::map<std::string, Event> events_;  // bounded by the number of event names in the code
};

}  // namespace rift
