#include "transport/transport.h"

#include <pthread.h>

#include <map>

#include "rpc/node_tls.h"
#include "transport/delivery.h"
#include "transport/lane_queue.h"
#include "transport/link.h"
#include "transport/listener.h"

namespace rift::transport {

class Transport::Impl {
 public:
  Impl(const Options& options, std::shared_ptr<Delivery> delivery, std::unique_ptr<Listener> listener)
      : log_(options.log),
        tls_(options.tls ? rpc::channel_credentials(options.tls->paths()) : nullptr),
        certificates_(options.tls),
        delivery_(std::move(delivery)),
        listener_(std::move(listener)),
        loop_(listener_->loop()) {
    post([] { pthread_setname_np(pthread_self(), "rift-peers"); });
    loop_.start();
  }
  ~Impl() { stop(); }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  void start(env::NetworkEvents& events) {
    delivery_->start(events);
    post([this] { listener_->start(); });
  }

  void set_hello(Bytes hello) {
    post([this, hello = std::move(hello)] { hello_ = hello; });
  }

  void dial(NodeId peer, const std::string& address) {
    if (address.empty()) return forget(peer);
    const Lock lock(mutex_);
    Peer& entry = peers_[peer];
    if (entry.address == address) return;
    close_lanes(entry);
    entry.address = address;
    for (std::size_t i = 0; i < env::lane_count; ++i) {
      const auto lane = static_cast<env::Lane>(i);
      auto queue = std::make_shared<LaneQueue>(peer, lane);
      entry.lanes[i] = Lane{.link = ++last_link_, .queue = queue};
      post([this, id = last_link_, peer, lane, address, queue] { open_link(id, peer, lane, address, queue); });
    }
  }

  void forget(NodeId peer) {
    const Lock lock(mutex_);
    const auto found = peers_.find(peer);
    if (found == peers_.end()) return;
    close_lanes(found->second);
    peers_.erase(found);
  }

  bool send(NodeId peer, env::Lane lane, Bytes frame) {
    const Lock lock(mutex_);
    const auto found = peers_.find(peer);
    if (found == peers_.end()) return false;
    const Lane& to = found->second.lanes[static_cast<std::size_t>(lane)];
    switch (to.queue->push(std::move(frame))) {
      case LaneQueue::Pushed::refused:
        return false;
      case LaneQueue::Pushed::queued:
        return true;
      case LaneQueue::Pushed::wake:
        break;
    }
    post([this, id = to.link] {
      if (const auto link = links_.find(id); link != links_.end()) link->second->pump();
    });
    return true;
  }

  void close(env::ConnectionId connection) {
    post([this, connection] { listener_->close(connection); });
  }

  void stop() {
    {
      const Lock lock(mutex_);
      if (stopped_) return;
      stopped_ = true;
    }
    delivery_->stop();
    post([this] { begin_stop(); });
    // Before the wait: only this ends the connection that waits for the next peer.
    listener_->shut_down();
    {
      const Lock lock(mutex_);
      while (!idle_) idle_changed_.wait(mutex_);
    }
    loop_.stop();
  }

  std::uint16_t port() const { return listener_->port(); }

  Stats stats() const {
    Stats out;
    {
      const Lock lock(mutex_);
      for (const auto& [peer, entry] : peers_) {
        for (const Lane& lane : entry.lanes) out.links.push_back(lane.queue->stats());
      }
    }
    for (std::size_t i = 0; i < env::lane_count; ++i) {
      const ReceiveCounters& counters = listener_->counters()[i];
      out.received[i] = ReceiveStats{.connections = counters.connections,
                                     .frames = counters.frames,
                                     .bytes = counters.bytes,
                                     .malformed = counters.malformed,
                                     .turned_away = counters.turned_away};
    }
    return out;
  }

 private:
  struct Lane {
    std::uint64_t link = 0;  // key in links_
    std::shared_ptr<LaneQueue> queue;
  };
  struct Peer {
    std::string address;
    std::array<Lane, env::lane_count> lanes;
  };

  void post(Task task) { loop_.mailbox()->post(std::move(task)); }

