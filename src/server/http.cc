#include "server/http.h"

#include <algorithm>
#include <array>
#include <map>
#include <thread>

#include <fmt/format.h>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>

#include "access/token.h"
#include "base/address.h"
#include "health/readiness.h"
#include "rpc/connection_limit.h"
#include "rpc/open_files.h"
#include "server/advertise.h"
#include "server/byte_stream.h"
#include "server/http_request.h"
#include "server/metrics.h"

namespace rift::server {
namespace {

using asio::ip::tcp;

constexpr std::size_t request_bytes_max = 8 * 1024;
constexpr std::size_t leftover_bytes_max = 8 * request_bytes_max;
constexpr std::chrono::seconds connection_time_max{5};
constexpr std::chrono::milliseconds accept_backoff{200};

void require_keyspaces(const std::vector<std::string>& names, const topology::Catalog& map, NodeStatus& status) {
  for (const std::string& name : names) {
    const auto served = health::check_serves(status, map, name);
    if (served) continue;
    status.ready = false;
    status.not_ready_because = served.error().detail;
    return;
  }
}

}  // namespace

// Callbacks of Admin refer to a connection by its number, not by a pointer. A status request may
// still be queued in a stopped shard, and must not keep a socket alive after its io_context is
// gone.
class Http::Impl {
 public:
  Impl(tcp::endpoint endpoint, const Options& options, StreamMaker streams)
      : acceptor_(context_, endpoint),
        post_admin_(options.post_admin),
        replies_(options.replies),
        streams_(std::move(streams)),
        gate_(options.gate) {
    accept();
    thread_ = std::thread([this] { context_.run(); });
  }
  ~Impl() {
    context_.stop();
    thread_.join();
  }
  std::uint16_t port() const { return port_; }

 private:
  struct Connection {
    tcp::socket socket;
    ByteStream stream;
    asio::steady_timer timer;
    std::string host{};
    std::string head{};
    std::string out{};          // what is left to send
    AnswerReservation place{};  // of `out`
    std::unique_ptr<ReplyBudget::Reader> reader{};
    bool is_head = false;
    std::vector<std::string> keyspaces{};  // that the node must serve to be ready
    std::size_t leftover_bytes = 0;
  };
  using Number = std::uint64_t;

  void accept() {
    acceptor_.async_accept([this](const std::error_code& error, tcp::socket socket) {
      if (error) return accept_later();
      if (connections_.size() == connections_max_) make_room();
      serve(std::move(socket));
      accept();
    });
  }

  // Ends the oldest connection of the address that has most. It is probably idle, because a request
  // takes milliseconds. So a flood from one machine does not end the health checks of another.
  void make_room() {
    std::map<std::string, std::size_t> counts;
    for (const auto& [number, connection] : connections_) ++counts[connection.host];
    finish(
        std::ranges::max_element(connections_, {}, [&](const auto& open) { return counts[open.second.host]; })->first);
  }

  // Probably no descriptor is free. Retrying at once would spin.
  void accept_later() {
    backoff_.expires_after(accept_backoff);
    backoff_.async_wait([this](const std::error_code& error) {
      if (!error) accept();
    });
  }

  void serve(tcp::socket socket) {
    std::error_code error;
    socket.non_blocking(true, error);
    auto stream = streams_.accept(socket.native_handle());
    if (error || !stream) return;
    const Number number = ++last_number_;
    Connection& connection =
        connections_.emplace(number, Connection{std::move(socket), std::move(*stream), asio::steady_timer(context_)})
            .first->second;
    connection.host = rpc::peer_host(connection.socket.native_handle());
    connection.timer.expires_after(connection_time_max);
    connection.timer.async_wait([this, number](const std::error_code& cancelled) {
      if (!cancelled) finish(number);
    });
    read_head(number, connection);
  }

  // Takes the step when the socket is ready, unless the connection has ended by then.
  void wait(Number number, tcp::socket::wait_type what, void (Impl::*step)(Number, Connection&)) {
    connections_.at(number).socket.async_wait(what, [this, number, step](const std::error_code& error) {
      if (!error && connections_.contains(number)) (this->*step)(number, connections_.at(number));
    });
  }

  void read_head(Number number, Connection& connection) {
    const auto [bytes, state] = connection.stream.read(buffer_);
    std::string& head = connection.head;
    head.append(buffer_.data(), std::min(bytes, request_bytes_max - head.size()));
    if (head.find("\r\n\r\n") != std::string::npos) return respond(number, connection);
    if (head.size() == request_bytes_max) return refuse_length(number, head);
    if (state != ByteStream::Progress::State::open) return finish(number);
    wait(number, tcp::socket::wait_read, &Impl::read_head);
  }

  void refuse_length(Number number, const std::string& head) {
    const bool is_line_too_long = head.find("\r\n") == std::string::npos;
    write(number, HttpAnswer{.status = is_line_too_long ? 414 : 431,
                             .body = fmt::format("a request can have at most {} bytes\n", request_bytes_max)});
  }

