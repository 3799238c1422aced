// What pings tell this node: which members answer, whom those reach, whose disk is full, and
// whether the clocks agree. Pinger sends the pings and passes in the answers. Node publishes view()
// when it has changed. Used on the shard's thread.
#pragma once

#include <map>
#include <memory>
#include <set>

#include "causal/clock.h"
#include "node/peers/clock_watch.h"
#include "node/peers/failure_detector.h"
#include "node/peers/round_trips.h"
#include "node/peers/stamp_time.h"
#include "topology/view.h"
#include "wire/node_messages.h"

namespace rift::node {

class Liveness {
 public:
  // `stamper` issues the stamps of this node's ap versions.
  Liveness(const StampTime::Start& start, const causal::Stamper& stamper);

  void set_members(const topology::Catalog& map);
  topology::View view(std::shared_ptr<const topology::Catalog> map) const;
  const std::optional<topology::ClockSkew>& clock_skew() const { return clock_watch_.verdict(); }
  Duration reachable_age(Time now) const { return detector_.reachable_age(now); }
  std::vector<LinkStatus> links(Time now) const;
  const std::vector<NodeId>& reachable() const { return detector_.reachable(); }
  std::vector<NodeId> unreached() const;  // the members that do not answer

  // Returns the pings to send, and whether view() has changed. Call it at next_ping().
  FailureDetector::Ticked ping(const Now& now);
  Time next_ping() const { return detector_.next_tick(); }
  void on_ping(NodeId from, Time now) { detector_.on_ping(from, now); }
  // Returns true if view() has changed.
  bool on_ack(NodeId from, const wire::PingAck& ack, const Now& now);
  // Looks whether this node's clock has jumped. Returns true if view() has changed.
  bool check_own_clock(const Now& now) { return clock_watch_.has_stepped(now) && judge_clocks(now); }

  // For replies to pings.
  const Shortcomings& own_shortcomings() const { return own_shortcomings_; }
  void set_own_shortcomings(Shortcomings found) { own_shortcomings_ = std::move(found); }

  // The time by which ap versions are stamped: for replies to pings, and for the next start.
  StampTime::Report own_stamp_time(const Now& now) const { return stamp_time_.tell(now); }
  std::optional<WallTime> stamp_time_to_store(const Now& now) { return stamp_time_.keep(now); }

 private:
  bool judge_clocks(const Now& now);
  std::set<NodeId> worse_connected() const;

  NodeId self_;
  const causal::Stamper& stamper_;
  FailureDetector detector_;
  ClockWatch clock_watch_;
  StampTime stamp_time_;
  RoundTrips round_trips_;
  std::vector<NodeId> members_;
  std::size_t unjudged_acks_ = 0;
  std::set<NodeId> full_;  // peers without disk space for puts
  Shortcomings own_shortcomings_;
  std::map<NodeId, Shortcomings> shortcomings_;  // by peer
  // By peer: the members that it did not reach at its last answer.
  std::map<NodeId, std::vector<NodeId>> unreached_by_;
};

}  // namespace rift::node
