#include "chaos/lab_host/web.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/eventfd.h>

#include <array>
#include <cerrno>
#include <charconv>

#include <fmt/format.h>

#include "base/steady.h"
#include "base/text.h"
#include "server/http_request.h"

namespace rift::chaos::lab {
namespace {

// Browsers send the cookies of all local servers.
constexpr std::size_t head_bytes_max = 32 * std::size_t{1024};
constexpr std::size_t body_bytes_max = 16 * std::size_t{1024};
constexpr int waiting_connections_max = 64;
// For the head, for the body, and for the client to take more bytes.
constexpr Duration step_time_max = std::chrono::seconds(3);
constexpr int accept_backoff_ms = 100;

// One accepted socket. Every wait ends at a deadline, or when the server stops.
class WebConnection {
 public:
  WebConnection(rpc::Socket socket, const rpc::Socket& stop) : socket_(std::move(socket)), stop_(stop) {}

  // Returns the next bytes. Empty if none came in time, or if the client has closed.
  std::string read(Time deadline) const {
    std::array<char, 4096> buffer{};
    const ssize_t size = wait(POLLIN, deadline) ? ::recv(socket_.get(), buffer.data(), buffer.size(), 0) : 0;
    return {buffer.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0))};
  }

  bool write(std::string_view text) const {
    while (!text.empty()) {
      if (!wait(POLLOUT, steady_now() + step_time_max)) return false;
      const ssize_t size = ::send(socket_.get(), text.data(), text.size(), MSG_NOSIGNAL);
      if (size < 0) return false;
      text.remove_prefix(static_cast<std::size_t>(size));
    }
    return true;
  }

  // Closing a socket with unread bytes resets the connection, and the client could lose the answer.
  void drain() const {
    ::shutdown(socket_.get(), SHUT_WR);
    const Time deadline = steady_now() + step_time_max;
    while (!read(deadline).empty()) continue;
  }

 private:
  bool wait(short event, Time deadline) const {
    std::array<pollfd, 2> entries{{{socket_.get(), event, 0}, {stop_.get(), POLLIN, 0}}};
    while (entries[0].revents == 0 && entries[1].revents == 0) {
      const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - steady_now()).count();
      if (left <= 0) return false;
      ::poll(entries.data(), entries.size(), static_cast<int>(left));
    }
    return entries[0].revents != 0 && (event == POLLOUT || entries[1].revents == 0);
  }

  rpc::Socket socket_;
  const rpc::Socket& stop_;
};

// `request.body` has the bytes that arrived with the head.
WebAnswer answer_to(const WebConnection& connection, WebRequest request, const Web::Options& options) {
  if (auto refusal = options.gate(request)) return std::move(*refusal);
  if (request.headers.contains("transfer-encoding"))
    return {.status = 411, .body = "a request with a body needs a Content-Length header\n"};
  const std::string text = request.header("content-length");
  std::size_t length = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), length);
  if (end != text.data() + text.size()) return {.status = 400, .body = "the Content-Length is not a number\n"};
  if (error == std::errc::result_out_of_range || length > body_bytes_max)
    return {.status = 413, .body = fmt::format("the body must not exceed {} bytes\n", body_bytes_max)};
  for (const Time deadline = steady_now() + step_time_max; request.body.size() < length;) {
    const std::string more = connection.read(deadline);
    if (more.empty()) return {.status = 408, .body = "the body did not arrive in time\n"};
    request.body += more;
  }
  request.body.resize(length);
  return options.handler(request);
}

void send_answer(const WebConnection& connection, WebAnswer answer, bool has_body = true) {
  answer.headers.insert({{"Content-Type", answer.type},
                         {"Connection", "close"},
                         {"Cache-Control", "no-store"},
                         {"X-Content-Type-Options", "nosniff"},
                         {"Referrer-Policy", "same-origin"},
                         {"Content-Security-Policy", "default-src 'self'; base-uri 'none'; frame-ancestors 'none'"}});
  if (!answer.more) answer.headers["Content-Length"] = std::to_string(answer.body.size());
  std::string head = fmt::format("HTTP/1.1 {} {}\r\n", answer.status, server::reason_of(answer.status));
  for (const auto& [name, value] : answer.headers) head += fmt::format("{}: {}\r\n", name, value);
  if (!connection.write(head + "\r\n" + (has_body ? answer.body : ""))) return;
  if (!has_body || !answer.more) return connection.drain();
  for (auto text = answer.more(); text && connection.write(*text);) text = answer.more();
}

