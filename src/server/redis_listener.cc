#include "server/redis_listener.h"

#include <pthread.h>

#include <array>
#include <atomic>
#include <optional>
#include <thread>
#include <unordered_map>

#include <fmt/format.h>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>

#include "base/address.h"
#include "base/limits.h"
#include "base/wall.h"
#include "kv/weight.h"
#include "redis/gateway.h"
#include "rpc/connection_limit.h"
#include "rpc/open_files.h"
#include "server/advertise.h"
#include "server/byte_stream.h"

namespace rift::server {
namespace {

using asio::ip::tcp;
using redis::SessionId;

constexpr SinkId redis_sink{std::uint64_t{1} << 63};  // far from those of the gRPC services
constexpr std::size_t read_bytes = 64 * limits::kibi;
constexpr std::chrono::milliseconds redis_accept_backoff{200};
constexpr WallTime::duration expiry_wait_max = std::chrono::seconds(10);  // the wall clock may jump
// Published messages on their way between this thread and the shard's. More are dropped.
constexpr std::size_t passing_bytes_max = 32 * limits::mebi;
// The same for values that the store has read. More reads are refused, and repeated later.
constexpr std::size_t passing_value_bytes_max = 64 * limits::mebi;

std::size_t size_of(const redis::Publication& publication) {
  return publication.channel.size() + publication.message.size() + 256;
}

}  // namespace

class RedisListener::Impl {
 public:
  Impl(const Options& options, const tcp::endpoint& endpoint, StreamMaker streams)
      : options_(options),
        streams_(std::move(streams)),
        acceptor_(context_, endpoint),
        gateway_(options.node, options.seed, options.gate,
                 {.budget = options.replies,
                  .on_slow = [this](SessionId id) { asio::post(context_, [this, id] { drop_if_too_slow(id); }); }}) {}
  ~Impl() { stop(); }

  std::uint16_t port() const { return port_; }

  void start(Backend backend) {
    backend_.emplace(std::move(backend));
    options_.shard.post([this] { backend_->handler.attach(redis_sink, std::make_unique<Sink>(*this)); });
    accept();
    thread_ = std::thread([this] {
      pthread_setname_np(pthread_self(), "rift-redis");
      while (context_.run_one() > 0) {
        // What else is ready shares the round, and so one message to the shard.
        for (std::size_t left = 2 * connections_.size(); left > 0 && context_.poll_one() > 0;) --left;
        advance();
      }
      connections_.clear();
    });
  }

  void stop() {
    if (!thread_.joinable()) return;
    asio::post(context_, [this] { context_.stop(); });
    thread_.join();
    std::error_code ignored;
    acceptor_.close(ignored);
  }

  void on_map(std::shared_ptr<const topology::Catalog> catalog, std::vector<NodeId> older, bool has_bulk) {
    asio::post(context_, [this, catalog = std::move(catalog), older = std::move(older), has_bulk] {
      gateway_.on_map(catalog, older, has_bulk);
    });
  }

  void on_publication(redis::Publication publication) {
    if (!may_pass(publication)) return;
    asio::post(context_, [this, publication = std::move(publication)] {
      gateway_.on_publication(publication, options_.clock.now());
      passing_bytes_ -= size_of(publication);
    });
  }

 private:
  struct Connection {
    tcp::socket socket;
    ByteStream stream;
    bool awaits_input = false;
    bool awaits_room = false;
    bool is_identified = false;
    std::unique_ptr<asio::steady_timer> expiry{};  // of the client's certificate
  };

  struct Sink final : ReplySink {
    explicit Sink(Impl& impl) : owner(impl) {}
    void deliver(std::vector<Response> responses) override {
      std::size_t bytes = 0;
      for (Response& response : responses) {
        const std::size_t more = weight(response);
        const bool is_refused = more > ReplyBudget::tiny_bytes && !response.more && may_be_refused(response) &&
                                passing.taken() + bytes + more > passing.bytes_max();
        if (is_refused) response = refuse_for_room(response, why_no_reply_room);
        bytes += is_refused ? 0 : more;
      }
      asio::post(owner.context_,
                 [&impl = owner, responses = std::move(responses), held = passing.hold(bytes)]() mutable {
                   impl.gateway_.on_responses(std::move(responses), impl.options_.clock.now());
                 });
    }
    Impl& owner;
    AnswerRoom passing{passing_value_bytes_max};
  };

