#include "chaos/live/link.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include <asio.hpp>

#include "chaos/live/connection.h"

namespace rift::chaos::live {
namespace {

using asio::ip::tcp;

constexpr std::size_t connections_per_link_max = 512;  // above this, new connections are reset
constexpr auto accept_retry = std::chrono::milliseconds(100);
constexpr auto held_check_period = std::chrono::milliseconds(100);

class TcpLink final : public Link {
 public:
  TcpLink(asio::io_context& io, tcp::acceptor acceptor, tcp::endpoint target, Lines lines, Rng& random)
      : io_(io),
        acceptor_(std::move(acceptor)),
        target_(std::move(target)),
        timer_(io),
        retry_(io),
        lines_(lines),
        random_(random) {
    for (Line* line : {&lines.forward, &lines.back}) line->links.push_back(this);
  }

  void accept(std::function<void(tcp::socket&)> route) override {
    route_ = std::move(route);
    accept_next();
  }
  void admit(tcp::socket socket) override;
  void set_shape(const LinkShape& shape) override;
  std::size_t reset() override;
  void forget(const std::shared_ptr<Connection>& connection) override { connections_.erase(connection); }
  void hold(const std::shared_ptr<Connection>& connection) override;
  const LinkShape& shape() const override { return shape_; }
  const Lines& lines() const override { return lines_; }
  Rng& random() override { return random_; }
  LinkCounters& counters() override { return counters_; }
  LinkCounters snapshot() const override;
  Clock::time_point carried_by(const Line& line) const override;
  void close() override;

 private:
  void accept_next();
  void watch_held();
  void drop(const std::shared_ptr<Connection>& connection);

  asio::io_context& io_;
  tcp::acceptor acceptor_;
  std::function<void(tcp::socket&)> route_;
  tcp::endpoint target_;
  asio::steady_timer timer_;  // for watch_held()
  asio::steady_timer retry_;  // for accept_next()
  bool watching_ = false;
  LinkShape shape_;
  const Lines lines_;
  Rng& random_;
  LinkCounters counters_;
  std::set<std::shared_ptr<Connection>> connections_;
};

void TcpLink::accept_next() {
  acceptor_.async_accept([this](asio::error_code error, tcp::socket socket) {
    if (!acceptor_.is_open()) return;
    if (!error) {
      route_ ? route_(socket) : admit(std::move(socket));
      accept_next();
      return;
    }
    // There may be no descriptors left. Without a pause this would spin.
    retry_.expires_after(accept_retry);
    retry_.async_wait([this](asio::error_code stopped) {
      if (!stopped && acceptor_.is_open()) accept_next();
    });
  });
}

void TcpLink::admit(tcp::socket socket) {
  ++counters_.accepted;
  if (connections_.size() >= connections_per_link_max) {
    ++counters_.connections_refused;
    close_with_reset(socket);
    return;
  }
  auto connection = Connection::make(io_, *this, std::move(socket));
  connections_.insert(connection);
  if (shape_.cut_forward || shape_.cut_back) return hold(connection);
  connection->open(target_);
}

void TcpLink::hold(const std::shared_ptr<Connection>& connection) {
  ++counters_.connections_held;
  connection->hold();
  watch_held();
}

void TcpLink::drop(const std::shared_ptr<Connection>& connection) {
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): erase() may destroy the argument
  const auto keep = connection;
  counters_.bytes_held += keep->bytes_held();
  keep->reset();
  connections_.erase(keep);
}

// Dialling sides give up on connections that nobody answers. This closes the sockets that they
// leave behind.
void TcpLink::watch_held() {
  if (watching_) return;
  watching_ = true;
  timer_.expires_after(held_check_period);
  timer_.async_wait([this](asio::error_code error) {
    watching_ = false;
    if (error) return;
    bool any = false;
    for (const auto& connection : std::set(connections_)) {
      if (!connection->is_held()) continue;
      if (connection->peer_is_gone()) {
        drop(connection);
      } else {
        any = true;
      }
    }
    if (any) watch_held();
  });
}

void TcpLink::set_shape(const LinkShape& shape) {
  const bool ends_a_cut = (shape_.cut_forward && !shape.cut_forward) || (shape_.cut_back && !shape.cut_back);
  if (ends_a_cut) reset();  // before the shape changes, because it counts what the cut has held
  const LinkShape before = std::exchange(shape_, shape);
  lines_.forward.set_rate(shape.rate_forward);
  lines_.back.set_rate(shape.rate_back);
  for (const auto& connection : std::set(connections_)) connection->adapt(before);
}

std::size_t TcpLink::reset() {
  const auto connections = std::exchange(connections_, {});
  for (const auto& connection : connections) {
    counters_.bytes_held += connection->bytes_held();
    ++counters_.connections_reset;
    connection->reset();
  }
  for (Line* line : {&lines_.forward, &lines_.back}) line->leave_out_dropped();
  return connections.size();
}

LinkCounters TcpLink::snapshot() const {
  LinkCounters result = counters_;
  result.open = connections_.size();
  for (const auto& connection : connections_) result.bytes_held += connection->bytes_held();
  return result;
}

Clock::time_point TcpLink::carried_by(const Line& line) const {
  Clock::time_point latest;
  for (const auto& connection : connections_) latest = std::max(latest, connection->carried_by(line));
  return latest;
}

void TcpLink::close() {
  asio::error_code ignored;
  acceptor_.close(ignored);
  timer_.cancel();
  retry_.cancel();
  for (const auto& connection : std::exchange(connections_, {})) connection->reset();
}

}  // namespace

std::unique_ptr<Link> Link::make(asio::io_context& io, tcp::acceptor acceptor, tcp::endpoint target, Lines lines,
                                 Rng& random) {
  return std::make_unique<TcpLink>(io, std::move(acceptor), std::move(target), lines, random);
}

}  // namespace rift::chaos::live
