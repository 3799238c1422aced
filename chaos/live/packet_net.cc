#include "chaos/live/packet_net.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include <array>

#include "base/steady.h"
#include "cluster/io_error.h"

namespace rift::chaos::live {
namespace {

constexpr std::size_t packet_bytes_max = 1500;  // the MTU
constexpr int packets_per_turn = 64;            // of one host
constexpr Duration switch_sleep_max = std::chrono::milliseconds(500);

}  // namespace

Result<std::unique_ptr<PacketNet>> PacketNet::create(std::uint32_t nodes, Clients clients) {
  std::vector<Host> hosts{harness_host};
  for (std::uint32_t n = 1; n <= nodes; ++n) {
    hosts.push_back(node_host(NodeId(n)));
    if (clients == Clients::beside_nodes) hosts.push_back(client_host(NodeId(n)));
  }
  Namespaces spaces = TRY(Namespaces::create(hosts));
  cluster::Descriptor wake(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  if (wake.get() < 0) return cluster::io_error("cannot start the packet network");
  return std::unique_ptr<PacketNet>(new PacketNet(nodes, std::move(spaces), std::move(wake)));
}

PacketNet::PacketNet(std::uint32_t nodes, Namespaces spaces, cluster::Descriptor wake)
    : nodes_(nodes),
      spaces_(std::move(spaces)),
      wake_(std::move(wake)),
      switch_([this](Host to, std::string_view packet) { spaces_.deliver(to, packet); }, /*seed=*/1),
      thread_([this](const std::stop_token& stop) { carry(stop); }) {}

PacketNet::~PacketNet() {
  thread_.request_stop();
  ::eventfd_write(wake_.get(), 1);
  thread_.join();
}

void PacketNet::carry(const std::stop_token& stop) {
  std::vector<pollfd> inputs{{.fd = wake_.get(), .events = POLLIN, .revents = 0}};
  for (const auto& [host, port] : spaces_.ports())
    inputs.push_back({.fd = port.socket.get(), .events = POLLIN, .revents = 0});
  for (std::optional<Time> due; !stop.stop_requested();) {
    const Duration sleep = due ? std::clamp(*due - steady_now(), Duration::zero(), switch_sleep_max) : switch_sleep_max;
    const timespec limit{.tv_sec = 0, .tv_nsec = std::chrono::nanoseconds(sleep).count()};
    ::ppoll(inputs.data(), inputs.size(), &limit, nullptr);
    auto input = inputs.begin();
    if (eventfd_t count = 0; input->revents != 0) ::eventfd_read(wake_.get(), &count);
    const Lock lock(mutex_);
    for (const auto& [host, port] : spaces_.ports()) {
      if ((++input)->revents != 0) receive(host, port.socket.get());
    }
    due = switch_.advance(steady_now());
  }
}

void PacketNet::receive(Host from, int socket) {
  std::array<char, packet_bytes_max> bytes;
  for (int turn = 0; turn < packets_per_turn; ++turn) {
    const ssize_t size = ::recv(socket, bytes.data(), bytes.size(), 0);
    if (size < 0) return;
    switch_.receive(from, std::string(bytes.data(), static_cast<std::size_t>(size)), steady_now());
  }
}

bool PacketNet::has_reached_peer(NodeId node) const {
  const Lock lock(mutex_);
  return switch_.has_reached_peer(node);
}

Result<std::string> PacketNet::add(LinkId link, const std::string& target) {
  return link.from == NodeId() ? alias_of(node_host(link.to)) + target.substr(target.rfind(':')) : target;
}

// Between two nodes, the opposite link has a shape of its own.
Result<void> PacketNet::shape(LinkId link, const LinkShape& shape) {
  const Lock lock(mutex_);
  switch_.set(link,
              {shape.cut_forward, shape.delay_forward, shape.jitter_forward, shape.loss_forward, shape.rate_forward,
               shape.baseline},
              steady_now());
  if (link.from == NodeId())
    switch_.set(reverse(link), {shape.cut_back, shape.delay_back, shape.jitter_back, shape.loss_back, shape.rate_back},
                steady_now());
  ::eventfd_write(wake_.get(), 1);
  return {};
}

Result<std::size_t> PacketNet::reset(LinkId link) {
  const Lock lock(mutex_);
  return std::max(switch_.reset(link), switch_.reset(reverse(link)));
}

Result<LinkCounters> PacketNet::counters(LinkId link) const {
  if (link.to == NodeId()) return rift::fail(Code::invalid, "there is no link " + to_string(link));
  const Lock lock(mutex_);
  LinkCounters sum = switch_.counters(link);
  LinkCounters back = link.from == NodeId() ? switch_.counters(reverse(link)) : LinkCounters();
  std::swap(back.bytes_forward, back.bytes_back);
  add_to(sum, back);
  return sum;
}

std::vector<LinkId> PacketNet::links() const {
  std::vector<LinkId> all;
  for (std::uint32_t from = 0; from <= nodes_; ++from) {
    for (std::uint32_t to = 1; to <= nodes_; ++to) {
      if (from != to) all.push_back({.from = NodeId(from), .to = NodeId(to)});
    }
  }
  return all;
}

}  // namespace rift::chaos::live
