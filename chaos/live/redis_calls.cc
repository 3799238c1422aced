#include "chaos/live/redis_calls.h"

#include <poll.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <list>
#include <thread>

#include <hiredis/hiredis.h>

#include "base/address.h"
#include "chaos/live/mailbox.h"

namespace rift::chaos::live {
namespace {

using SteadyClock = std::chrono::steady_clock;
constexpr auto idle_wait = std::chrono::seconds(1);

RedisReply copy_of(const redisReply& reply) {
  using Kind = RedisReply::Kind;
  if (reply.type == REDIS_REPLY_NIL) return {};
  if (reply.type == REDIS_REPLY_INTEGER) return {.kind = Kind::integer, .number = reply.integer};
  if (reply.type != REDIS_REPLY_ARRAY)
    return {.kind = reply.type == REDIS_REPLY_ERROR ? Kind::error : Kind::text, .text = {reply.str, reply.len}};
  RedisReply array{.kind = Kind::array};
  for (std::size_t i = 0; i < reply.elements; ++i) array.items.push_back(copy_of(*reply.element[i]));
  return array;
}

// One connection, and the call that it serves or has served last.
class PooledConnection {
 public:
  explicit PooledConnection(const Address& address)
      : context_(redisConnectNonBlock(address.host.c_str(), address.port), &redisFree) {}

  bool is_closed() const { return context_ == nullptr; }
  bool can_take(const RedisCall& call) const {
    return !is_closed() && !done_ && call.address == call_.address && call.greeting == call_.greeting;
  }
  SteadyClock::time_point deadline() const { return done_ ? deadline_ : SteadyClock::time_point::max(); }
  pollfd interest() const {
    return {.fd = context_->fd, .events = static_cast<short>(has_output_ ? POLLIN | POLLOUT : POLLIN), .revents = 0};
  }

  void begin(RedisCall call, RedisCalls::Done done) {
    call_ = std::move(call);
    done_ = std::move(done);
    deadline_ = SteadyClock::now() + call_.timeout;
    if (is_closed() || context_->err != 0) return close(Code::unreachable, "cannot connect to " + call_.address);
    append(is_greeted_ ? call_.commands : call_.greeting);
  }

  // Call this when the socket is ready.
  void serve() {
    int is_written = 1;
    const bool is_good = (!has_output_ || redisBufferWrite(context_.get(), &is_written) == REDIS_OK) &&
                         redisBufferRead(context_.get()) == REDIS_OK && take_replies();
    if (!is_good) return close(Code::disconnected, context_->errstr);
    has_output_ = is_written == 0;
    if (!done_ || replies_.size() < (is_greeted_ ? call_.commands : call_.greeting).size()) return;
    RedisReplies replies = std::exchange(replies_, {});
    if (is_greeted_) return std::exchange(done_, nullptr)(std::move(replies));
    const auto error = std::ranges::find(replies, RedisReply::Kind::error, &RedisReply::kind);
    if (error != replies.end()) return close(Code::unreachable, error->text);
    is_greeted_ = true;
    append(call_.commands);
  }

  void close(Code code, std::string why) {
    context_.reset();
    if (done_) std::exchange(done_, nullptr)(rift::fail(is_greeted_ ? code : Code::unreachable, std::move(why)));
  }

 private:
  void append(const std::vector<RedisCommand>& commands) {
    for (const RedisCommand& command : commands) {
      std::vector<const char*> words;
      std::vector<std::size_t> sizes;
      for (const std::string& word : command) words.push_back(word.data()), sizes.push_back(word.size());
      redisAppendCommandArgv(context_.get(), static_cast<int>(words.size()), words.data(), sizes.data());
    }
    has_output_ = true;
  }

  // Returns false if the server has broken the protocol.
  bool take_replies() {
    while (true) {
      void* reply = nullptr;
      if (redisGetReplyFromReader(context_.get(), &reply) != REDIS_OK) return false;
      if (reply == nullptr) return true;
      replies_.push_back(copy_of(*static_cast<redisReply*>(reply)));
      freeReplyObject(reply);
    }
  }

  std::unique_ptr<redisContext, decltype(&redisFree)> context_;
  RedisCall call_;
  RedisCalls::Done done_;  // empty while the connection is idle
  SteadyClock::time_point deadline_;
  RedisReplies replies_;
  bool is_greeted_ = false;
  bool has_output_ = false;
};

class Pool final : public RedisCalls {
 public:
  explicit Pool(int wake_fd) : wake_fd_(wake_fd), thread_([this](const std::stop_token& stop) { run(stop); }) {}
  ~Pool() override {
    thread_.request_stop();
    ::eventfd_write(wake_fd_, 1);
    thread_.join();
    ::close(wake_fd_);
  }

  void send(RedisCall call, Done done) override {
    mailbox_.post(
        [this, call = std::move(call), done = std::move(done)]() mutable { begin(std::move(call), std::move(done)); });
    ::eventfd_write(wake_fd_, 1);
  }

 private:
  void begin(RedisCall call, Done done) {
    const auto idle = std::ranges::find_if(connections_, [&](const auto& one) { return one.can_take(call); });
    if (idle != connections_.end()) return idle->begin(std::move(call), std::move(done));
    const auto address = parse_address(call.address);
    if (!address) return done(rift::fail(Code::unreachable, address.error().detail));
    connections_.emplace_back(*address).begin(std::move(call), std::move(done));
  }

  void run(const std::stop_token& stop) {
    sigset_t broken_pipe;  // hiredis writes without MSG_NOSIGNAL
    ::sigemptyset(&broken_pipe);
    ::sigaddset(&broken_pipe, SIGPIPE);
    ::pthread_sigmask(SIG_BLOCK, &broken_pipe, nullptr);
    while (!stop.stop_requested()) {
      for (Task& task : mailbox_.take(Duration::zero())) task();
      connections_.remove_if([](const PooledConnection& one) { return one.is_closed(); });
      wait_and_serve();
    }
  }

  // Watches idle connections too, so that no call goes to one that the server has closed.
  void wait_and_serve() {
    std::vector<pollfd> sockets;
    auto until = SteadyClock::now() + idle_wait;
    for (const PooledConnection& one : connections_) {
      sockets.push_back(one.interest());
      until = std::min(until, one.deadline());
    }
    sockets.push_back({.fd = wake_fd_, .events = POLLIN, .revents = 0});
    const auto wait = std::chrono::ceil<std::chrono::milliseconds>(until - SteadyClock::now()).count();
    ::poll(sockets.data(), sockets.size(), std::max(static_cast<int>(wait), 0));
    eventfd_t ignored = 0;
    ::eventfd_read(wake_fd_, &ignored);
    auto socket = sockets.begin();
    for (PooledConnection& one : connections_) {
      if ((socket++)->revents != 0) one.serve();
      if (one.deadline() <= SteadyClock::now()) one.close(Code::timeout, "timed out waiting for the Redis reply");
    }
  }

  const int wake_fd_;
  Mailbox mailbox_;
  std::list<PooledConnection> connections_;
  std::jthread thread_;
};

}  // namespace

Result<std::unique_ptr<RedisCalls>> RedisCalls::create() {
  const int wake_fd = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  if (wake_fd < 0) return rift::fail(Code::io, "cannot start a Redis client: too many open files");
  return std::unique_ptr<RedisCalls>(std::make_unique<Pool>(wake_fd));
}

}  // namespace rift::chaos::live
