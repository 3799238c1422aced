// Remembers which forwarded requests of each peer this node has taken. The network may repeat a
// frame, and a request that runs twice can take effect both before and after the write of another
// client. A compare-and-set without an op id can even fail against its own first copy.
//
// The ids of a process only grow. They begin with an odd random number in the upper half
// (requests.h), which grows by one after 2^32 requests. So adjacent upper halves belong to one
// process. Used by Router only.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>

#include "base/ids.h"

namespace rift::node {

// Per peer; older ids count as seen.
constexpr std::size_t forward_window_max = std::size_t{16} * 1024;
constexpr std::size_t processes_max = 8;  // remembered per peer

class ForwardWindow {
 public:
  // Returns true the first time. Returns false for a repeated id, and for one too old to tell: the
  // node drops the request, and the sender ends it as unknown.
  bool is_new(NodeId peer, RequestId id);
  void check_invariants() const;

 private:
  struct Seen {
    std::uint32_t prefix = 0;                // the upper half of the newest ids
    std::deque<std::uint32_t> old_prefixes;  // late requests of earlier processes are dropped
    RequestId floor;                         // this id and all below count as seen
    std::set<RequestId> ids;
  };
  std::map<NodeId, Seen> peers_;
};

}  // namespace rift::node
