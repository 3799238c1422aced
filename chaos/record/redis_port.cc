#include <fstream>
#include <list>
#include <thread>

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/steady_timer.hpp>
#include <asio/write.hpp>

#include "base/address.h"
#include "base/limits.h"
#include "chaos/record/port.h"
#include "chaos/record/redis_dialogue.h"
#include "history/lines.h"

namespace rift::chaos::record {
namespace {

using asio::ip::tcp;

constexpr std::size_t relays_max = 1024;
constexpr auto accept_pause = std::chrono::milliseconds(50);

Time history_now() { return Time(std::chrono::steady_clock::now().time_since_epoch()); }

// One connection. Its pending reads and writes own it.
class Relay : public std::enable_shared_from_this<Relay> {
 public:
  Relay(tcp::socket client, tcp::endpoint target, RedisDialogue dialogue)
      : client_(std::move(client)),
        server_(client_.get_executor()),
        target_(std::move(target)),
        dialogue_(std::move(dialogue)) {}

  void read_commands() {
    client_.async_read_some(
        asio::buffer(commands_), [this, self = shared_from_this()](asio::error_code error, std::size_t size) {
          if (error == asio::error::eof) return end_commands();
          if (error || !client_.is_open() || !dialogue_.from_client({commands_.data(), size}, history_now()))
            return close();
          server_.is_open() ? write_commands(size) : connect(size);
        });
  }

  void close() {
    dialogue_.end(history_now());
    client_.close(ignored_);
    server_.close(ignored_);
  }

 private:
  // Connects only after the first bytes, so that an attempt to use a dead node is recorded too.
  void connect(std::size_t size) {
    server_.async_connect(target_, [this, self = shared_from_this(), size](asio::error_code error) {
      if (error) return close();
      client_.set_option(tcp::no_delay(true), ignored_);
      server_.set_option(tcp::no_delay(true), ignored_);
      write_commands(size);
      read_replies();
    });
  }

  void write_commands(std::size_t size) {
    asio::async_write(server_, asio::buffer(commands_, size),
                      [self = shared_from_this()](asio::error_code error, std::size_t) {
                        error ? self->close() : self->read_commands();
                      });
  }

  // Usually the client has timed out. It may also still be reading, so replies are passed on.
  void end_commands() {
    dialogue_.end(history_now());
    server_.shutdown(tcp::socket::shutdown_send, ignored_);
  }

  void read_replies() {
    server_.async_read_some(
        asio::buffer(replies_), [this, self = shared_from_this()](asio::error_code error, std::size_t size) {
          if (error || !dialogue_.from_server({replies_.data(), size}, history_now())) return close();
          asio::async_write(client_, asio::buffer(replies_, size), [self](asio::error_code failed, std::size_t) {
            failed ? self->close() : self->read_replies();
          });
        });
  }

  tcp::socket client_;
  tcp::socket server_;
  tcp::endpoint target_;
  RedisDialogue dialogue_;
  std::array<char, 16 * limits::kibi> commands_{};
  std::array<char, 16 * limits::kibi> replies_{};
  asio::error_code ignored_;
};

class RedisPort final : public Port {
 public:
  // Asio throws if it cannot listen.
  RedisPort(const Options& options, const Address& target, std::vector<topology::KeyspaceSpec> databases)
      : options_(options),
        databases_(std::move(databases)),
        file_(options.history_path, std::ios::app),
        target_(asio::ip::make_address(target.host), target.port),
        acceptor_(io_, {asio::ip::address_v4::loopback(), 0}),
        number_(acceptor_.local_endpoint().port()) {
    accept();
    thread_ = std::jthread([this] {
      while (io_.run_one() > 0) file_.flush();
    });
  }
  ~RedisPort() override { io_.stop(); }

  std::uint16_t number() const override { return number_; }

  Result<void> close() override {
    io_.stop();
    if (thread_.joinable()) thread_.join();
    for (const auto& weak : relays_) {
      if (const auto relay = weak.lock()) relay->close();
    }
    if (!file_.flush()) return fail(Code::io, "cannot write " + options_.history_path);
    return {};
  }

 private:
  void accept() {
    acceptor_.async_accept([this](asio::error_code error, tcp::socket socket) {
      relays_.remove_if([](const auto& weak) { return weak.expired(); });
      if (!error && relays_.size() < relays_max) start_relay(std::move(socket));
      if (!error) return accept();
      pause_.expires_after(accept_pause);  // the process may be out of descriptors
      pause_.async_wait([this](asio::error_code) { accept(); });
    });
  }

  void start_relay(tcp::socket socket) {
    const std::uint64_t client = (std::uint64_t{number_} << 32U) + ++serial_;  // unique in the run
    RedisDialogue dialogue(databases_, [this, client](history::Operation op) {
      op.node = options_.node;
      op.client = client;
      op.process = ++serial_;  // pipelined commands overlap
      op.index = op.completion_index = history::no_index;
      history::HistoryWriter writer([this](std::string_view line) { file_ << line; });
      writer.invoked(op);
      writer.completed(op);
    });
    dialogue.expect_database(options_.url_database);
    const auto relay = std::make_shared<Relay>(std::move(socket), target_, std::move(dialogue));
    relays_.push_back(relay);
    relay->read_commands();
  }

  const Options options_;
  const std::vector<topology::KeyspaceSpec> databases_;
  std::ofstream file_;
  asio::io_context io_;
  const tcp::endpoint target_;
  tcp::acceptor acceptor_;
  const std::uint16_t number_;
  asio::steady_timer pause_{io_};
  std::list<std::weak_ptr<Relay>> relays_;
  std::uint64_t serial_ = 0;
  std::jthread thread_;
};

}  // namespace

Result<std::unique_ptr<Port>> open_redis_port(const Port::Options& options,
                                              std::vector<topology::KeyspaceSpec> databases) {
  const Address target = TRY(parse_address(options.target));
  try {
    return std::unique_ptr<Port>(std::make_unique<RedisPort>(options, target, std::move(databases)));
  } catch (const std::system_error& error) {
    return fail(Code::io, std::string("cannot open a Redis port for the program: ") + error.what());
  }
}

}  // namespace rift::chaos::record
