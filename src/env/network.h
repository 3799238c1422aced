// Moves frames of bytes between nodes. A frame may be lost, repeated or late, but it is never
// corrupted, and never reordered within a connection. A node sends only on connections that it
// has dialled itself, one per peer and lane, so that each direction of a link can be cut alone.
// Implemented by transport (gRPC) and chaos/sim.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/ids.h"

namespace rift::env {

// control: a full queue drops the oldest frame. data and bulk: a full queue rejects the new frame,
// and send() returns false. bulk takes snapshots and large answers, which would fill the queue of
// data.
enum class Lane : std::uint8_t { control = 0, data = 1, bulk = 2 };
constexpr std::size_t lane_count = 3;

// An accepted connection. Unique while the process runs.
using ConnectionId = Id<struct ConnectionIdTag, std::uint64_t>;

// The answer to a peer's hello. `expelled` is a refusal of which the peer learns (link_expelled()).
enum class Admission : std::uint8_t { accepted, refused, expelled };

// Callbacks of the network, called on the shard's thread.
class NetworkEvents {
 public:
  virtual ~NetworkEvents() = default;
  // A peer has opened a connection and sent `hello` as its first message. Unless it is accepted,
  // the connection ends without a call of closed().
  virtual Admission accept(ConnectionId connection, Lane lane, ByteView hello) = 0;
  virtual void receive(ConnectionId connection, Lane lane, Bytes frame) = 0;
  virtual void closed(ConnectionId connection) = 0;
  // The connection that this node has dialled to `peer` came up or went down.
  virtual void link_up(NodeId peer, Lane lane) = 0;
  virtual void link_down(NodeId peer, Lane lane) = 0;
  // After link_down() of the control lane, the peer's address has refused new connections. Its
  // process has probably ended. A cut link or a dead machine is silent, and is not reported.
  virtual void link_refused(NodeId peer) = 0;
  // The peer has answered a hello with Admission::expelled. The network keeps dialling.
  virtual void link_expelled(NodeId peer) = 0;
};

// Called on the shard's thread.
class Network {
 public:
  virtual ~Network() = default;
  // Call this once, before anything else.
  virtual void start(NetworkEvents& events) = 0;
  // Sets the first message of every new connection. Open connections are not affected.
  virtual void set_hello(Bytes hello) = 0;
  // Keeps a connection to `peer` on every lane and redials forever. `address` is "host:port"; a
  // new address replaces the old one. If it is empty, there is no connection.
  virtual void dial(NodeId peer, const std::string& address) = 0;
  virtual void forget(NodeId peer) = 0;  // the same as dialling an empty address
  // False: the frame was certainly not sent, because there is no connection, or the queue of the
  // data or bulk lane is full. True does not promise delivery.
  virtual bool send(NodeId peer, Lane lane, Bytes frame) = 0;
  // Ends an accepted connection, so that the peer sends a new hello. closed() follows.
  virtual void close(ConnectionId connection) = 0;
};

}  // namespace rift::env
