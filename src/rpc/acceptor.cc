#include "rpc/acceptor.h"

#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server_builder.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/eventfd.h>

#include <cerrno>
#include <cstring>

#include "base/steady.h"

namespace rift::rpc {
namespace {

// Attempts to find a port that is free on every address of the name.
constexpr int port_attempts_max = 16;
constexpr int rest_ms = 100;  // after an error that the next connection would meet too

// A client that vanished is dropped after a minute. A client behind a slow link acknowledges
// something in that time.
constexpr int vanished_after_s = 60;
constexpr int probe_idle_s = 30;
constexpr int probe_interval_s = 10;

Failed failed(int reason) { return fail(Code::io, std::strerror(reason)); }

bool set(const Socket& socket, int level, int option, int value) {
  return ::setsockopt(socket.get(), level, option, &value, sizeof value) == 0;
}

struct Listening {
  Socket socket;
  int reason = 0;  // the errno if there is no socket
};

// Accepted connections inherit the socket options.
Listening listen_on(const Endpoint& endpoint) {
  const int family = endpoint.address.ss_family;
  Socket socket(::socket(family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const bool good = socket.get() >= 0 && set(socket, SOL_SOCKET, SO_REUSEADDR, 1) &&
                    (family != AF_INET6 || set(socket, IPPROTO_IPV6, IPV6_V6ONLY, 0)) &&
                    set(socket, IPPROTO_TCP, TCP_NODELAY, 1) && set(socket, SOL_SOCKET, SO_KEEPALIVE, 1) &&
                    set(socket, IPPROTO_TCP, TCP_KEEPIDLE, probe_idle_s) &&
                    set(socket, IPPROTO_TCP, TCP_KEEPINTVL, probe_interval_s) &&
                    set(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, vanished_after_s * 1000) &&
                    ::bind(socket.get(), endpoint.get(), endpoint.size) == 0 && ::listen(socket.get(), SOMAXCONN) == 0;
  if (!good) return {.socket = Socket(), .reason = errno};
  return {.socket = std::move(socket)};
}

std::uint16_t port_of(const Socket& socket) {
  sockaddr_in6 bound{};  // both address families keep the port at the same offset
  socklen_t size = sizeof bound;
  ::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&bound), &size);
  return ntohs(bound.sin6_port);
}

}  // namespace

Result<std::unique_ptr<Acceptor>> Acceptor::create(const Options& options) {
  const Address address = TRY(parse_address(options.address));
  std::unique_ptr<Acceptor> acceptor(new Acceptor(options));
  acceptor->stop_ = Socket(::eventfd(0, EFD_CLOEXEC));
  if (acceptor->stop_.get() < 0) return failed(errno);
  if (!is_wildcard(address.host)) {
    TRY(acceptor->listen(address));
    return acceptor;
  }
  // As in gRPC, either wildcard means all addresses of both families. Without IPv6, the system has
  // only one family. If another program uses the port in one family, listening fails for both.
  const bool has_v6 = is_own(TRY(resolve({.host = "::", .port = 0})).front());
  TRY(acceptor->listen({.host = has_v6 ? "::" : "0.0.0.0", .port = address.port}));
  return acceptor;
}

// Listens on every address of the name that this machine has, with the same port on each.
Result<void> Acceptor::listen(const Address& address) {
  std::vector<Endpoint> endpoints = TRY(resolve(address));
  int reason = 0;
  for (int attempt = 0; attempt < (address.port == 0 ? port_attempts_max : 1); ++attempt) {
    listeners_.clear();
    port_ = address.port;
    for (Endpoint& endpoint : endpoints) {
      endpoint.set_port(port_);
      Listening made = listen_on(endpoint);
      if (made.reason != 0) reason = made.reason;
      if (made.reason == EADDRINUSE) {
        listeners_.clear();
        break;
      }
      if (made.reason != 0) continue;
      port_ = port_of(made.socket);
      listeners_.push_back(std::move(made.socket));
    }
    if (!listeners_.empty()) return {};
  }
  return failed(reason);
}

Acceptor::~Acceptor() { stop(); }

void Acceptor::start(Take take) {
  take_ = std::move(take);
  thread_ = std::thread([this] { run(); });
}

void Acceptor::stop() {
  ::eventfd_write(stop_.get(), 1);
  if (thread_.joinable()) thread_.join();
  held_.clear();
  listeners_.clear();
}

void Acceptor::run() {
  std::vector<pollfd> entries = {{.fd = stop_.get(), .events = POLLIN, .revents = 0}};
  for (const Socket& listener : listeners_) entries.push_back({.fd = listener.get(), .events = POLLIN, .revents = 0});
  while (true) {
    ::poll(entries.data(), entries.size(), pass_on_held());
    if (entries.front().revents != 0) return;
    for (const pollfd& entry : entries) {
      if (entry.revents != 0) accept(entry.fd);
    }
  }
}

int Acceptor::pass_on_held() {
  while (!held_.empty()) {
    const Duration wait = held_.begin()->first - steady_now();
    if (wait > Duration::zero()) return static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(wait).count());
    take_(held_.extract(held_.begin()).mapped().release());
  }
  return -1;
}

void Acceptor::accept(int listener) {
  Socket connection(::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
  if (connection.get() < 0) {
    const bool concerns_only_this_one = errno == EAGAIN || errno == ECONNABORTED || errno == EINTR;
    pollfd stop{.fd = stop_.get(), .events = POLLIN, .revents = 0};
    // No descriptor is free, or the listener is broken. Wait, because poll() would return at once
    // again.
    if (!concerns_only_this_one) ::poll(&stop, 1, rest_ms);
    return;
  }
  // The kernel assigns the lowest free descriptor, so its number tells how many are open.
  const bool has_descriptors = connection.get() < descriptors_end_;
  const Time now = steady_now();
  if (has_descriptors && limit_.admit(connection.get(), now)) {
    if (const auto begin = has_tls_ ? pace_.book(peer_host(connection.get()), now) : now) {
      held_.emplace(*begin, std::move(connection));
      return;
    }
  }
  ++(has_descriptors ? refused_by_address_ : refused_);
  const linger reset{.l_onoff = 1, .l_linger = 0};
  ::setsockopt(connection.get(), SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
}

Acceptor::Take connections_for(grpc::ServerBuilder& builder, const NodeTls* tls, ClientCertificate wanted) {
  const std::shared_ptr<grpc::experimental::ExternalConnectionAcceptor> server =
      builder.experimental().AddExternalConnectionAcceptor(
          grpc::ServerBuilder::experimental_type::ExternalConnectionType::FROM_FD,
          tls != nullptr ? server_credentials(tls->paths(), wanted) : grpc::InsecureServerCredentials());
  return [server](int descriptor) {
    grpc::experimental::ExternalConnectionAcceptor::NewConnectionParameters connection;
    connection.fd = descriptor;
    connection.listener_fd = descriptor;  // gRPC 1.83 refuses -1, though it accepts nothing here
    server->HandleNewConnection(&connection);
  };
}

}  // namespace rift::rpc
