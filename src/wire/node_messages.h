// The messages between nodes, whatever partitions they hold: the first one of a connection,
// forwarded requests, the cluster map, and pings. Used by Node.
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "base/time.h"
#include "kv/request.h"
#include "kv/status.h"
#include "wire/codec.h"
#include "wire/protocol.h"

namespace rift::wire {

constexpr std::size_t hello_starts_max = 64;

// The first message on every connection, so it needs no kind. The receiver refuses a node whose
// cluster, disk or starts do not fit.
struct Hello {
  ClusterId cluster;
  NodeId node;
  DiskId disk;
  std::uint32_t protocol_min = 1;
  std::uint32_t protocol_max = 1;
  MapEpoch epoch;
  // One number for each start from this disk, newest first: a counter (upper half) and a random
  // number. Never empty; the oldest are dropped. They show peers that a disk was copied.
  std::vector<std::uint64_t> starts;
  friend bool operator==(const Hello&, const Hello&) = default;
};
void fields(auto& io, Is<Hello> auto& m) {
  io.message(1, m.cluster);
  io.required(2, m.node);
  io.message(3, m.disk);
  io.required(5, m.protocol_min);
  io.required(6, m.protocol_max);
  io.scalar(7, m.epoch);
  io.packed(8, m.starts);
}

struct Forward {
  static constexpr unsigned kind = 16;
  Request request;  // its id is the sender's own
  friend bool operator==(const Forward&, const Forward&) = default;
};
void fields(auto& io, Is<Forward> auto& m) { io.message(1, m.request); }

struct ForwardReply {
  static constexpr unsigned kind = 17;
  Response response;
  friend bool operator==(const ForwardReply&, const ForwardReply&) = default;
};
void fields(auto& io, Is<ForwardReply> auto& m) { io.message(1, m.response); }

struct MapPull {
  static constexpr unsigned kind = 18;
  MapEpoch epoch;  // of the asking node's map; only a node with a newer one replies
  friend bool operator==(const MapPull&, const MapPull&) = default;
};
void fields(auto& io, Is<MapPull> auto& m) { io.scalar(1, m.epoch); }

// The reply: the cluster map, for a node that has no replica of `_system` yet or whose replica
// lags. The sender has applied the map, so it is committed. The exception is a map with epoch 1:
// with it, a member reports its own new addresses (node/peers/address_changes.h).
struct MapPush {
  static constexpr unsigned kind = 19;
  std::uint64_t revision = 0;  // of the `_system` key
  Bytes catalog;               // encode(Catalog)
  friend bool operator==(const MapPush&, const MapPush&) = default;
};
void fields(auto& io, Is<MapPush> auto& m) {
  io.scalar(1, m.revision);
  io.bytes(2, m.catalog);
}

// The failure detector.

struct Ping {
  static constexpr unsigned kind = 20;
  std::uint64_t sequence = 0;
  Time sent{};  // the sender's steady clock; the reply repeats it
  friend bool operator==(const Ping&, const Ping&) = default;
};
void fields(auto& io, Is<Ping> auto& m) {
  io.scalar(1, m.sequence);
  io.scalar(2, m.sent);
}

struct PingAck {
  static constexpr unsigned kind = 21;
  std::uint64_t sequence = 0;
  Time sent{};
  WallTime wall{};  // the answering node's wall clock
  // From here on, all zero if one of the nodes speaks only protocol version 1.
  WallTime reached{};    // the answering node's time for stamps (node/peers/stamp_time.h)
  bool settled = false;  // it has compared that time with a majority
  bool full = false;     // its disk has no room for puts
  // The members that do not answer its pings. Since protocol version 3.
  std::vector<NodeId> unreached{};
  Shortcomings shortcomings{};  // since protocol version 10
  friend bool operator==(const PingAck&, const PingAck&) = default;
};
void fields(auto& io, Is<PingAck> auto& m) {
  io.scalar(1, m.sequence);
  io.scalar(2, m.sent);
  io.scalar(3, m.wall);
  io.scalar(4, m.reached);
  io.scalar(5, m.settled);
  io.scalar(6, m.full);
  io.packed(7, m.unreached);
  io.scalar(8, m.shortcomings.disk_hangs);
  io.packed(9, m.shortcomings.behind);
  io.packed(10, m.shortcomings.behind_in_region);
}

// A message for the subscribers of the receiving node. Since protocol version 4.
struct Publication {
  static constexpr unsigned kind = 28;
  Bytes channel;
  Bytes message;
  friend bool operator==(const Publication&, const Publication&) = default;
};
void fields(auto& io, Is<Publication> auto& m) {
  io.bytes(1, m.channel);
  io.bytes(2, m.message);
}

// The sender is stopping, and asks for no more forwarded requests. The answer follows the last one
// on the data lane. Since protocol version 10.
struct Farewell {
  static constexpr unsigned kind = 29;
  bool is_answer = false;
  friend bool operator==(const Farewell&, const Farewell&) = default;
};
void fields(auto& io, Is<Farewell> auto& m) { io.scalar(1, m.is_answer); }

using NodeMessage = std::variant<Forward, ForwardReply, MapPull, MapPush, Ping, PingAck, Publication, Farewell>;
Bytes encode_message(const NodeMessage& message);

// Whether `starts` has 1 to hello_starts_max numbers, each with a lower counter than the one
// before, and the last counter is above 0.
bool is_list_of_starts(const std::vector<std::uint64_t>& starts);

Bytes encode_hello(const Hello& hello);
Result<Hello> decode_hello(ByteView bytes);

}  // namespace rift::wire