  void respond(Number number, Connection& connection) {
    const std::string& head = connection.head;
    const auto parsed = parse_http_request(std::string_view(head).substr(0, head.find("\r\n")));
    if (const auto* refusal = std::get_if<HttpAnswer>(&parsed)) return write(number, *refusal);
    const auto& [path, is_head, keyspaces] = std::get<HttpRequest>(parsed);
    connection.is_head = is_head;
    if (path == "/readyz") connection.keyspaces = keyspaces;
    if (path == "/livez") return write(number, HttpAnswer{.body = "alive\n"});
    if (path != "/readyz" && path != "/metrics" && path != "/status")
      return write(number, HttpAnswer{.status = 404, .body = "try /livez, /readyz, /metrics or /status\n"});
    post_admin_([this, number, path = path](Admin& admin) {
      admin.catalog([this, number, path, &admin](Result<topology::Catalog> catalog) {
        admin.status([this, number, path, catalog = std::move(catalog)](Result<NodeStatus> status) {
          asio::post(context_, [=, this] { answer(number, path, catalog, status); });
        });
      });
    });
  }

  void answer(Number number, const std::string& path, const Result<topology::Catalog>& catalog,
              Result<NodeStatus> status) {
    const auto found = connections_.find(number);
    if (found == connections_.end()) return;  // it has timed out
    if (status && catalog) require_keyspaces(found->second.keyspaces, *catalog, *status);
    if (!gate_.is_closed()) return write(number, answer_of(path, status));
    if (catalog) gate_.on_map(std::make_shared<const topology::Catalog>(*catalog));
    const access::Caller caller =
        gate_.identify({.certified_names = found->second.stream.certified_names(),
                        .token = access::bearer_token(header_in(found->second.head, "authorization"))});
    if (path == "/readyz" && !gate_.knows(caller))
      return write(number, status && status->ready ? HttpAnswer{.body = "ready\n"}
                                                   : HttpAnswer{.status = 503, .body = "not ready\n"});
    const auto known = gate_.admit(caller);
    write(number, known ? answer_of(path, status) : HttpAnswer{.status = 401, .body = known.error().detail + "\n"});
  }

  static HttpAnswer answer_of(const std::string& path, const Result<NodeStatus>& status) {
    if (!status) return {.status = 503, .body = status.error().detail + "\n"};
    if (path == "/metrics") return {.type = "text/plain; version=0.0.4", .body = metrics_text(*status)};
    if (path == "/status") return {.type = "application/json", .body = status_json(*status)};
    if (status->ready) return {.body = "ready\n"};
    return {.status = 503, .body = "not ready: " + status->not_ready_because + "\n"};
  }

  // No answer is refused for room: there are few, and an overloaded node must show its metrics.
  void write(Number number, const HttpAnswer& answer) {
    Connection& connection = connections_.at(number);
    connection.out = render(answer, connection.is_head);
    connection.place = replies_->hold(connection.out.size());
    connection.reader = std::make_unique<ReplyBudget::Reader>(
        *replies_, [this, number] { asio::post(context_, [this, number] { drop_slow(number); }); });
    connection.reader->set_unsent(connection.out.size());
    write_rest(number, connection);
  }

  void drop_slow(Number number) {
    if (!connections_.contains(number) || !connections_.at(number).reader) return;
    replies_->count_refusal();
    finish(number);
  }

  void write_rest(Number number, Connection& connection) {
    const auto [bytes, state] = connection.stream.write(connection.out);
    if (state != ByteStream::Progress::State::open) return finish(number);
    if (!connection.out.erase(0, bytes).empty()) return wait(number, tcp::socket::wait_write, &Impl::write_rest);
    connection.out.shrink_to_fit();
    connection.place.reset();
    connection.reader.reset();
    connection.stream.end_output();
    read_leftovers(number, connection);
  }

  // Reads until the client closes. Closing a socket with unread bytes resets the connection, and
  // the client could lose the answer.
  void read_leftovers(Number number, Connection& connection) {
    const auto [bytes, state] = connection.stream.read(buffer_);
    connection.leftover_bytes += bytes;
    if (state != ByteStream::Progress::State::open || connection.leftover_bytes > leftover_bytes_max)
      return finish(number);
    wait(number, tcp::socket::wait_read, &Impl::read_leftovers);
  }

  void finish(Number number) { connections_.erase(number); }

  asio::io_context context_;
  tcp::acceptor acceptor_;
  asio::steady_timer backoff_{context_};
  const PostAdmin post_admin_;
  const std::shared_ptr<ReplyBudget> replies_;
  StreamMaker streams_;
  access::Gate gate_;
  std::array<char, ByteStream::read_bytes_min> buffer_{};
  const std::size_t connections_max_ = rpc::share_open_files(rpc::open_files_limit()).http;
  std::uint16_t port_ = acceptor_.local_endpoint().port();
  std::map<Number, Connection> connections_;
  Number last_number_ = 0;
  std::thread thread_;
};

Http::Http(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Http::~Http() = default;
std::uint16_t Http::port() const { return impl_->port(); }

Result<std::unique_ptr<Http>> Http::create(const Options& options) {
  try {
    const Address address = TRY(parse_address(options.listen));
    const tcp::endpoint endpoint(asio::ip::make_address(dual_stack_host(address.host)), address.port);
    return std::unique_ptr<Http>(new Http(std::make_unique<Impl>(endpoint, options, options.streams)));
  } catch (const std::exception& e) {
    return fail(Code::io, fmt::format("cannot listen for HTTP on {}: {}", options.listen, e.what()));
  }
}

}  // namespace rift::server
