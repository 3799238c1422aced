// StoreNetwork: the addresses and links of another store's nodes and clients, with a proxy in front
// of each port or on a packet network. Only the driver's thread uses it.
#pragma once

#include "chaos/live/network.h"
#include "chaos/live/packet_net.h"
#include "chaos/stores/traffic_watch.h"

namespace rift::chaos::stores {

class StoreNetwork {
 public:
  struct Options {
    const Shell& shell;
    std::vector<NodeId> nodes;  // the first one gets NODE=1
    std::vector<std::string> ports;
    bool uses_packets = false;
    fault::Geography geography{};  // for the variables; the caller starts its delays
    std::size_t instances = 0;     // of services, which call the nodes
  };
  static Result<std::unique_ptr<StoreNetwork>> create(const Options& options);

  live::Network& links() { return network_; }
  Shell::Place place_of(Owner owner) const;
  Shell::Place place_of_instance(NodeId instance, NodeId home) const;

  Result<void> sample() { return packets_ != nullptr ? Result<void>() : traffic_.sample(); }
  std::uint64_t samples() const { return traffic_.samples(); }  // 0 on a packet network
  // Why link faults may have missed traffic; empty if there is no sign of that.
  std::string doubt() const;

 private:
  StoreNetwork(const Options& options, std::unique_ptr<live::LinkLayer> layer);
  std::string address_of(NodeId node) const;
  Result<void> add_port(const std::string& name, std::size_t instances);

  const std::vector<NodeId> nodes_;
  const live::PacketNet* packets_;  // the link layer of network_; null with proxies
  TrafficWatch traffic_;
  live::Network network_;  // its thread uses traffic_
  std::map<NodeId, std::vector<std::string>> variables_;
};

}  // namespace rift::chaos::stores