  bool may_pass(const redis::Publication& publication) {
    if (passing_bytes_ > passing_bytes_max) return false;
    passing_bytes_ += size_of(publication);
    return true;
  }

  void accept() {
    acceptor_.async_accept([this](const std::error_code& error, tcp::socket socket) {
      if (!error) {
        admit(std::move(socket));
        return accept();
      }
      backoff_.expires_after(redis_accept_backoff);
      backoff_.async_wait([this](const std::error_code&) { accept(); });
    });
  }

  // The last descriptors are for the store and the peers.
  void admit(tcp::socket socket) {
    std::error_code error;
    socket.non_blocking(true, error);
    if (error) return;
    const int descriptor = socket.native_handle();
    if (descriptor >= descriptors_end_ || !limit_.admit(descriptor, options_.clock.now().steady)) {
      if (descriptor < descriptors_end_) ++options_.gate.refusals->client_connections;
      socket.write_some(asio::buffer(ByteView("-ERR max number of clients reached\r\n")), error);
      return;
    }
    socket.set_option(tcp::no_delay(true), error);
    socket.set_option(tcp::socket::keep_alive(true), error);
    auto stream = streams_.accept(descriptor);
    if (!stream) return;
    const SessionId id = gateway_.open(rpc::peer_host(descriptor));
    serve(
        id,
        connections_.emplace(id, Connection{.socket = std::move(socket), .stream = std::move(*stream)}).first->second);
  }

  void close(SessionId id) {
    connections_.erase(id);
    gateway_.close(id);
  }

  void advance() {
    auto output = gateway_.advance(options_.clock.now());
    std::erase_if(output.publications, [this](const auto& publication) { return !may_pass(publication); });
    if (!output.requests.empty() || !output.publications.empty()) {
      options_.shard.post(
          [this, requests = std::move(output.requests), all = std::move(output.publications)]() mutable {
            backend_->handler.submit(redis_sink, std::move(requests));
            for (const redis::Publication& publication : all) {
              backend_->publish(publication.channel, publication.message, publication.to);
              passing_bytes_ -= size_of(publication);
            }
          });
    }
    if (!output.cancelled.empty())
      options_.shard.post([this, ids = std::move(output.cancelled)] { backend_->handler.cancel(redis_sink, ids); });
    for (const SessionId id : output.changed) {
      if (const auto found = connections_.find(id); found != connections_.end()) serve(id, found->second);
    }
    if (output.wake_at >= wake_at_) return;
    wake_at_ = output.wake_at;
    timer_.expires_after(wake_at_ - options_.clock.now().steady);
    timer_.async_wait([this](const std::error_code& cancelled) {
      if (!cancelled) wake_at_ = Time::max();
    });
  }

  // Writes what the socket takes, and waits for what the session needs next.
  void serve(SessionId id, Connection& connection) {
    redis::Session& session = gateway_.session(id);
    if (session.is_overrun() || !write(id, connection, session) || session.is_finished()) return close(id);
    if (connection.awaits_input || !session.wants_input()) return;
    connection.awaits_input = true;
    connection.socket.async_wait(tcp::socket::wait_read, [this, id](const std::error_code& error) {
      if (!error && connections_.contains(id)) read(id, connections_.at(id));
    });
  }

  // All connections share one buffer, so an idle one costs next to nothing.
  void read(SessionId id, Connection& connection) {
    connection.awaits_input = false;
    const auto [bytes, state] = connection.stream.read(buffer_);
    if (state == ByteStream::Progress::State::broken) return close(id);
    redis::Session& session = gateway_.session(id);
    if ((bytes > 0 || connection.stream.is_secured()) && !std::exchange(connection.is_identified, true)) {
      session.meet_certified(connection.stream.certified_names());
      await_expiry(id, connection);
    }
    session.receive(ByteView(buffer_.data(), bytes));
    if (state == ByteStream::Progress::State::ended) session.end_input();
  }

