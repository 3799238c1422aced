// TrafficWatch: identifies the callers of the proxies, and looks for traffic that goes around them.
// It has two kinds of evidence: samples of the open TCP connections, and the calls between nodes
// that the proxies have seen. It cannot see UDP, Unix sockets, shared files, or a direct connection
// that opens and closes between two samples. identify() runs on the proxies' thread, the rest on
// the driver's.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <unordered_map>

#include "chaos/live/link_net.h"
#include "chaos/stores/shell.h"
#include "chaos/stores/sockets.h"

namespace rift::chaos::stores {

class TrafficWatch {
 public:
  explicit TrafficWatch(const Shell& shell) : shell_(shell) {}

  // For Front::identify. A client counts as its node, unless it calls that node.
  std::optional<NodeId> identify(NodeId called, const live::IncomingCall& call);
  Result<void> sample();

  std::uint64_t samples() const { return samples_; }
  // Why link faults may have missed traffic; empty if there is no sign of that.
  std::string doubt(const std::vector<NodeId>& nodes) const;

 private:
  std::optional<Owner> owner_of(Inode socket);

  const Shell& shell_;
  // Of the proxies' thread. One scan of a process serves all its connections that wait in a
  // backlog, so a storm of reconnects does not slow the proxies down ever more.
  std::unordered_map<Inode, Owner> scanned_;
  std::vector<std::pair<int, Owner>> processes_;  // the latest caller first
  std::uint64_t samples_ = 0;
  std::string bypass_;  // the first one
  mutable Mutex mutex_;
  std::set<NodeId> proxied_ GUARDED_BY(mutex_);  // have called another node, or were called by one
};

}  // namespace rift::chaos::stores
