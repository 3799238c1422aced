#include "server/http_server.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <thread>

#include <fmt/format.h>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <asio/thread_pool.hpp>

#include "base/address.h"
#include "rpc/connection_limit.h"
#include "server/advertise.h"

namespace rift::server {
namespace {

using asio::ip::tcp;

constexpr std::size_t leftover_heads_max = 8;  // in units of HttpLimits::head_bytes_max
constexpr std::chrono::milliseconds accept_backoff{200};

}  // namespace

// Callbacks refer to a connection by its number, not by a pointer. A status request may still be
// queued in a stopped shard, and must not keep a socket alive after its io_context is gone.
class HttpServer::Impl {
 public:
  Impl(const tcp::endpoint& endpoint, Options options) : acceptor_(context_, endpoint), options_(std::move(options)) {
    if (options_.workers > 0) workers_.emplace(options_.workers);
    accept();
    thread_ = std::thread([this] { context_.run(); });
  }
  ~Impl() {
    context_.stop();
    thread_.join();
  }
  std::uint16_t port() const { return port_; }

  void publish(std::string event) {
    asio::post(context_, [this, event = std::move(event)]() mutable {
      event_ = std::move(event);
      ++events_;
      std::vector<Number> idle;
      for (const auto& [number, connection] : connections_) {
        if (connection.phase == Phase::streaming && connection.out.empty()) idle.push_back(number);
      }
      for (const Number number : idle) send_event(number, connections_.at(number));
    });
  }

 private:
  enum class Phase : std::uint8_t { head, body, handler, answer, streaming };
  struct Connection {
    tcp::socket socket;
    ByteStream stream;
    asio::steady_timer timer;
    std::string host{};
    Phase phase = Phase::head;
    std::string head{};
    HttpRequest request{};
    std::size_t body_bytes = 0;  // as announced
    std::string out{};           // what is left to send
    AnswerReservation place{};   // of `out`
    std::unique_ptr<ReplyBudget::Reader> reader{};
    std::uint64_t last_event = 0;  // the value of events_ when this stream got one
    std::size_t leftover_bytes = 0;
  };
  using Number = std::uint64_t;
  using State = ByteStream::Progress::State;

  void accept() {
    acceptor_.async_accept([this](const std::error_code& error, tcp::socket socket) {
      if (error) return accept_later();
      if (connections_.size() < options_.limits.connections_max || make_room()) serve(std::move(socket));
      accept();
    });
  }

  // Ends the oldest connection of the address that has most. It is probably idle, because a request
  // takes milliseconds. So a flood from one machine does not end the health checks of another.
  bool make_room() {
    std::map<std::string, std::size_t> counts;
    std::vector<Number> candidates;
    for (const auto& [number, connection] : connections_) {
      if (connection.phase == Phase::streaming || (workers_ && connection.phase == Phase::handler)) continue;
      ++counts[connection.host];
      candidates.push_back(number);
    }
    if (candidates.empty()) return false;
    finish(std::ranges::max(candidates, {}, [&](Number number) { return counts[connections_.at(number).host]; }));
    return true;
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
    socket.set_option(tcp::no_delay(true), error);
    socket.non_blocking(true, error);
    auto stream = options_.streams.accept(socket.native_handle());
    if (error || !stream) return;
    const Number number = ++last_number_;
    Connection& connection =
        connections_.emplace(number, Connection{std::move(socket), std::move(*stream), asio::steady_timer(context_)})
            .first->second;
    connection.host = rpc::peer_host(connection.socket.native_handle());
    start_timer(number, connection);
    read_head(number, connection);
  }

  // A connection that sends no whole head gets no answer: browsers open some in advance.
  void start_timer(Number number, Connection& connection) {
    connection.timer.expires_after(options_.limits.time_max);
    connection.timer.async_wait([this, number](const std::error_code&) {
      const auto found = connections_.find(number);
      if (found == connections_.end() || found->second.timer.expiry() > std::chrono::steady_clock::now()) return;
      found->second.phase == Phase::body ? refuse_late_body(number) : finish(number);
    });
  }
  void begin_step(Number number, Connection& connection) {
    if (options_.limits.is_time_per_step) start_timer(number, connection);
  }
  void pause_timer(Connection& connection) const {
    if (options_.limits.is_time_per_step) connection.timer.expires_at(asio::steady_timer::time_point::max());
  }

