// TCP proxies with one listener per directed link. Node i dials node j through the proxy of the
// link i to j, so the link can be cut, delayed and measured without root rights. network.h decides
// which links a cut affects. As in TCP, bytes inside a living connection are never discarded: a cut
// stops reading and holds new connections. The heal resets them, so that both sides connect anew.
//
// A delay works like a long line: it also applies to the handshake of a new connection and does not
// limit the bytes on the way. A rate works like a slow line. All connections share it, whichever
// side has dialled, in the order in which data was sent: a small message waits behind all large
// ones, as in a router. On a fair line the connections take turns.
//
// Jitter makes the delay vary, but keeps the order of the bytes of one connection. A lost piece is
// sent again, as TCP does it, so a loss is a delay too (transit.h). Neither affects the handshake.
//
// One thread moves all bytes. Public functions may be called from any other thread; they post to it
// and wait.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/time.h"

namespace rift::chaos::live {

// Node 0 stands for the clients: the link from 0 to n3 is that of the clients pinned to n3. Its way
// back, from n3 to 0, has no proxy of its own.
struct LinkId {
  NodeId from;
  NodeId to;
  friend constexpr auto operator<=>(const LinkId&, const LinkId&) = default;
};

std::string to_string(LinkId link);  // "n1>n3", "c>n3", "n3>c"

// What happens to the bytes that go one way.
struct LinkQuality {
  Duration delay{};
  Duration jitter{};  // the most by which a delay is shorter or longer
  double loss = 0;    // probability that a piece of 1,400 bytes is lost and has to be sent again
  friend bool operator==(const LinkQuality&, const LinkQuality&) = default;
};

struct LinkShape {
  // Each holds the bytes of one side. New connections get no answer under either, because their
  // handshake needs both directions.
  bool cut_forward = false;  // the dialling side
  bool cut_back = false;     // the dialled side
  Duration delay_forward{};
  Duration delay_back{};
  Duration jitter_forward{};
  Duration jitter_back{};
  double loss_forward = 0;
  double loss_back = 0;
  // In bytes per second, 0 means no limit. The links i>j and j>i share both lines between their
  // nodes, so their shapes must agree: rate_forward of one is rate_back of the other.
  std::uint64_t rate_forward = 0;
  std::uint64_t rate_back = 0;
  bool is_fair = false;  // connections take turns, so a small message waits only briefly
  friend bool operator==(const LinkShape&, const LinkShape&) = default;
};

// Totals since the start, except `open`.
struct LinkCounters {
  std::uint64_t open = 0;  // current connections
  std::uint64_t accepted = 0;
  std::uint64_t bytes_forward = 0;  // delivered
  std::uint64_t bytes_back = 0;
  // Bytes that reached the proxy and that a cut kept from the other side.
  std::uint64_t bytes_held = 0;
  std::uint64_t connections_held = 0;     // never answered, because of a cut
  std::uint64_t connections_reset = 0;    // by a heal or by reset()
  std::uint64_t connections_refused = 0;  // the target was not listening, or there were too many
  // Pieces of 1,400 bytes or less, of both sides, that a delay, jitter or a loss made late.
  std::uint64_t pieces_slowed = 0;
};

// A connection that a proxy has accepted on 127.0.0.1. Numbers are in host byte order.
struct IncomingCall {
  std::uint32_t from_address = 0;
  std::uint16_t from_port = 0;
  std::uint16_t to_port = 0;
};

// One proxy for all callers of a port, for stores whose nodes advertise a single address.
struct Front {
  NodeId node;
  std::string target;
  std::vector<NodeId> callers;  // other nodes, and the clients
  // Returns one of `callers`, or `node`; nothing resets the connection. Runs on the proxies'
  // thread.
  std::function<std::optional<NodeId>(const IncomingCall&)> identify;
};

class LinkNet {
 public:
  // `seed` decides the jitter and the losses.
  static Result<std::unique_ptr<LinkNet>> create(std::uint64_t seed = 1);
  ~LinkNet();
  LinkNet(const LinkNet&) = delete;
  LinkNet& operator=(const LinkNet&) = delete;

  // Listens on a free loopback port for `link` and forwards connections to `target`
  // ("127.0.0.1:7101"). Returns the address to dial.
  Result<std::string> add(LinkId link, const std::string& target);
  // The same for a link that exists: one more proxy, which shares its shape, its lines and its
  // counters. Both ends send data on its connections, so a cut of the opposite link holds it too.
  Result<std::string> add_beside(LinkId link, const std::string& target);
  // Returns the address to advertise. Each connection belongs to the link from its caller, as with
  // add_beside(). Creates the links that are missing.
  Result<std::string> add_front(const Front& front);
  // Sets the shape of a link. If this ends a cut, every connection of the link is reset. An unknown
  // link is an error.
  Result<void> shape(LinkId link, const LinkShape& shape);
  // Resets all connections of a link, also those that a cut holds, and returns how many there were.
  Result<std::size_t> reset(LinkId link);
  Result<LinkCounters> counters(LinkId link) const;
  std::vector<LinkId> links() const;

 private:
  class Impl;
  explicit LinkNet(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace rift::chaos::live
