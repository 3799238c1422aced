// LinkLayer: carries the traffic of a local cluster, and applies the shape of each directed link.
// network.h decides the shapes. link_net.h implements it with TCP proxies, and packet_net.h with
// real packets.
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
// back, from n3 to 0, is part of that link.
struct LinkId {
  NodeId from;
  NodeId to;
  friend constexpr auto operator<=>(const LinkId&, const LinkId&) = default;
};

std::string to_string(LinkId link);  // "n1>n3", "c>n3", "n3>c"
inline LinkId reverse(LinkId link) { return {.from = link.to, .to = link.from}; }

// What happens to the bytes that go one way.
struct LinkQuality {
  Duration delay{};
  Duration jitter{};    // the most by which a delay is shorter or longer
  double loss = 0;      // probability that a piece of 1,400 bytes is lost and has to be sent again
  Duration baseline{};  // see LinkShape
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
  // The part of both delays that is the distance between regions. Jitter does not undercut it, and
  // it slows no piece in LinkCounters, because it must not prove a fault.
  Duration baseline{};
  friend bool operator==(const LinkShape&, const LinkShape&) = default;
};

// Totals since the start, except `open`.
struct LinkCounters {
  std::uint64_t open = 0;  // current connections
  std::uint64_t accepted = 0;
  std::uint64_t bytes_forward = 0;  // delivered
  std::uint64_t bytes_back = 0;
  // Bytes that a cut kept from the other side.
  std::uint64_t bytes_held = 0;
  std::uint64_t connections_held = 0;     // never answered, because of a cut
  std::uint64_t connections_reset = 0;    // by a heal or by reset()
  std::uint64_t connections_refused = 0;  // the target was not listening, or there were too many
  // Pieces of 1,400 bytes or less, of both sides, that a delay, jitter or a loss made late.
  std::uint64_t pieces_slowed = 0;
  // Only a packet network drops packets: for a cut, and at random.
  std::uint64_t packets_cut = 0;
  std::uint64_t packets_lost = 0;
};
void add_to(LinkCounters& sum, const LinkCounters& more);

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

class LinkLayer {
 public:
  virtual ~LinkLayer() = default;

  // Returns the address that leads to `target` ("127.0.0.1:7101") by this link.
  virtual Result<std::string> add(LinkId link, const std::string& target) = 0;
  // The same for a second target of a link that exists. Both ends send data on its connections, so
  // a cut of the opposite link holds it too.
  virtual Result<std::string> add_beside(LinkId link, const std::string& target) = 0;
  // Returns the address to advertise. Each connection belongs to the link from its caller, as with
  // add_beside(). Creates the links that are missing.
  virtual Result<std::string> add_front(const Front& front) = 0;
  virtual Result<void> shape(LinkId link, const LinkShape& shape) = 0;
  // Resets all connections of a link, also during a cut, and returns how many there were.
  virtual Result<std::size_t> reset(LinkId link) = 0;
  virtual Result<LinkCounters> counters(LinkId link) const = 0;
  // The bytes that this end has sent on all its links, without those of TCP itself.
  virtual std::uint64_t data_sent_by(NodeId end) const = 0;
  virtual std::vector<LinkId> links() const = 0;
  virtual bool drops_packets() const = 0;
};

}  // namespace rift::chaos::live
