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

#include "chaos/live/link_layer.h"

namespace rift::chaos::live {

class LinkNet final : public LinkLayer {
 public:
  // `seed` decides the jitter and the losses.
  static Result<std::unique_ptr<LinkNet>> create(std::uint64_t seed = 1);
  ~LinkNet() override;
  LinkNet(const LinkNet&) = delete;
  LinkNet& operator=(const LinkNet&) = delete;

  // Each of these three listens on a free loopback port.
  Result<std::string> add(LinkId link, const std::string& target) override;
  Result<std::string> add_beside(LinkId link, const std::string& target) override;
  Result<std::string> add_front(const Front& front) override;
  // If this ends a cut, every connection of the link is reset. An unknown link is an error.
  Result<void> shape(LinkId link, const LinkShape& shape) override;
  Result<std::size_t> reset(LinkId link) override;
  Result<LinkCounters> counters(LinkId link) const override;
  std::uint64_t data_sent_by(NodeId end) const override;
  std::vector<LinkId> links() const override;
  bool drops_packets() const override { return false; }

 private:
  class Impl;
  explicit LinkNet(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace rift::chaos::live
