#include "chaos/live/connection.h"

#include <poll.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include <asio.hpp>

#include "chaos/live/link.h"
#include "chaos/live/transit.h"

namespace rift::chaos::live {
namespace {

using asio::ip::tcp;

constexpr std::size_t read_bytes = std::size_t{64} * 1024;
constexpr std::size_t read_bytes_min = 1024;   // on a slow line
constexpr std::size_t reads_per_second = 100;  // so one read takes about 10 ms of a slow line
// Above this, the source is not read, so that TCP slows the sender down.
constexpr std::size_t delayed_bytes_max = std::size_t{64} * 1024 * 1024;

// One direction of a connection: reads bytes, waits for the delay, writes them. While a cut blocks
// it, it keeps what it has and reads nothing more.
struct Direction {
  Direction(asio::io_context& io, tcp::socket& source, tcp::socket& target)
      : from(source), to(target), timer(io), next_read(io) {}
  tcp::socket& from;
  tcp::socket& to;
  asio::steady_timer timer;  // until the first part of `transit` is due
  // Grows to read_bytes as reads fill it. 32 nodes open 3,000 connections at once, and most stay
  // almost idle. At full size, their buffers would take 375 MiB.
  std::vector<char> buffer = std::vector<char>(read_bytes_min);
  Transit transit;
  std::string writing_now;
  // On a fair line, expires when the line has carried what was read, and more may be read.
  asio::steady_timer next_read;
  bool reading_paused = false;
  bool reading = false;
  bool writing = false;
  bool timer_armed = false;
  bool ended = false;  // the source has closed its side
  bool shut = false;   // the target was told so
};

class TcpConnection final : public Connection, public std::enable_shared_from_this<TcpConnection> {
 public:
  TcpConnection(asio::io_context& io, Link& link, tcp::socket near)
      : link_(link),
        near_(std::move(near)),
        far_(io),
        forward_(io, near_, far_),
        back_(io, far_, near_),
        handshake_(io) {}

  void open(const tcp::endpoint& target) override;
  void adapt(const LinkShape& before) override;
  void reset() override;
  void hold() override { held_ = true; }
  bool is_held() const override { return held_; }
  bool peer_is_gone() override;
  std::uint64_t bytes_held() override;
  Clock::time_point carried_by(const Line& line) const override;

 private:
  void dial(const tcp::endpoint& target);
  void resume();
  template <class F>
  void after(Duration time, F then);
  bool blocked(const Direction& way) const;
  LinkQuality quality(const Direction& way) const;
  std::uint64_t rate(const Direction& way) const;
  Clock::time_point carry(const Direction& way, std::size_t bytes);
  void pause_reading(Direction& way, Clock::time_point at);
  void read(Direction& way);
  void enqueue(Direction& way, std::size_t bytes);
  void write(Direction& way);
  void arm(Direction& way, Clock::time_point due);
  void end_if_done(Direction& way);
  void fail();

