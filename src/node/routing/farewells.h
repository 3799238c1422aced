// Farewells: which peers are stopping, and which have yet to hear that this node is.
//
// An ap write that is on its way to a node when that one exits has an unknown outcome, and cannot
// always be repeated. So a stopping node tells its peers, and waits for their answers. They forward
// no ap request to it from then on. A plain value; see wire::Farewell.
#pragma once

#include <algorithm>
#include <map>

#include "base/ids.h"
#include "base/time.h"

namespace rift::node {

class Farewells {
 public:
  void await_answer(NodeId peer, Time until) { awaited_until_[peer] = until; }
  void note_answer(NodeId peer) { awaited_until_.erase(peer); }
  bool awaits_answers(Time now) const {
    return std::ranges::any_of(awaited_until_, [now](const auto& awaited) { return now < awaited.second; });
  }

  // The peer has exited by `until` at the latest.
  void note_stopping(NodeId peer, Time until) { stopping_until_[peer] = until; }
  void note_link_up(NodeId peer) { stopping_until_.erase(peer); }
  bool is_stopping(NodeId peer, Time now) const {
    const auto found = stopping_until_.find(peer);
    return found != stopping_until_.end() && now < found->second;
  }

 private:
  std::map<NodeId, Time> awaited_until_;
  std::map<NodeId, Time> stopping_until_;
};

}  // namespace rift::node
