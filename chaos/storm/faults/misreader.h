// Makes all nodes misread sound records, as a defect in a release would. Now and then a read
// returns garbage once. And for some seconds, no node can read one record of a keyspace at all.
// Afterwards the nodes whose cp replicas gave up restart, as `rift doctor` advises. The disks stay
// sound, so the judges excuse no loss.
#pragma once

#include "chaos/sim/cluster.h"

namespace rift::chaos::storm {

class Misreader {
 public:
  // `down` is called for a node that restarts, and must tell the clients.
  Misreader(sim::Cluster& cluster, std::uint64_t seed, std::vector<std::string> keyspaces,
            std::function<void(NodeId)> down)
      : cluster_(cluster), random_(seed), keyspaces_(std::move(keyspaces)), on_down_(std::move(down)) {}

  void start(Time end);
  void calm();  // call it after Storm::calm()

 private:
  bool garbles(env::Table table, ByteView key, const Bytes& value, sim::SimDisk::Read read);
  void reject_a_record(const std::string& name);

  sim::Cluster& cluster_;
  Rng random_;                          // its own, so that a harmless misread changes no run
  std::vector<std::string> keyspaces_;  // in which it rejects records
  std::function<void(NodeId)> on_down_;
  bool is_on_ = false;
  std::map<std::string, Bytes, std::less<>> rejected_;  // by store key; in ap, only this version
};

}  // namespace rift::chaos::storm
