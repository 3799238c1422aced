// The proxy of one directed link between nodes: it accepts the connections that one node dials to
// the other, and applies the shape of the link to them. Lives on the proxies' thread (link_net.h).
// Its lines and `random` must outlive it. After close(), keep it until that thread has ended:
// handlers that are still pending use it.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>

#include "base/rng.h"
#include "chaos/live/line.h"
#include "chaos/live/link_net.h"
#include "chaos/live/tcp_fwd.h"

namespace rift::chaos::live {

class Connection;

class Link {
 public:
  struct Lines {
    Line& forward;
    Line& back;
  };
  static std::unique_ptr<Link> make(asio::io_context& io, TcpAcceptor acceptor, TcpEndpoint target, Lines lines,
                                    Rng& random);
  virtual ~Link() = default;

  // Passes each new connection to `route`, or else to admit().
  virtual void accept(std::function<void(TcpSocket&)> route) = 0;
  virtual void admit(TcpSocket socket) = 0;
  virtual void set_shape(const LinkShape& shape) = 0;
  virtual std::size_t reset() = 0;  // resets all connections and returns how many there were
  virtual void forget(const std::shared_ptr<Connection>& connection) = 0;
  virtual void hold(const std::shared_ptr<Connection>& connection) = 0;  // never answers it
  virtual const LinkShape& shape() const = 0;
  virtual const Lines& lines() const = 0;
  virtual Rng& random() = 0;
  virtual LinkCounters& counters() = 0;
  virtual LinkCounters snapshot() const = 0;
  virtual Clock::time_point carried_by(const Line& line) const = 0;
  virtual void close() = 0;
};

}  // namespace rift::chaos::live