  // Takes the step when the socket is ready, unless the connection has left its phase by then.
  void wait(Number number, tcp::socket::wait_type what, void (Impl::*step)(Number, Connection&)) {
    Connection& connection = connections_.at(number);
    connection.socket.async_wait(what, [this, number, step, phase = connection.phase](const std::error_code& error) {
      const auto found = connections_.find(number);
      if (!error && found != connections_.end() && found->second.phase == phase) (this->*step)(number, found->second);
    });
  }

  void read_head(Number number, Connection& connection) {
    constexpr std::string_view empty_line = "\r\n\r\n";
    const auto [bytes, state] = connection.stream.read(buffer_);
    const std::size_t bytes_max = options_.limits.head_bytes_max;
    const std::string_view head = std::string_view(connection.head.append(buffer_.data(), bytes)).substr(0, bytes_max);
    if (const std::size_t end = head.find(empty_line); end != head.npos)
      return take_head(number, connection, end + empty_line.size());
    if (head.size() == bytes_max) {
      return write(number, {.status = head.find("\r\n") == head.npos ? 414 : 431,
                            .body = fmt::format("a request can have at most {} bytes\n", bytes_max)});
    }
    if (state != State::open) return finish(number);
    wait(number, tcp::socket::wait_read, &Impl::read_head);
  }

  void take_head(Number number, Connection& connection, std::size_t head_bytes) {
    auto request = parse_head(connection.head);
    if (!request) return write(number, {.status = 400, .body = "malformed HTTP/1.1 request\n"});
    connection.request = std::move(*request);
    connection.request.certified_names = connection.stream.certified_names();
    if (auto answer = options_.screen(connection.request)) return write(number, std::move(*answer));
    if (auto refusal = take_body_length(connection)) return write(number, std::move(*refusal));
    connection.request.body = std::exchange(connection.head, {}).substr(head_bytes);
    connection.phase = Phase::body;
    begin_step(number, connection);
    read_body(number, connection);
  }