// A connection that sends no whole head gets no answer: browsers open some in advance.
void serve_connection(const WebConnection& connection, const Web::Options& options) {
  std::string received;
  std::size_t end = std::string::npos;
  for (const Time deadline = steady_now() + step_time_max; end == std::string::npos;) {
    const std::string more = connection.read(deadline);
    if (more.empty()) return;
    received += more;
    end = received.find("\r\n\r\n");
    if (std::min(end, received.size()) > head_bytes_max)
      return send_answer(
          connection, {.status = 431, .body = fmt::format("the headers must not exceed {} bytes\n", head_bytes_max)});
  }
  auto request = parse_head(std::string_view(received).substr(0, end + 2));
  if (!request) return send_answer(connection, {.status = 400, .body = "this is not an HTTP/1.1 request\n"});
  request->body = received.substr(end + 4);
  const bool has_body = request->method != "HEAD";
  send_answer(connection, answer_to(connection, std::move(*request), options), has_body);
}

}  // namespace

std::optional<WebRequest> parse_head(std::string_view head) {
  const auto take_line = [&head] {
    const std::string_view line = head.substr(0, head.find("\r\n"));
    head.remove_prefix(line.size() + 2);
    return line;
  };
  const auto first = server::parse_request_line(take_line());
  if (!first) return std::nullopt;
  WebRequest request{
      .method = std::string(first->method), .path = std::string(first->path), .query = std::string(first->query)};
  while (!head.empty()) {
    const std::string_view line = take_line();
    const std::size_t colon = line.find(':');
    if (colon == std::string_view::npos) return std::nullopt;
    std::string_view value = line.substr(colon + 1, line.find_last_not_of(" \t") - colon);
    value.remove_prefix(std::min(value.find_first_not_of(" \t"), value.size()));
    request.headers[ascii_lower(line.substr(0, colon))] = value;
  }
  return request;
}

std::string WebRequest::header(const std::string& name) const {
  const auto found = headers.find(name);
  return found != headers.end() ? found->second : "";
}

Result<std::unique_ptr<Web>> Web::create(Options wanted) {
  std::unique_ptr<Web> web(new Web(std::move(wanted)));
  web->stop_ = rpc::Socket(::eventfd(0, EFD_CLOEXEC));
  web->listener_ = rpc::Socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const int listener = web->listener_.get();
  const int on = 1;
  ::setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  ::setsockopt(listener, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);  // accepted sockets inherit it
  sockaddr_in address{AF_INET, htons(web->options_.port), {htonl(INADDR_LOOPBACK)}, {}};
  socklen_t size = sizeof address;
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  if (web->stop_.get() < 0 || ::bind(listener, generic, size) != 0 ||
      ::listen(listener, waiting_connections_max) != 0 || ::getsockname(listener, generic, &size) != 0)
    return fail(Code::io, fmt::format("cannot listen on 127.0.0.1:{}; choose another --port", web->options_.port));
  web->options_.port = ntohs(address.sin_port);
  for (std::size_t i = 0; i < web_threads; ++i) web->threads_.emplace_back(&Web::accept_until_stopped, web.get());
  return web;
}

Web::~Web() {
  ::eventfd_write(stop_.get(), 1);
  for (std::thread& thread : threads_) thread.join();
}

void Web::accept_until_stopped() const {
  std::array<pollfd, 2> entries{{{stop_.get(), POLLIN, 0}, {listener_.get(), POLLIN, 0}}};
  while (::poll(entries.data(), entries.size(), -1) < 0 || entries[0].revents == 0) {
    rpc::Socket socket(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
    if (socket.get() >= 0) {
      serve_connection(WebConnection(std::move(socket), stop_), options_);
    } else if (errno != EAGAIN) {  // probably no descriptor is free; retrying at once would spin
      ::poll(entries.data(), 1, accept_backoff_ms);
    }
  }
}

}  // namespace rift::chaos::lab
