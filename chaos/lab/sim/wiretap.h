// Decodes the frames of the simulated network, and keeps the newest messages for the page. Has no
// clock. Used by Simulation.
#pragma once

#include <array>

#include "chaos/lab/sim/trail.h"

namespace rift::chaos::lab {

// Which messages are shown besides the notable ones.
struct Shown {
  bool load = false;
  bool heartbeats = false;
};

class Wiretap {
 public:
  explicit Wiretap(const topology::Catalog& map);

  // Without `takes`, the frame never arrives.
  void note(fault::Link link, const Bytes& frame, Time now, std::optional<Duration> takes);
  // Marks the messages in flight that a new cut or kill stops.
  void drop_in_flight(const Situation& situation, Time now);

  // Those in flight and the last ones before, ordered by their ends.
  std::vector<const Message*> around(Time now, Shown shown) const;
  // When the first message or step of a trail ends after `time`; Time::max() if none is known.
  Time first_end_after(Time time, Shown shown) const;

  std::vector<Trail> trails;  // of the followed write

 private:
  using ByEnd = std::multimap<Time, Message>;
  std::vector<const ByEnd*> layers(Shown shown) const;
  template <class Protocol>
  bool read(const Bytes& bytes, Message& message);

  std::map<PartitionId, std::pair<const topology::Keyspace*, const topology::Partition*>> partitions_;
  std::array<ByEnd, 3> layers_;  // by Layer
  std::uint64_t last_id_ = 0;
};

}  // namespace rift::chaos::lab
