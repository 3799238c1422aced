// Measures one lesson while it plays, and words the figures that bear on its question. A lesson of
// the course has at most one fault, between two calm times. Has no clock. Single-threaded.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "history/history.h"
#include "kv/counter_set.h"

namespace rift::chaos::lab {

struct Scene;

class Measures {
 public:
  // Call it for each operation of the load, when it ends.
  void note(const history::Operation& ended, const Scene& scene);
  // Call it a few times a second, when the scene has new statuses.
  void look(const Scene& scene);
  // A few sentences, of which the last one answers the question. Empty if the lesson is not one of
  // the course, or its fault was not seen.
  std::vector<std::string> sentences(const std::string& lesson, const Scene& scene) const;

 private:
  class Wording;

  // An operation that began and ended during the fault.
  struct Sample {
    history::Text keyspace;
    NodeId node;
    bool is_write = false;
    bool is_served = false;
    Time begin;
    Time end;
  };
  // What the nodes reported at one look.
  struct Reading {
    Time at{};
    std::optional<NodeId> leader{};  // of bank
    Term term{};
    std::map<NodeId, std::uint64_t> uncommitted{};  // log entries of bank
    std::uint64_t hints = 0;                        // pending in carts
    std::map<NodeId, ReplicaCounters> counters{};   // of carts
  };
  static Reading reading_of(const Scene& scene);

  std::vector<Sample> samples_;  // in the order of their ends
  std::optional<Time> fault_seen_;
  Reading before_;  // the last one before the fault
  Reading latest_;  // the last one that showed the fault
  // The one before `latest_`. The scene learns of a heal on real processes a little late, so only
  // this one was certainly taken during the fault.
  Reading during_;
};

}  // namespace rift::chaos::lab
