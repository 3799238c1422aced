// A direct failure detector: one ping to each peer per interval, without gossip and without help
// from other nodes. Its result chooses routes and hints, and never changes ownership. Pure; used
// by Liveness. Pinger sends the pings that tick() returns.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "kv/admin.h"

namespace rift::node {

class FailureDetector {
 public:
  struct Options {
    NodeId self;
    Duration interval = std::chrono::milliseconds(300);
    Duration down_after = std::chrono::milliseconds(1500);  // without an acknowledgement
  };
  struct Ping {
    NodeId to;
    std::uint64_t sequence = 0;
    Time sent{};
    friend bool operator==(const Ping&, const Ping&) = default;
  };
  struct Ticked {
    std::vector<Ping> pings;
    bool changed = false;  // reachable() has changed
  };
  struct Ack {
    NodeId from;
    std::uint64_t sequence = 0;
    Time sent{};  // echoed
  };
  struct Heard {
    bool changed = false;  // reachable() has changed
    // Of the ping that this answers. Nothing if it answers none, or is too late to prove that the
    // peer is alive.
    std::optional<Duration> round_trip;
  };

  explicit FailureDetector(const Options& options) : options_(options), reachable_{options.self} {}

  // A new peer is unreachable until it has answered once. Returns true if reachable() has changed.
  bool set_members(std::span<const NodeId> members);
  // Call it at next_tick(); earlier calls do no harm.
  Ticked tick(Time now);
  Time next_tick() const { return next_tick_; }
  // Ignores acknowledgements that answer no open ping.
  Heard on_ack(const Ack& ack, Time now);
  void on_ping(NodeId from, Time now);  // only for links()

  const std::vector<NodeId>& reachable() const { return reachable_; }  // sorted, self included
  // How old the evidence for reachable() is: each peer in it has answered a ping that was sent no
  // longer ago than this.
  Duration reachable_age(Time now) const;
  std::vector<LinkStatus> links(Time now) const;

 private:
  // For each peer. An answer that takes longer than this many intervals is ignored.
  static constexpr std::size_t open_pings_max = 8;
  struct OpenPing {
    std::uint64_t sequence = 0;  // 0: empty
    Time sent{};
  };
  struct Peer {
    bool reachable = false;
    Time heard{};                          // the last answer, moved forward by this node's pauses
    Time asked{};                          // when the newest ping that was answered was sent
    std::optional<Duration> round_trip{};  // of the last answer
    std::optional<Time> pinged{};          // when its own last ping arrived
    std::array<OpenPing, open_pings_max> open{};
  };
  void forgive_own_pause(Time now);

  Options options_;
  std::map<NodeId, Peer> peers_;
  std::vector<NodeId> reachable_;
  std::uint64_t sequence_ = 0;
  Time next_tick_{};
  std::optional<Time> last_round_;
};

}  // namespace rift::node
