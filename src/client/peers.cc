#include "client/peers.h"

#include <grpcpp/channel.h>

#include "client/channel.h"

namespace rift::client {
namespace {

// Silence::look() counts its calls, and takes this as the time between them.
constexpr Duration check_interval = std::chrono::milliseconds(100);
// A delay of the polling thread up to this is harmless: pings are still answered in time.
constexpr Duration delay_max = 5 * check_interval;
constexpr Duration excuse = std::chrono::milliseconds(1500);  // enough to connect again

}  // namespace

Peers::Peers(Loop& loop, const Dialer& dialer, Duration patience, Listener listener)
    : loop_(loop), dialer_(dialer), patience_(patience), listener_(std::move(listener)) {}

std::shared_ptr<grpc::Channel> Peers::dial(const std::string& address, Traffic traffic) const {
  auto channel = dialer_.channel(address, traffic);
  channel->GetState(true);
  return channel;
}

void Peers::send(const std::string& address, caller::Send one, Time now) {
  is_check_due_ = true;
  Peer& to = peer(address);
  to.node = one.node;
  to.stream->expect(cluster_);
  to.stream->send(std::move(one), now);
  to_flush_.insert(to.stream.get());
}

void Peers::cancel(const std::string& address, RequestId id) {
  const auto to = peers_.find(address);
  if (to == peers_.end()) return;
  to->second.stream->cancel(id);
  to_flush_.insert(to->second.stream.get());
}

void Peers::set_cluster(const ClusterId& cluster) {
  const bool is_another = !cluster_.is_zero() && cluster_ != cluster;
  cluster_ = cluster;
  if (!is_another) return;
  for (auto& [address, peer] : peers_) peer.stream->renew(dial(address, Traffic::any));
}

void Peers::flush() {
  for (Stream* stream : std::exchange(to_flush_, {})) stream->flush();
}

void Peers::expire(Time now) {
  for (auto& [address, peer] : peers_) peer.stream->expire(now);
}

std::optional<Time> Peers::next_check() const {
  if (!is_check_due_) return std::nullopt;
  return checked_at_ + check_interval;
}

void Peers::check_nodes(Time now) {
  if (now - checked_at_ < check_interval) return;
  // If a callback blocked this thread for long, answers to gRPC's pings were read too late. The
  // nodes are not to blame.
  if (is_check_due_ && now - checked_at_ > delay_max) excused_until_ = now + excuse;
  checked_at_ = now;
  is_check_due_ = false;
  for (auto& [address, peer] : peers_) {
    peer.stream->expire(now);
    const bool is_current = listener_.address_of(peer.node) == address;  // the node may have moved
    const bool is_connected = peer.channel->GetState(is_current) == GRPC_CHANNEL_READY;
    const bool is_excused = !is_connected && now < excused_until_;
    const Verdict verdict = is_excused ? Verdict::well : peer.stream->judge(is_connected, now);
    // A lost connection is a sign of silence only if it was seen to be ready before. So keep
    // looking while it connects.
    const bool is_connecting = is_current && !is_connected && verdict == Verdict::well && peer.stream->is_open();
    is_check_due_ = is_check_due_ || peer.stream->is_awaited() || is_connecting;
    if (verdict == Verdict::well) continue;
    if (verdict == Verdict::gone && peer.stream->is_open()) peer.stream->renew(dial(address, Traffic::any));
    if (is_current) listener_.on_silent(peer.node);
  }
}

void Peers::close() {
  for (auto& [address, peer] : peers_) peer.stream->close();
}

Peers::Peer& Peers::peer(const std::string& address) {
  const auto it = peers_.find(address);
  if (it != peers_.end()) return it->second;
  Peer made;
  made.channel = dial(address, Traffic::small);
  made.stream =
      std::make_unique<Stream>(loop_, dialer_, address, dial(address, Traffic::any), patience_, listener_.stream);
  return peers_.emplace(address, std::move(made)).first->second;
}

}  // namespace rift::client
