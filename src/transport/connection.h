// A connection that a peer has opened. It reads the peer's hello, asks the shard whether to
// accept the peer, then passes on received frames. It echoes empty messages, which tell the peer
// that its data has arrived and that this node is alive. While the shard has more than
// limits::connection_in_flight_bytes_max to handle, it neither reads nor echoes: the peer then
// holds back its data, or reconnects if this is the control lane. Lives on the polling thread.
#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <memory>

#include "rpc/expiry_watch.h"
#include "rpc/loop.h"
#include "transport/delivery.h"

namespace grpc {
class AsyncGenericService;
class ServerCompletionQueue;
}  // namespace grpc

namespace rift::transport {

// The counters of one lane. Read by stats() from any thread.
struct ReceiveCounters {
  std::atomic<std::uint64_t> connections{0};
  std::atomic<std::uint64_t> frames{0};
  std::atomic<std::uint64_t> bytes{0};
  std::atomic<std::uint64_t> malformed{0};
  std::atomic<std::uint64_t> turned_away{0};
};
using LaneCounters = std::array<ReceiveCounters, env::lane_count>;

class Connection {
 public:
  struct Options {
    env::ConnectionId id;
    NodeId self;  // a peer that expects another node is refused; 0: no check
    grpc::AsyncGenericService& service;
    rpc::Loop& loop;
    grpc::ServerCompletionQueue& queue;  // the queue of `loop`
    std::shared_ptr<Delivery> delivery;
    LaneCounters& counters;
    // The time limit for being accepted. The number of connections is limited, so an idle one
    // must not stay.
    Duration hello_patience{};
    // If set, the peer's certificate must name the node that this finds in its hello.
    std::function<NodeId(ByteView)> sender_of{};
    rpc::ExpiryWatch* expiry = nullptr;  // null without TLS
    // A peer has opened the connection, so the owner should wait for the next one. Returns false
    // if there are too many connections.
    std::function<bool()> on_opened;
    // No operation is pending: destroy the connection.
    std::function<void()> on_closed;
    // Calls the function with the connection, or with null if it is gone. Used for the shard's
    // answers. Called on the polling thread.
    std::function<void(const std::function<void(Connection*)>&)> with_self;
  };
  // Waits for a peer to open a connection.
  static std::unique_ptr<Connection> await(Options options);
  virtual ~Connection() = default;

  virtual void decided(env::Admission admission) = 0;  // the shard has judged the peer
  virtual void resume() = 0;                           // the shard has caught up
  virtual void end() = 0;                              // the transport stops, or close()
};

}  // namespace rift::transport