  Link& link_;
  tcp::socket near_;  // the socket of the dialling side
  tcp::socket far_;
  Direction forward_;
  Direction back_;
  asio::steady_timer handshake_;
  bool held_ = false;  // never answered, because a cut met its handshake
  // The dialling side believes by now that it is connected, and may send.
  bool sends_ = false;
  bool connected_ = false;  // to the dialled side
  bool closed_ = false;
};

std::uint64_t waiting_bytes(tcp::socket& socket) {
  asio::error_code error;
  const std::size_t bytes = socket.is_open() ? socket.available(error) : 0;
  return error ? 0 : bytes;
}

// Calls `then` after a part of the handshake. Cancelling the timer calls it at once, unless the
// connection is closed.
template <class F>
void TcpConnection::after(Duration time, F then) {
  if (time == Duration::zero()) return then();
  handshake_.expires_after(time);
  handshake_.async_wait([self = shared_from_this(), then](asio::error_code) {
    if (!self->closed_) then();
  });
}

// Three messages cross the line before the dialled side has a connection. The dialling side has one
// after two of them, and its first bytes travel with the third.
void TcpConnection::open(const tcp::endpoint& target) {
  after(quality(forward_).delay + quality(back_).delay, [this, target] {
    sends_ = true;
    read(forward_);
    after(quality(forward_).delay, [this, target] { dial(target); });
  });
}

void TcpConnection::dial(const tcp::endpoint& target) {
  if (blocked(forward_)) return link_.hold(shared_from_this());  // a cut began during the handshake
  far_.async_connect(target, [self = shared_from_this()](asio::error_code error) {
    if (self->closed_) return;
    if (error) {
      ++self->link_.counters().connections_refused;
      self->reset();
      self->link_.forget(self);
      return;
    }
    self->connected_ = true;
    asio::error_code ignored;
    self->near_.set_option(tcp::no_delay(true), ignored);
    self->far_.set_option(tcp::no_delay(true), ignored);
    self->resume();
  });
}

// Applies the new shape also to the bytes that are already on the way.
void TcpConnection::adapt(const LinkShape& before) {
  const LinkShape& now = link_.shape();
  forward_.transit.change_rate(before.rate_forward, now.rate_forward);
  back_.transit.change_rate(before.rate_back, now.rate_back);
  for (Direction* way : {&forward_, &back_}) {
    if (quality(*way).loss == 0) way->transit.end_losses();
    way->timer.cancel();  // its handler runs at once, and computes the time again
    way->next_read.cancel();
  }
  if (now.delay_forward + now.delay_back < before.delay_forward + before.delay_back) handshake_.cancel();
  resume();
}

void TcpConnection::resume() {
  if (closed_ || !connected_) return;
  for (Direction* way : {&forward_, &back_}) {
    write(*way);
    read(*way);
  }
}

void TcpConnection::reset() {
  if (closed_) return;
  closed_ = true;
  handshake_.cancel();
  for (Direction* way : {&forward_, &back_}) {
    way->timer.cancel();
    way->next_read.cancel();
  }
  close_with_reset(near_);
  close_with_reset(far_);
}

// A held connection is never read, so poll for its end.
bool TcpConnection::peer_is_gone() {
  pollfd entry{.fd = near_.native_handle(), .events = POLLRDHUP, .revents = 0};
  return ::poll(&entry, 1, 0) > 0 && (entry.revents & (POLLRDHUP | POLLHUP | POLLERR)) != 0;
}

std::uint64_t TcpConnection::bytes_held() {
  std::uint64_t held = 0;
  if (link_.shape().cut_forward) held += waiting_bytes(near_) + forward_.transit.bytes();
  if (link_.shape().cut_back) held += waiting_bytes(far_) + back_.transit.bytes();
  return held;
}

Clock::time_point TcpConnection::carried_by(const Line& line) const {
  return (&line == &link_.lines().forward ? forward_ : back_).transit.carried();
}

bool TcpConnection::blocked(const Direction& way) const {
  return &way == &forward_ ? link_.shape().cut_forward : link_.shape().cut_back;
}

LinkQuality TcpConnection::quality(const Direction& way) const {
  const LinkShape& shape = link_.shape();
  if (&way == &forward_)
    return {.delay = shape.delay_forward,
            .jitter = shape.jitter_forward,
            .loss = shape.loss_forward,
            .baseline = shape.baseline};
  return {.delay = shape.delay_back, .jitter = shape.jitter_back, .loss = shape.loss_back, .baseline = shape.baseline};
}

std::uint64_t TcpConnection::rate(const Direction& way) const {
  return &way == &forward_ ? link_.shape().rate_forward : link_.shape().rate_back;
}

// Returns when the last of these bytes will have left the near end of the line.
Clock::time_point TcpConnection::carry(const Direction& way, std::size_t bytes) {
  const Clock::time_point now = Clock::now();
  if (rate(way) == 0) return now;
  Line& line = &way == &forward_ ? link_.lines().forward : link_.lines().back;
  const double seconds = static_cast<double>(bytes) / static_cast<double>(rate(way));
  line.free_at =
      std::max(now, line.free_at) + std::chrono::duration_cast<Clock::duration>(std::chrono::duration<double>(seconds));
  return line.free_at;
}

// On a fair line, a connection sends what it has read before it reads again, so that it cannot
// block the others.
void TcpConnection::pause_reading(Direction& way, Clock::time_point at) {
  way.reading_paused = true;
  way.next_read.expires_at(at);
  way.next_read.async_wait([self = shared_from_this(), &way](asio::error_code) {
    way.reading_paused = false;
    if (!self->closed_) self->read(way);
  });
}

void TcpConnection::read(Direction& way) {
  if (closed_ || !sends_ || way.reading || way.reading_paused || way.ended || blocked(way)) return;
  if (way.transit.bytes() >= delayed_bytes_max) return;
  const std::size_t share = rate(way) == 0 ? read_bytes : rate(way) / reads_per_second;
  way.reading = true;
  way.from.async_read_some(asio::buffer(way.buffer, std::clamp(share, read_bytes_min, read_bytes)),
                           [self = shared_from_this(), &way](asio::error_code error, std::size_t bytes) {
                             way.reading = false;
                             if (self->closed_) return;
                             if (error == asio::error::eof) {
                               way.ended = true;
                               self->write(way);
                             } else if (error) {
                               self->fail();
                             } else {
                               self->enqueue(way, bytes);
                             }
                           });
}

// A read that was in progress when the cut began may end here. Its bytes are kept and count as
// held.
void TcpConnection::enqueue(Direction& way, std::size_t bytes) {
  const Clock::time_point carried = carry(way, bytes);
  link_.counters().pieces_slowed += way.transit.add({way.buffer.data(), bytes}, carried, quality(way), link_.random());
  if (bytes == way.buffer.size()) way.buffer.resize(std::min(8 * bytes, read_bytes));
  if (link_.shape().is_fair && carried > Clock::now()) pause_reading(way, carried);
  write(way);
  read(way);
}

void TcpConnection::write(Direction& way) {
  if (closed_ || !connected_ || way.writing || blocked(way)) return;
  if (way.transit.is_empty()) {
    end_if_done(way);
    return;
  }
  const Clock::time_point due = way.transit.due(quality(way));
  if (due > Clock::now()) {
    arm(way, due);
    return;
  }
  way.writing_now = way.transit.take();
  way.writing = true;
  asio::async_write(way.to, asio::buffer(way.writing_now),
                    [self = shared_from_this(), &way](asio::error_code error, std::size_t bytes) {
                      way.writing = false;
                      if (self->closed_) return;
                      LinkCounters& counters = self->link_.counters();
                      (&way == &self->forward_ ? counters.bytes_forward : counters.bytes_back) += bytes;
                      if (error) {
                        self->fail();
                        return;
                      }
                      self->write(way);
                      self->read(way);
                    });
}

void TcpConnection::arm(Direction& way, Clock::time_point due) {
  if (way.timer_armed) return;
  way.timer_armed = true;
  way.timer.expires_at(due);
  way.timer.async_wait([self = shared_from_this(), &way](asio::error_code) {
    way.timer_armed = false;
    if (!self->closed_) self->write(way);
  });
}

// When the source has closed its side and everything is delivered, closes that direction towards
// the target. After both directions the connection is over.
void TcpConnection::end_if_done(Direction& way) {
  if (!way.ended || way.shut) return;
  way.shut = true;
  asio::error_code ignored;
  way.to.shutdown(tcp::socket::shutdown_send, ignored);
  if (!forward_.shut || !back_.shut) return;
  closed_ = true;
  near_.close(ignored);
  far_.close(ignored);
  link_.forget(shared_from_this());
}

// One side has failed. During a cut, the other side must not learn of it before the heal.
void TcpConnection::fail() {
  if (link_.shape().cut_forward || link_.shape().cut_back) return;
  reset();
  link_.forget(shared_from_this());
}

}  // namespace

std::shared_ptr<Connection> Connection::make(asio::io_context& io, Link& link, tcp::socket near) {
  return std::make_shared<TcpConnection>(io, link, std::move(near));
}

void close_with_reset(tcp::socket& socket) {
  asio::error_code ignored;
  socket.set_option(asio::socket_base::linger(true, 0), ignored);
  socket.close(ignored);
}

}  // namespace rift::chaos::live
