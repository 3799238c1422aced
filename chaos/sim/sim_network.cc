#include "chaos/sim/sim_network.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include <fmt/format.h>

#include "base/assert.h"
#include "base/limits.h"

namespace rift::chaos::sim {
namespace {

constexpr env::Lane lanes[] = {env::Lane::control, env::Lane::data, env::Lane::bulk};
constexpr std::string_view scheme = "sim:";
// TCP on a lossy link (RFC 8985): a probe soon detects the first loss of a packet. If the packet is
// lost again, the sender notices by later acknowledgements, or at the latest by the retransmission
// timer.
constexpr Duration loss_probe = std::chrono::milliseconds(20);
constexpr Duration retransmit_min = std::chrono::milliseconds(200);
constexpr int retransmits_max = 6;

std::optional<NodeId> node_at(std::string_view address) {
  std::uint32_t number = 0;
  if (!address.starts_with(scheme)) return std::nullopt;
  address.remove_prefix(scheme.size());
  const auto [end, error] = std::from_chars(address.data(), address.data() + address.size(), number);
  if (error != std::errc() || end != address.data() + address.size()) return std::nullopt;
  return NodeId(number);
}

}  // namespace

std::string SimNetwork::address_of(NodeId node) { return std::string(scheme) + std::to_string(node.value()); }

std::unique_ptr<SimNetwork::Port> SimNetwork::open(NodeId node, env::Executor& executor, Fuse* fuse) {
  ASSERT(!ports_.contains(node));
  auto port = std::make_unique<Port>(*this, node, executor, fuse);
  ports_[node] = port.get();
  ++incarnations_[node];
  return port;
}

void SimNetwork::set_faults(const Faults& faults) {
  options_.drop = faults.drop;
  options_.repeat = faults.repeat;
  options_.reorder = faults.reorder;
  options_.repeat_delay_max = faults.repeat_delay_max;
}

SimNetwork::Port* SimNetwork::port(NodeId node) const {
  const auto it = ports_.find(node);
  return it == ports_.end() ? nullptr : it->second;
}

// Returns the port that accepted the connection, or null if its node has restarted since.
SimNetwork::Port* SimNetwork::receiver(const Connection& connection) const {
  Port* found = port(connection.to);
  const bool same =
      found != nullptr && found->events_ != nullptr && incarnations_.at(connection.to) == connection.incarnation;
  return same ? found : nullptr;
}

SimNetwork::Connection* SimNetwork::find(env::ConnectionId id) {
  const auto it = connections_.find(id);
  return it == connections_.end() ? nullptr : &it->second;
}

void SimNetwork::Port::dial(NodeId peer, const std::string& address) {
  if (const auto it = dialled_.find(peer); it != dialled_.end()) {
    if (it->second.address == address) return;
    forget(peer);
  }
  dialled_[peer] = Dialled{.address = address, .target = node_at(address), .number = network_.next_dial_++};
  network_.dial(node_, peer);
}

void SimNetwork::Port::forget(NodeId peer) {
  if (dialled_.erase(peer) == 0) return;
  for (const env::Lane lane : lanes) {
    if (const auto it = network_.current_.find(Key(node_, peer, lane)); it != network_.current_.end())
      network_.close(it->second, Redial::no);
  }
}

bool SimNetwork::Port::send(NodeId peer, env::Lane lane, Bytes frame) {
  if (fuse_ != nullptr && !fuse_->step()) return true;  // the node died before it could send
  return network_.send(node_, peer, lane, frame);
}

void SimNetwork::dial(NodeId from, NodeId peer) {
  const std::uint64_t number = port(from)->dialled_.at(peer).number;
  for (const env::Lane lane : lanes) {
    world_.after(delay(), [this, key = Key(from, peer, lane), number] { try_connect(key, number); });
  }
}

// Redials for ever, like gRPC: a refused or held attempt is repeated after a back-off.
void SimNetwork::try_connect(const Key& key, std::uint64_t dial_number) {
  const auto [from, peer, lane] = key;
  Port* sender = port(from);
  if (sender == nullptr || current_.contains(key)) return;
  const auto dialled = sender->dialled_.find(peer);
  if (dialled == sender->dialled_.end() || dialled->second.number != dial_number) return;
  const auto target = dialled->second.target;
  const bool cut = target && is_cut(from, *target);
  if (cut) ++held_[{from, *target}];
  Port* found = target ? port(*target) : nullptr;
  if (cut || found == nullptr || found->events_ == nullptr) return try_again(key, dial_number);
  const env::ConnectionId id(next_connection_++);
  connections_[id] = Connection{.key = key,
                                .to = *target,
                                .incarnation = incarnations_[*target],
                                .last_arrival = world_.now(),
                                .last_event = world_.now()};
  current_[key] = id;
  found->executor_.post([this, id] { offer(id); });
}

void SimNetwork::try_again(const Key& key, std::uint64_t dial_number) {
  world_.after(world_.random().between(options_.reconnect_min, options_.reconnect_max),
               [this, key, dial_number] { try_connect(key, dial_number); });
}

// Runs when the connection reaches the receiver. The hello arrives before all frames.
void SimNetwork::offer(env::ConnectionId id) {
  Connection* connection = find(id);
  if (connection == nullptr) return;
  const auto [from, peer, lane] = connection->key;
  Port* sender = port(from);
  if (sender == nullptr) return;
  const env::Admission admission = receiver(*connection)->events_->accept(id, lane, sender->hello_);
  connection->accepted = admission == env::Admission::accepted;
  world_.after(delay() + 2 * geography().one_way(from, peer), [this, id, admission] { answer(id, admission); });
}

// The receiver's decision reaches the sender, which may send only from here on. A cut of the way
// back does not hold it, because it would then stop what the sender sends too.
void SimNetwork::answer(env::ConnectionId id, env::Admission admission) {
  Connection* connection = find(id);
  if (connection == nullptr) return;
  const NodeId from = std::get<0>(connection->key);
  if (is_cut(from, connection->to)) {  // held: the heal resets the connection
    ++held_[{from, connection->to}];
    return;
  }
  Port* sender = port(from);
  if (admission == env::Admission::expelled && sender != nullptr && !is_cut(connection->to, from))
    sender->executor_.post([sender, peer = std::get<1>(connection->key)] { sender->events_->link_expelled(peer); });
  if (admission != env::Admission::accepted) return close(id, Redial::yes);
  if (sender == nullptr) return;
  sender->executor_.post([this, sender, id] {
    Connection* opened = find(id);
    if (opened == nullptr) return;
    opened->up = true;
    sender->events_->link_up(std::get<1>(opened->key), std::get<2>(opened->key));
  });
}

bool SimNetwork::send(NodeId from, NodeId peer, env::Lane lane, const Bytes& frame) {
  const auto current = current_.find(Key(from, peer, lane));
  const bool is_up = current != current_.end() && connections_.at(current->second).up;
  if (!is_up && tap_) tap_(from, peer, frame, std::nullopt);
  if (!is_up || frame.size() > limits::frame_bytes_max) return false;
  const env::ConnectionId id = current->second;
  Connection& connection = connections_.at(id);
  if (!make_room(connection, lane, frame.size())) return false;
  // The heal will reset the connection, so the frame never arrives.
  if (is_cut(from, connection.to)) {
    ++held_[{from, connection.to}];
    connection.queued_bytes += frame.size();
    if (tap_) tap_(from, connection.to, frame, std::nullopt);
    return true;
  }
  if (world_.random().chance(options_.drop)) {
    MARK(&world_.recorder(), "sim.frame_dropped");
    return true;
  }
  const Time arrival = arrival_of_next(connection, frame.size());
  if (tap_) tap_(from, connection.to, frame, arrival - world_.now());
  send_copy(connection, id, arrival, frame);
  if (world_.random().chance(options_.repeat)) {
    ++garbled_;
    MARK(&world_.recorder(), "sim.frame_repeated");
    send_copy(connection, id, arrival + world_.random().between(Duration(0), options_.repeat_delay_max), frame);
  }
  return true;
}

// A full control lane drops its oldest frame. The other lanes refuse the new one.
bool SimNetwork::make_room(Connection& connection, env::Lane lane, std::size_t bytes) {
  if (lane != env::Lane::control) {
    if (connection.queued_bytes + bytes <= limits::lane_data_bytes_max) return true;
    MARK(&world_.recorder(), lane == env::Lane::data ? "sim.data_lane_full" : "sim.bulk_lane_full");
    return false;
  }
  while (connection.travelling.size() >= limits::lane_control_frames_max) {
    const auto oldest = connection.travelling.begin();
    connection.queued_bytes -= oldest->second.frame.size();
    connection.travelling.erase(oldest);
    MARK(&world_.recorder(), "sim.control_frame_pushed_out");
  }
  return true;
}

// Frames arrive in the order in which they were sent, unless reordering is on.
Time SimNetwork::arrival_of_next(Connection& connection, std::size_t bytes) {
  const bool reordered = world_.random().chance(options_.reorder);
  // Both draw random numbers. In one expression, their order would depend on the compiler.
  const Duration added = slowness(connection, bytes);
  const Time arrival = world_.now() + delay() + added + geography().one_way(std::get<0>(connection.key), connection.to);
  if (reordered) {
    ++garbled_;
    MARK(&world_.recorder(), "sim.frame_reordered");
    return arrival + world_.random().between(Duration(0), 5 * options_.delay_max);
  }
  connection.last_arrival = std::max(arrival, connection.last_arrival);
  return connection.last_arrival;
}

// Returns the delay that the quality of the link adds to one frame.
Duration SimNetwork::slowness(const Connection& connection, std::size_t bytes) {
  const std::pair link(std::get<0>(connection.key), connection.to);
  const auto found = qualities_.find(link);
  if (found == qualities_.end()) return Duration(0);
  const LinkQuality& quality = found->second;
  Duration added = quality.delay;
  if (quality.jitter > Duration(0)) added += world_.random().between(Duration(0), 2 * quality.jitter) - quality.jitter;
  // TCP sends what waits behind a lost packet together with it, so a frame that is held up is not
  // lost a second time.
  const bool is_held_up = connection.last_arrival >
                          world_.now() + added + options_.delay_max + geography().one_way(link.first, link.second);
  for (int i = 0; !is_held_up && i < retransmits_max && world_.random().chance(quality.packet_loss); ++i)
    added += i == 0 ? loss_probe : retransmit_min;
  if (quality.bytes_per_second > 0) {
    Time& free = link_free_[link];
    free = std::max(free, world_.now()) +
           Duration(static_cast<std::int64_t>(bytes * std::uint64_t{1'000'000'000} / quality.bytes_per_second));
    added += free - world_.now();
  }
  if (added > Duration(0)) ++slowed_[link];
  return std::max(added, Duration(0));
}

void SimNetwork::send_copy(Connection& connection, env::ConnectionId id, Time arrival, const Bytes& frame) {
  connection.queued_bytes += frame.size();
  connection.last_event = std::max(connection.last_event, arrival);
  const std::uint64_t number = next_frame_++;
  connection.travelling[number] = {.arrival = arrival, .frame = frame};
  world_.at(arrival, [this, id, number] { deliver(id, number); });
}

void SimNetwork::set_quality(NodeId from, NodeId to, const LinkQuality& quality) {
  LinkQuality& current = qualities_[{from, to}];
  const bool was_jammed = current.bytes_per_second > 0;
  current = quality;
  if (was_jammed && quality.bytes_per_second == 0) release_queued(from, to, quality.delay);
}

void SimNetwork::reset_qualities() {
  const auto before = std::exchange(qualities_, {});
  for (const auto& [link, quality] : before) {
    if (quality.bytes_per_second > 0) release_queued(link.first, link.second, Duration(0));
  }
}

// When a bandwidth limit is lifted, everything that has queued up behind it arrives at once.
void SimNetwork::release_queued(NodeId from, NodeId to, Duration delay) {
  link_free_.erase({from, to});
  delay += geography().one_way(from, to);
  for (auto& [id, connection] : connections_) {
    if (std::get<0>(connection.key) != from || connection.to != to) continue;
    const Time arrival = world_.now() + delay + this->delay();
    for (auto& [number, travelling] : connection.travelling) {
      if (travelling.arrival <= arrival) continue;
      travelling.arrival = arrival;
      world_.at(arrival, [this, id = id, number = number] { deliver(id, number); });
    }
    connection.last_arrival = std::min(connection.last_arrival, arrival);
    connection.last_event = std::min(connection.last_event, arrival);
  }
}

void SimNetwork::deliver(env::ConnectionId id, std::uint64_t number) {
  Connection* connection = find(id);
  if (connection == nullptr) return;  // the connection was reset meanwhile
  const auto arrived = connection->travelling.find(number);
  // Another event will deliver it.
  if (arrived == connection->travelling.end() || arrived->second.arrival > world_.now()) return;
  Bytes frame = std::move(arrived->second.frame);
  connection->travelling.erase(arrived);
  connection->queued_bytes -= frame.size();
  const auto [from, peer, lane] = connection->key;
  if (is_cut(from, connection->to)) {
    ++held_[{from, connection->to}];
    return;
  }
  Port* to = receiver(*connection);
  ASSERT(to != nullptr);  // a port that closes also closes its connections
  const NodeId receiver_id = connection->to;
  if (watcher_) watcher_(from, receiver_id, frame);
  world_.trace("frame", (std::uint64_t{from.value()} << 32) | receiver_id.value(), frame);
  to->executor_.post(
      [to, id, lane = lane, frame = std::move(frame)]() mutable { to->events_->receive(id, lane, std::move(frame)); });
}

// Tells each side that knew of the connection.
void SimNetwork::close(env::ConnectionId id, Redial redial) {
  const auto it = connections_.find(id);
  if (it == connections_.end()) return;
  const Connection connection = it->second;
  connections_.erase(it);
  if (Port* to = receiver(connection); to != nullptr && connection.accepted) {
    to->executor_.post([to, id] { to->events_->closed(id); });
  }
  const auto current = current_.find(connection.key);
  if (current == current_.end() || current->second != id) return;  // the sender is dead
  current_.erase(current);
  const auto [from, peer, lane] = connection.key;
  Port* sender = port(from);
  if (connection.up) {
    sender->executor_.post([sender, peer = peer, lane = lane] { sender->events_->link_down(peer, lane); });
  }
  if (redial == Redial::yes) try_again(connection.key, sender->dialled_.at(peer).number);
}

// What a dead process has sent still arrives. Then its connection ends.
void SimNetwork::sender_gone(env::ConnectionId id) {
  const Connection& connection = connections_.at(id);
  current_.erase(connection.key);
  world_.at(connection.last_event, [this, id] { close(id, Redial::no); });
}

void SimNetwork::cut(NodeId from, NodeId to) {
  if (cuts_.insert({from, to}).second) world_.tell(fmt::format("cut: {} to {}", to_string(from), to_string(to)));
}

void SimNetwork::heal() { restore(std::set(cuts_)); }

void SimNetwork::restore(const std::set<std::pair<NodeId, NodeId>>& links) {
  std::set<std::pair<NodeId, NodeId>> cuts;
  for (const auto& link : links) {
    if (cuts_.erase(link) != 0) cuts.insert(link);
  }
  std::vector<env::ConnectionId> affected;
  for (const auto& [id, connection] : connections_) {
    if (cuts.contains({std::get<0>(connection.key), connection.to})) affected.push_back(id);
  }
  for (const auto& [from, to] : cuts) world_.tell(fmt::format("healed: {} to {}", to_string(from), to_string(to)));
  for (const env::ConnectionId id : affected) close(id, Redial::yes);
}

void SimNetwork::node_gone(NodeId node) {
  std::vector<env::ConnectionId> answered;
  std::vector<env::ConnectionId> dialled;
  for (const auto& [id, connection] : connections_) {
    if (connection.to == node) answered.push_back(id);
  }
  for (const auto& [key, id] : current_) {
    if (std::get<0>(key) == node) dialled.push_back(id);
  }
  if (port(node)->has_machine_) {
    for (const env::ConnectionId id : answered) refuse_redial(connections_.at(id));
  }
  ports_.erase(node);
  for (const env::ConnectionId id : dialled) sender_gone(id);
  for (const env::ConnectionId id : answered) close(id, Redial::yes);
}

// The end of the connection travels to the dialling node, and two probes travel there and back
// (transport/redial.h). A cut swallows them, and a process that has restarted accepts them.
void SimNetwork::refuse_redial(const Connection& lost) {
  const NodeId from = std::get<0>(lost.key);
  if (!lost.up || std::get<2>(lost.key) != env::Lane::control) return;
  const auto quality = qualities_.find({lost.to, from});
  const Duration one_way =
      delay() + geography().one_way(lost.to, from) + (quality != qualities_.end() ? quality->second.delay : Duration());
  world_.after(5 * one_way, [this, from, peer = std::get<1>(lost.key), to = lost.to, life = incarnations_.at(from)] {
    if (port(to) == nullptr && !is_cut(from, to) && !is_cut(to, from) && incarnations_.at(from) == life)
      report_refusal(from, peer);
  });
}

void SimNetwork::report_refusal(NodeId from, NodeId peer) {
  Port* sender = port(from);
  if (sender == nullptr || sender->events_ == nullptr || !sender->dialled_.contains(peer)) return;
  sender->executor_.post([sender, peer] { sender->events_->link_refused(peer); });
}

void SimNetwork::feign_death(NodeId node, NodeId observer) {
  for (const env::Lane lane : lanes) {
    for (const Key& key : {Key(node, observer, lane), Key(observer, node, lane)}) {
      if (const auto it = current_.find(key); it != current_.end()) close(it->second, Redial::yes);
    }
  }
  report_refusal(observer, node);
}

std::uint64_t SimNetwork::slowed(NodeId from, NodeId to) const {
  const auto it = slowed_.find({from, to});
  return it == slowed_.end() ? 0 : it->second;
}

std::uint64_t SimNetwork::held(NodeId from, NodeId to) const {
  const auto it = held_.find({from, to});
  return it == held_.end() ? 0 : it->second;
}

}  // namespace rift::chaos::sim
