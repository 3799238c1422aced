#include "chaos/stores/store_network.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cluster/ports.h"

namespace rift::chaos::stores {

Result<std::unique_ptr<StoreNetwork>> StoreNetwork::create(const Options& options) {
  std::unique_ptr<live::LinkLayer> layer;
  if (options.uses_packets) {
    layer = TRY(live::PacketNet::create({.nodes = static_cast<std::uint32_t>(options.nodes.size()),
                                         .clients = live::PacketNet::Clients::beside_nodes,
                                         .instances = options.instances}));
  } else {
    layer = TRY(live::LinkNet::create());
  }
  auto result = std::unique_ptr<StoreNetwork>(new StoreNetwork(options, std::move(layer)));
  for (const std::string& port : options.ports) TRY(result->add_port(port, options.instances));
  return result;
}

StoreNetwork::StoreNetwork(const Options& options, std::unique_ptr<live::LinkLayer> layer)
    : nodes_(options.nodes),
      packets_(dynamic_cast<const live::PacketNet*>(layer.get())),
      traffic_(options.shell),
      network_(std::move(layer)) {
  std::vector<std::string> addresses(nodes_.size());
  std::ranges::transform(nodes_, addresses.begin(), [this](NodeId node) { return address_of(node); });
  const fault::Geography& geography = options.geography;
  std::string regions;
  for (const NodeId node : nodes_) regions += (regions.empty() ? "" : " ") + geography.region_of(node);
  const auto round_trip = std::chrono::ceil<std::chrono::milliseconds>(geography.longest_round_trip());
  for (std::size_t i = 0; i < nodes_.size(); ++i)
    variables_[nodes_[i]] = {fmt::format("NODE={}", i + 1),
                             fmt::format("NODES={}", nodes_.size()),
                             "ADDRESS=" + addresses[i],
                             fmt::format("ADDRESSES={}", fmt::join(addresses, " ")),
                             "NODE_REGION=" + geography.region_of(nodes_[i]),
                             "NODE_REGIONS=" + regions,
                             fmt::format("ROUND_TRIP_MS={}", round_trip.count())};
}

std::string StoreNetwork::address_of(NodeId node) const {
  return packets_ != nullptr ? live::address_of(live::node_host(node)) : "127.0.0.1";
}

Result<void> StoreNetwork::add_port(const std::string& name, std::size_t instances) {
  const std::vector<unsigned> ports = cluster::free_ports(nodes_.size());
  if (ports.size() < nodes_.size()) return rift::fail(Code::io, "too few free ports on 127.0.0.1");
  std::vector<std::string> endpoints, advertised;
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    const NodeId node = nodes_[i];
    const unsigned port = ports[packets_ != nullptr ? 0 : i];
    live::Front front{
        .node = node,
        .target = fmt::format("{}:{}", address_of(node), port),
        .callers = nodes_,
        .identify = [this, node](const live::IncomingCall& call) { return traffic_.identify(node, call); }};
    front.callers[i] = NodeId();
    for (std::uint32_t n = 0; n < instances; ++n) front.callers.emplace_back(fault::first_instance + n);
    endpoints.push_back(TRY(network_.add_front(front)));
    advertised.push_back(endpoints.back().substr(endpoints.back().rfind(':') + 1));
    variables_.at(node).push_back(fmt::format("LISTEN_{}={}", name, port));
    variables_.at(node).push_back(fmt::format("ADVERTISE_{}={}", name, advertised.back()));
  }
  for (auto& [node, variables] : variables_) {
    variables.push_back(fmt::format("ALL_{}={}", name, fmt::join(advertised, " ")));
    variables.push_back(fmt::format("ENDPOINTS_{}={}", name, fmt::join(endpoints, " ")));
  }
  return {};
}

Shell::Place StoreNetwork::place_of(Owner owner) const {
  Shell::Place place{.owner = owner, .variables = variables_.at(owner.node)};
  if (packets_ == nullptr) return place;
  place.network = packets_->namespace_of(owner.is_client ? live::client_host(owner.node) : live::node_host(owner.node));
  // An HTTP proxy of this machine is out of reach.
  place.variables.insert(place.variables.end(), {"no_proxy=*", "NO_PROXY=*"});
  return place;
}

Shell::Place StoreNetwork::place_of_instance(NodeId instance, NodeId home) const {
  Shell::Place place = place_of({.node = home, .is_client = true});
  place.owner.node = instance;
  if (packets_ != nullptr) place.network = packets_->namespace_of(live::node_host(instance));
  return place;
}

std::string StoreNetwork::doubt() const {
  if (packets_ == nullptr) return traffic_.doubt(nodes_);
  for (const NodeId node : nodes_) {
    if (nodes_.size() > 1 && !packets_->has_reached_peer(node))
      return fmt::format(
          "traffic may have gone around the network, by files or Unix sockets: {} sent no packet to another node",
          to_string(node));
  }
  return {};
}

}  // namespace rift::chaos::stores
