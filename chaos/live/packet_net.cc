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

Result<std::unique_ptr<PacketNet>> PacketNet::create(const Options& options) {
  std::vector<NodeId> ends;
  for (std::uint32_t n = 1; n <= options.nodes; ++n) ends.emplace_back(n);
  for (std::uint32_t i = 0; i < options.instances; ++i) ends.emplace_back(fault::first_instance + i);
  std::vector<Host> hosts{harness_host};
  for (const NodeId end : ends) {
    hosts.push_back(node_host(end));
    if (options.clients == Clients::beside_nodes && !fault::is_instance(end)) hosts.push_back(client_host(end));
  }
  Namespaces spaces = TRY(Namespaces::create(hosts));
  cluster::Descriptor wake(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  if (wake.get() < 0) return cluster::io_error("cannot start the packet network");
  return std::unique_ptr<PacketNet>(new PacketNet(std::move(ends), std::move(spaces), std::move(wake)));
}

PacketNet::PacketNet(std::vector<NodeId> ends, Namespaces spaces, cluster::Descriptor wake)
    : ends_(std::move(ends)),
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

// Clients in this process's namespace meet faults only on the way to an alias.
Result<std::string> PacketNet::add_front(const Front& front) {
  const bool needs_alias = front.callers == std::vector{NodeId()} && !spaces_.ports().contains(client_host(NodeId(1)));
  return needs_alias ? add({NodeId(), front.node}, front.target) : front.target;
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

std::uint64_t PacketNet::data_sent_by(NodeId end) const {
  const Lock lock(mutex_);
  return switch_.data_sent_by(end);
}

std::vector<LinkId> PacketNet::links() const {
  std::vector<LinkId> all;
  for (const NodeId to : ends_) all.push_back({.from = NodeId(), .to = to});
  for (const fault::Link& link : fault::links_between(ends_, ends_)) all.push_back({.from = link.from, .to = link.to});
  return all;
}

}  // namespace rift::chaos::live