  void close_lanes(const Peer& peer) {
    for (const Lane& lane : peer.lanes) {
      if (!lane.queue) continue;
      post([this, id = lane.link] {
        if (const auto link = links_.find(id); link != links_.end()) link->second->close();
      });
    }
  }

  // The functions from here on run on the polling thread.
  void open_link(std::uint64_t id, NodeId peer, env::Lane lane, const std::string& address,
                 std::shared_ptr<LaneQueue> queue) {
    if (stopping_) return;
    links_[id] = Link::open(Link::Options{.peer = peer,
                                          .lane = lane,
                                          .address = address,
                                          .tls = tls_,
                                          .certificates = certificates_,
                                          .queue = std::move(queue),
                                          .delivery = delivery_,
                                          .loop = loop_,
                                          .log = log_,
                                          .hello = [this] { return hello_; },
                                          .on_silent = [this, peer] { for_each_link(peer, &Link::reconnect); },
                                          .on_up = [this, peer] { for_each_link(peer, &Link::hurry); },
                                          .on_closed =
                                              [this, id] {
                                                links_.erase(id);
                                                check_idle();
                                              }});
  }

  void for_each_link(NodeId peer, void (Link::*command)()) {
    std::vector<std::uint64_t> lanes;
    {
      const Lock lock(mutex_);
      if (const auto found = peers_.find(peer); found != peers_.end()) {
        for (const Lane& lane : found->second.lanes) lanes.push_back(lane.link);
      }
    }
    for (const std::uint64_t id : lanes) {
      if (const auto link = links_.find(id); link != links_.end()) (*link->second.*command)();
    }
  }

  void begin_stop() {
    stopping_ = true;
    for (auto& [id, link] : links_) link->close();
    listener_->stop([this] {
      listener_idle_ = true;
      check_idle();
    });
  }

  void check_idle() {
    if (!stopping_ || !listener_idle_ || !links_.empty()) return;
    const Lock lock(mutex_);
    idle_ = true;
    idle_changed_.notify_all();
  }

  Log& log_;
  const std::shared_ptr<grpc::ChannelCredentials> tls_;  // null: plain text
  const std::shared_ptr<rpc::NodeTls> certificates_;
  std::shared_ptr<Delivery> delivery_;
  std::unique_ptr<Listener> listener_;
  rpc::Loop& loop_;

  // Guards the peers for send() and stats(), and the end of the polling thread.
  mutable Mutex mutex_;
  CondVar idle_changed_;
  std::map<NodeId, Peer> peers_ GUARDED_BY(mutex_);
  std::uint64_t last_link_ GUARDED_BY(mutex_) = 0;
  bool stopped_ GUARDED_BY(mutex_) = false;
  bool idle_ GUARDED_BY(mutex_) = false;

  // Used by the polling thread only.
  Bytes hello_;
  std::map<std::uint64_t, std::unique_ptr<Link>> links_;
  bool stopping_ = false;
  bool listener_idle_ = false;
};

Transport::Transport(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Transport::~Transport() = default;

Result<std::unique_ptr<Transport>> Transport::create(const Options& options) {
  auto delivery = std::make_shared<Delivery>(options.executor);
  auto listener = TRY(Listener::create(options, delivery));
  LOG_INFO(options.log, "transport.listen", "listening for peers on {}, port {}", options.listen, listener->port());
  return std::unique_ptr<Transport>(
      new Transport(std::make_unique<Impl>(options, std::move(delivery), std::move(listener))));
}

void Transport::start(env::NetworkEvents& events) { impl_->start(events); }
void Transport::set_hello(Bytes hello) { impl_->set_hello(std::move(hello)); }
void Transport::dial(NodeId peer, const std::string& address) { impl_->dial(peer, address); }
void Transport::forget(NodeId peer) { impl_->forget(peer); }
bool Transport::send(NodeId peer, env::Lane lane, Bytes frame) { return impl_->send(peer, lane, std::move(frame)); }
void Transport::close(env::ConnectionId connection) { impl_->close(connection); }
void Transport::stop() { impl_->stop(); }
std::uint16_t Transport::port() const { return impl_->port(); }
Stats Transport::stats() const { return impl_->stats(); }

}  // namespace rift::transport