  // A blocked command would otherwise still take an element, which nobody receives.
  void await_expiry(SessionId id, Connection& connection) {
    const WallTime end = connection.stream.certificate_end();
    if (end == WallTime::max()) return;
    connection.expiry = std::make_unique<asio::steady_timer>(context_, std::min(end - wall_now(), expiry_wait_max));
    connection.expiry->async_wait([this, id, end](const std::error_code& cancelled) {
      if (cancelled || !connections_.contains(id)) return;
      if (end <= wall_now()) return close(id);
      await_expiry(id, connections_.at(id));
    });
  }

  // If this thread was busy, the client may have read everything long ago. So it gets a last try.
  void drop_if_too_slow(SessionId id) {
    const auto found = connections_.find(id);
    if (found == connections_.end()) return;
    redis::Session& session = gateway_.session(id);
    if (!send(found->second, session)) return close(id);
    session.drop_if_too_slow();
  }

  // This and write() return false if the connection is broken.
  bool send(Connection& connection, redis::Session& session) {
    for (ByteView out = session.output(); !out.empty(); out = session.output()) {
      const auto [bytes, state] = connection.stream.write(out);
      if (state != ByteStream::Progress::State::open) return false;
      if (session.on_sent(bytes)) asio::post(context_, [] {});  // for another round
      if (bytes < out.size()) break;
    }
    return true;
  }

  bool write(SessionId id, Connection& connection, redis::Session& session) {
    if (connection.awaits_room) return true;
    if (!send(connection, session)) return false;
    if (session.output().empty()) return true;
    connection.awaits_room = true;
    connection.socket.async_wait(tcp::socket::wait_write, [this, id](const std::error_code& failure) {
      if (failure || !connections_.contains(id)) return;
      connections_.at(id).awaits_room = false;
      serve(id, connections_.at(id));
    });
    return true;
  }

  const Options options_;
  StreamMaker streams_;
  rpc::ConnectionLimit limit_{options_.per_address_max};
  std::optional<Backend> backend_;
  asio::io_context context_{1};
  tcp::acceptor acceptor_;
  asio::steady_timer backoff_{context_};
  asio::steady_timer timer_{context_};
  Time wake_at_ = Time::max();  // of timer_
  const std::uint16_t port_ = acceptor_.local_endpoint().port();
  const int descriptors_end_ = rpc::share_open_files(rpc::open_files_limit()).clients_end;
  redis::Gateway gateway_;
  std::unordered_map<SessionId, Connection> connections_;
  std::array<char, read_bytes> buffer_{};
  std::atomic<std::size_t> passing_bytes_{0};
  std::thread thread_;
};

RedisListener::RedisListener(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
RedisListener::~RedisListener() = default;

Result<std::unique_ptr<RedisListener>> RedisListener::create(const Options& options) {
  try {
    const Address address = TRY(parse_address(options.listen));
    const tcp::endpoint endpoint(asio::ip::make_address(dual_stack_host(address.host)), address.port);
    return std::unique_ptr<RedisListener>(
        new RedisListener(std::make_unique<Impl>(options, endpoint, options.streams)));
  } catch (const std::exception& e) {
    return fail(Code::io, fmt::format("cannot listen for Redis clients on {}: {}; change node.redis_listen",
                                      options.listen, e.what()));
  }
}

void RedisListener::start(Backend backend) { impl_->start(std::move(backend)); }
void RedisListener::stop() { impl_->stop(); }
std::uint16_t RedisListener::port() const { return impl_->port(); }

void RedisListener::on_map(std::shared_ptr<const topology::Catalog> catalog, std::vector<NodeId> older_members,
                           bool has_bulk) {
  impl_->on_map(std::move(catalog), std::move(older_members), has_bulk);
}

void RedisListener::on_publication(Bytes channel, Bytes message) {
  impl_->on_publication({.channel = std::move(channel), .message = std::move(message)});
}

}  // namespace rift::server
