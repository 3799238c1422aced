#include "server/port_watch.h"

#include <poll.h>
#include <sys/eventfd.h>

#include <array>
#include <cerrno>
#include <cstring>

#include <fmt/format.h>

#include "base/address.h"
#include "base/assert.h"

namespace rift::server {
namespace {

int to_ms(Duration duration) {
  return static_cast<int>(std::chrono::duration_cast<std::chrono::milliseconds>(duration).count());
}

Result<std::vector<rpc::Endpoint>> endpoints_of(const std::string& listened) {
  Address address = TRY(parse_address(listened));
  if (is_wildcard(address.host)) address.host = "127.0.0.1";
  std::vector<rpc::Endpoint> endpoints = TRY(rpc::resolve(address));
  // A name may include addresses of other machines.
  std::erase_if(endpoints, [](const rpc::Endpoint& endpoint) { return !rpc::is_own(endpoint); });
  return endpoints;
}

}  // namespace

NodeStatus with_ports(NodeStatus status, const PortReport& report) {
  status.counters.set(NodeCounter::connections_refused, report.refused);
  if (!status.ready || report.trouble.empty()) return status;
  status.ready = false;
  status.not_ready_because = report.trouble;
  return status;
}

NodeCounters counters_of(const access::Refusals& refusals) {
  return {{NodeCounter::refused_denied, refusals.denied},
          {NodeCounter::refused_client_rate, refusals.client_rate},
          {NodeCounter::refused_client_connections, refusals.client_connections},
          {NodeCounter::refused_bytes_in_flight, refusals.bytes_in_flight},
          {NodeCounter::refused_batch_size, refusals.batch_size},
          {NodeCounter::refused_streams, refusals.streams},
          {NodeCounter::refused_slow_reader, refusals.slow_reader}};
}

PortWatch::PortWatch(Options options) : options_(std::move(options)), stop_(::eventfd(0, EFD_CLOEXEC)) {
  ASSERT(stop_.get() >= 0);  // without it, the thread could not be stopped
  // Resolve names only once: an unreachable DNS server says nothing about the port.
  for (const Port& port : options_.ports) {
    auto endpoints = endpoints_of(port.address);
    if (!endpoints) continue;
    ports_.push_back({.name = port.setting + " " + port.address,
                      .endpoints = std::move(*endpoints),
                      .all_threads_answer = port.all_threads_answer});
  }
  thread_ = std::thread([this] { run(); });
}

PortWatch::~PortWatch() {
  ::eventfd_write(stop_.get(), 1);
  thread_.join();
}

void PortWatch::run() {
  PortReport last;
  while (sleep_for(options_.period)) {
    if (options_.before_each) options_.before_each();
    PortReport now{.trouble = dial_all(), .refused = options_.refused()};
    if (now == last || !sleep_for(Duration::zero())) continue;
    if (now.trouble != last.trouble && !now.trouble.empty())
      LOG_WARN(options_.log, "server.port_silent", "{}", now.trouble);
    if (now.trouble.empty() && !last.trouble.empty())
      LOG_INFO(options_.log, "server.ports_answer", "all ports of this node are responding again");
    options_.on_change(now);
    last = std::move(now);
  }
}

bool PortWatch::sleep_for(Duration duration) const {
  pollfd stop{.fd = stop_.get(), .events = POLLIN, .revents = 0};
  return ::poll(&stop, 1, to_ms(duration)) <= 0;
}

std::string PortWatch::dial_all() {
  for (Dialled& port : ports_) {
    // Try twice. One missed answer may only mean that this process was paused while it waited.
    std::string trouble = dial(port);
    if (!trouble.empty()) trouble = dial(port);
    if (trouble.empty()) continue;
    trouble.insert(0, port.name + " is not responding: ");
    if (port.was_reached) return trouble;
    if (!std::exchange(port.is_logged, true))
      LOG_WARN(options_.log, "server.port_not_watched",
               "{}; the node still reports ready, because the port may be reachable from other machines", trouble);
  }
  return "";
}

std::string PortWatch::dial(Dialled& port) const {
  Attempt last;
  for (const rpc::Endpoint& endpoint : port.endpoints) {
    last = dial(endpoint);
    port.was_reached = port.was_reached || last.is_reached;
    if (last.trouble.empty()) break;
  }
  if (!last.trouble.empty() || !port.all_threads_answer || port.all_threads_answer(options_.patience))
    return last.trouble;
  return fmt::format("one of its threads has been stalled for {} s", to_seconds(options_.patience));
}

// Waits for the first byte: a gRPC server speaks first. With TLS it does not, so we end our half of
// the connection and wait for the end of the other. If there is no room, rpc::Acceptor resets it.
PortWatch::Attempt PortWatch::dial(const rpc::Endpoint& endpoint) const {
  const rpc::Socket socket(::socket(endpoint.address.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (socket.get() < 0) return {.trouble = std::strerror(errno)};
  if (::connect(socket.get(), endpoint.get(), endpoint.size) != 0 && errno != EINPROGRESS)
    return {.trouble = std::strerror(errno)};
  std::array<pollfd, 2> entries = {pollfd{.fd = socket.get(), .events = POLLIN, .revents = 0},
                                   pollfd{.fd = stop_.get(), .events = POLLIN, .revents = 0}};
  if (options_.has_tls) {
    entries[0].events = POLLOUT;
    ::poll(entries.data(), entries.size(), to_ms(options_.patience));
    if (entries[0].revents == POLLOUT) ::shutdown(socket.get(), SHUT_WR);
    entries[0].events = POLLIN;
  }
  ::poll(entries.data(), entries.size(), to_ms(options_.patience));
  if (entries[1].revents != 0) return {};  // the watch must stop, so run() ignores the result
  if (entries[0].revents == 0) {
    sockaddr_storage peer{};
    socklen_t size = sizeof peer;
    return {.is_reached = ::getpeername(socket.get(), reinterpret_cast<sockaddr*>(&peer), &size) == 0,
            .trouble = fmt::format("timed out after {} s", to_seconds(options_.patience))};
  }
  char greeting = 0;
  const ssize_t received = ::recv(socket.get(), &greeting, 1, 0);
  if (received > 0 || (received == 0 && options_.has_tls)) return {.is_reached = true, .trouble = ""};
  if (received < 0 && errno != ECONNRESET) return {.trouble = std::strerror(errno)};
  return {.is_reached = true,
          .trouble = "it cannot accept more connections; close some, or raise the open file limit (ulimit -n)"};
}

}  // namespace rift::server
