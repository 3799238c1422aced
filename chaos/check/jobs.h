// The checker of job queues. An acknowledged job must run before the queue is next found empty. It
// may run twice: a queue cannot tell a dead worker from a slow one. Pure functions.
#pragma once

#include "chaos/check/objects.h"

namespace rift::chaos::check {

struct JobsReport {
  std::uint64_t acknowledged = 0;
  std::uint64_t pending = 0;  // not run, and the queue was not seen empty since
  std::vector<std::string> lost;
  std::vector<std::uint64_t> lost_enqueues;  // their indexes
  std::vector<std::string> repeated;
};
JobsReport find_jobs(std::span<const Operation> operations, std::string_view keyspace);

}  // namespace rift::chaos::check
