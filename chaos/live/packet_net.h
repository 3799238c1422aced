// PacketNet: a link layer of real packets. Each node has a network namespace (namespaces.h), and
// one thread carries the packets between them through a PacketSwitch. A cut drops packets of every
// protocol, and the heal resets nothing. Any thread.
#pragma once

#include <thread>

#include "base/mutex.h"
#include "chaos/live/namespaces.h"
#include "chaos/live/packet_switch.h"

namespace rift::chaos::live {

class PacketNet final : public LinkLayer {
 public:
  // Where the clients of a node run: in this process's namespace, or in one of their own.
  enum class Clients : std::uint8_t { with_harness, beside_nodes };
  struct Options {
    std::uint32_t nodes = 0;
    Clients clients = Clients::with_harness;
    std::size_t instances = 0;  // of services
  };
  // Creates the hosts and their links. Needs enter_private_network().
  static Result<std::unique_ptr<PacketNet>> create(const Options& options);
  ~PacketNet() override;

  int namespace_of(Host host) const { return spaces_.ports().at(host).space.get(); }
  bool has_reached_peer(NodeId node) const;  // see PacketSwitch

  Result<std::string> add(LinkId link, const std::string& target) override;
  Result<std::string> add_beside(LinkId link, const std::string& target) override { return add(link, target); }
  Result<std::string> add_front(const Front& front) override;
  Result<void> shape(LinkId link, const LinkShape& shape) override;
  Result<std::size_t> reset(LinkId link) override;
  Result<LinkCounters> counters(LinkId link) const override;
  std::uint64_t data_sent_by(NodeId end) const override;
  std::vector<LinkId> links() const override;
  bool drops_packets() const override { return true; }

 private:
  PacketNet(std::vector<NodeId> ends, Namespaces spaces, cluster::Descriptor wake);
  void carry(const std::stop_token& stop);
  void receive(Host from, int socket) REQUIRES_LOCK(mutex_);

  const std::vector<NodeId> ends_;  // the nodes and the instances
  const Namespaces spaces_;
  const cluster::Descriptor wake_;  // an eventfd
  // Held while a packet is delivered, so that none crosses a link after shape() has cut it.
  mutable Mutex mutex_;
  PacketSwitch switch_ GUARDED_BY(mutex_);
  std::jthread thread_;
};

}  // namespace rift::chaos::live
