// Tells a caller how long to repeat its survey. For about two seconds after a fault, nodes still
// report what they knew before it. So a verdict needs pings and syncs from after the question.
// Pure: the caller passes the time.
#pragma once

#include <deque>

#include "health/survey.h"

namespace rift::health {

class FreshSurvey {
 public:
  static constexpr Duration period = std::chrono::milliseconds(100);  // the pause between surveys

  explicit FreshSurvey(Time question) : question_(question) {}

  struct Span {
    Time begun;
    Time ended;
  };
  // Takes the next survey, and returns true if it is the one to judge. Adds the lags that leaders
  // of an earlier release do not measure, and the followers behind a jammed link.
  bool accepts(Survey& survey, const Span& span);

 private:
  struct Commits {
    Time at;
    std::map<PartitionId, LogIndex> of;
  };
  void add_lags(Survey& survey, const Span& span);
  void add_flapping(Survey& survey);
  bool add_backlogs(Survey& survey);

  Time question_;
  std::optional<Time> first_ended_;
  std::deque<Commits> earlier_;  // oldest first
  // When each cp replica had last lost or regained its leader, as of its first report.
  std::map<std::pair<PartitionId, NodeId>, WallTime> first_flaps_;
  std::map<PartitionId, LogIndex> log_ends_;  // of each leader's log, as of its first report
};

}  // namespace rift::health
