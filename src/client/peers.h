// The connections of one client, created on first use and kept. Each address has two: one for the
// Pipe stream, and a small one for the cluster map. The small one carries so little that gRPC's
// pings on it can tell a silent node from a slow line. The caller chooses the nodes. Polling thread
// only.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/channel.h"
#include "client/stream.h"

namespace rift::client {

class Peers {
 public:
  struct Listener {
    // Called by set_cluster(), expire() and check_nodes(), and by the loop.
    Stream::Listener stream;
    // Called by every check_nodes() while neither connection shows that the node is alive. Prefer
    // other nodes then.
    std::function<void(NodeId)> on_silent;
    std::function<std::string(NodeId)> address_of;  // by the current cluster map
  };
  // A request that finds no connection within `patience` is answered with `unreachable`.
  Peers(Loop& loop, const Dialer& dialer, Duration patience, Listener listener);

  // Queues the request until flush().
  void send(const std::string& address, caller::Send one, Time now);
  void cancel(const std::string& address, RequestId id);
  // Requests are sent to nodes of this cluster only. If the cluster changes, all streams are broken
  // off.
  void set_cluster(const ClusterId& cluster);
  void flush();
  // Answers requests that could not be sent in time.
  void expire(Time now);
  // Reports silent nodes to `on_silent`. Also replaces the stream to such a node if the small
  // connection has broken and no busy line explains that. Call it before nodes are chosen, and at
  // next_check() at the latest. next_check() is empty while no answer is awaited.
  void check_nodes(Time now);
  std::optional<Time> next_check() const;
  // Ends all streams; no answer is delivered afterwards.
  void close();
  const std::shared_ptr<grpc::Channel>& channel(const std::string& address) { return peer(address).channel; }

 private:
  struct Peer {
    std::shared_ptr<grpc::Channel> channel;  // the small one
    std::unique_ptr<Stream> stream;
    NodeId node;  // the last node that was asked at this address
  };
  Peer& peer(const std::string& address);
  // Connects at once instead of with the first request.
  std::shared_ptr<grpc::Channel> dial(const std::string& address, Traffic traffic) const;

  ClusterId cluster_;
  Loop& loop_;
  const Dialer& dialer_;
  const Duration patience_;
  const Listener listener_;
  std::map<std::string, Peer> peers_;
  std::set<Stream*> to_flush_;  // streams with something to flush
  Time checked_at_{};
  // Until then a lost connection does not count as silence, because this thread was late.
  Time excused_until_{};
  bool is_check_due_ = false;  // an answer has been awaited since the last check
};

}  // namespace rift::client