  std::optional<HttpAnswer> take_body_length(Connection& connection) const {
    const std::size_t bytes_max = options_.limits.body_bytes_max;
    if (bytes_max == 0) return std::nullopt;
    if (connection.request.headers.contains("transfer-encoding"))
      return HttpAnswer{.status = 411, .body = "a request with a body needs a Content-Length header\n"};
    const std::string text = connection.request.header("content-length");
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), connection.body_bytes);
    if (end != text.data() + text.size())
      return HttpAnswer{.status = 400, .body = "the Content-Length is not a number\n"};
    if (error == std::errc::result_out_of_range || connection.body_bytes > bytes_max)
      return HttpAnswer{.status = 413, .body = fmt::format("the body must not exceed {} bytes\n", bytes_max)};
    return std::nullopt;
  }

  void read_body(Number number, Connection& connection) {
    std::string& body = connection.request.body;
    if (body.size() < connection.body_bytes) {
      const auto [bytes, state] = connection.stream.read(buffer_);
      if (body.append(buffer_.data(), bytes).size() < connection.body_bytes)
        return state == State::open ? wait(number, tcp::socket::wait_read, &Impl::read_body) : refuse_late_body(number);
    }
    body.resize(connection.body_bytes);
    call_handler(number, connection);
  }

  void refuse_late_body(Number number) {
    start_timer(number, connections_.at(number));
    write(number, {.status = 408, .body = "the body did not arrive in time\n"});
  }

  void call_handler(Number number, Connection& connection) {
    connection.phase = Phase::handler;
    pause_timer(connection);
    Respond respond = [this, number](std::function<HttpAnswer(const HttpRequest&)> answer) {
      asio::post(context_, [this, number, answer = std::move(answer)] {
        if (connections_.contains(number)) write(number, answer(connections_.at(number).request));
      });
    };
    if (!workers_) return options_.handler(connection.request, respond);
    asio::post(*workers_, [this, request = connection.request, respond = std::move(respond)] {
      options_.handler(request, respond);
    });
  }

  bool has_room_for_stream() const {
    const auto is_stream = [](const auto& entry) { return entry.second.phase == Phase::streaming; };
    return std::cmp_less(std::ranges::count_if(connections_, is_stream), options_.limits.streams_max);
  }

  // No answer is refused for memory: there are few, and an overloaded node must show its metrics.
  void write(Number number, HttpAnswer answer) {
    Connection& connection = connections_.at(number);
    if (answer.is_stream && !has_room_for_stream())
      answer = {.status = 503,
                .body = fmt::format("at most {} event streams can be open\n", options_.limits.streams_max)};
    const bool is_head = connection.request.method == "HEAD";
    connection.phase = answer.is_stream && !is_head ? Phase::streaming : Phase::answer;
    answer.headers.insert(options_.headers.begin(), options_.headers.end());
    connection.out = render(answer, is_head);
    connection.place = options_.replies->hold(connection.out.size());
    connection.reader = std::make_unique<ReplyBudget::Reader>(
        *options_.replies, [this, number] { asio::post(context_, [this, number] { drop_slow(number); }); });
    connection.reader->set_unsent(connection.out.size());
    write_rest(number, connection);
  }

  void drop_slow(Number number) {
    if (!connections_.contains(number) || !connections_.at(number).reader) return;
    options_.replies->count_refusal();
    finish(number);
  }

  void write_rest(Number number, Connection& connection) {
    const auto [bytes, state] = connection.stream.write(connection.out);
    if (state != State::open) return finish(number);
    begin_step(number, connection);
    if (!connection.out.erase(0, bytes).empty()) return wait(number, tcp::socket::wait_write, &Impl::write_rest);
    connection.out.shrink_to_fit();
    connection.place.reset();
    connection.reader.reset();
    if (connection.phase == Phase::streaming) return send_event(number, connection);
    connection.stream.end_output();
    read_leftovers(number, connection);
  }

  void send_event(Number number, Connection& connection) {
    if (std::exchange(connection.last_event, events_) == events_) return pause_timer(connection);
    connection.out = event_;
    write_rest(number, connection);
  }

  // Reads until the client closes. Closing a socket with unread bytes resets the connection, and
  // the client could lose the answer. With a time per step, only the timer ends the reading, so a
  // client that sends a large body before it reads still gets its 413.
  void read_leftovers(Number number, Connection& connection) {
    const auto [bytes, state] = connection.stream.read(buffer_);
    connection.leftover_bytes += bytes;
    const bool is_too_much = !options_.limits.is_time_per_step &&
                             connection.leftover_bytes > leftover_heads_max * options_.limits.head_bytes_max;
    if (state != State::open || is_too_much) return finish(number);
    wait(number, tcp::socket::wait_read, &Impl::read_leftovers);
  }

  void finish(Number number) { connections_.erase(number); }

  asio::io_context context_;
  tcp::acceptor acceptor_;
  asio::steady_timer backoff_{context_};
  Options options_;
  std::array<char, ByteStream::read_bytes_min> buffer_{};
  std::uint16_t port_ = acceptor_.local_endpoint().port();
  std::map<Number, Connection> connections_;
  Number last_number_ = 0;
  std::string event_;  // the newest
  std::uint64_t events_ = 0;
  std::optional<asio::thread_pool> workers_;  // its destructor joins them
  std::thread thread_;
};

HttpServer::HttpServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
HttpServer::~HttpServer() = default;
std::uint16_t HttpServer::port() const { return impl_->port(); }
void HttpServer::publish(std::string event) { impl_->publish(std::move(event)); }

Result<std::unique_ptr<HttpServer>> HttpServer::create(const Options& options) {
  try {
    const Address address = TRY(parse_address(options.listen));
    const tcp::endpoint endpoint(asio::ip::make_address(dual_stack_host(address.host)), address.port);
    return std::unique_ptr<HttpServer>(new HttpServer(std::make_unique<Impl>(endpoint, options)));
  } catch (const std::exception& e) {
    return fail(Code::io, fmt::format("cannot listen for HTTP on {}: {}", options.listen, e.what()));
  }
}

}  // namespace rift::server
