#include "rpc/acceptor.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/resource.h>
#include <sys/time.h>

#include <cerrno>
#include <ctime>
#include <future>

#include "base/mutex.h"

namespace rift::rpc {
namespace {

constexpr int many = 1 << 20;

// Keeps the connections that it is given.
class Taken {
 public:
  Acceptor::Take take() {
    return [this](int descriptor) {
      const Lock lock(mutex_);
      sockets_.emplace_back(descriptor);
      changed_.notify_all();
    };
  }
  bool wait_for(std::size_t count) {
    const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(30);
    const Lock lock(mutex_);
    while (sockets_.size() < count && std::chrono::steady_clock::now() < end)
      changed_.wait_for(mutex_, std::chrono::milliseconds(100));
    return sockets_.size() == count;
  }
  int last() {
    const Lock lock(mutex_);
    return sockets_.back().get();
  }

 private:
  Mutex mutex_;
  CondVar changed_;
  std::vector<Socket> sockets_ GUARDED_BY(mutex_);
};

Socket new_socket(const std::string& host) {
  Socket socket(::socket(host.find(':') == std::string::npos ? AF_INET : AF_INET6, SOCK_STREAM, 0));
  const timeval limit{.tv_sec = 30, .tv_usec = 0};
  ::setsockopt(socket.get(), SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  return socket;
}
bool connect(const Socket& socket, const std::string& host, std::uint16_t port) {
  const Endpoint to = MUST(resolve({.host = host, .port = port})).front();
  return ::connect(socket.get(), to.get(), to.size) == 0;
}
Socket dial(const std::string& host, std::uint16_t port) {
  Socket socket = new_socket(host);
  EXPECT_TRUE(connect(socket, host, port)) << host;
  return socket;
}

int option(int socket, int level, int name) {
  int value = 0;
  socklen_t size = sizeof value;
  EXPECT_EQ(::getsockopt(socket, level, name, &value, &size), 0);
  return value;
}

bool is_listening(int socket) {
  int value = 0;
  socklen_t size = sizeof value;
  return ::getsockopt(socket, SOL_SOCKET, SO_ACCEPTCONN, &value, &size) == 0 && value == 1;
}

TEST(Acceptor, ListensOnEveryAddressThatItsNameHas) {
  for (const auto& [listen, hosts] :
       std::vector<std::pair<std::string, std::vector<std::string>>>{{"127.0.0.1:0", {"127.0.0.1"}},
                                                                     {"[::1]:0", {"::1"}},
                                                                     {"[::ffff:127.0.0.1]:0", {"127.0.0.1"}},
                                                                     {"localhost:0", {"127.0.0.1"}},
                                                                     {"0.0.0.0:0", {"127.0.0.1", "::1"}},
                                                                     {"[::]:0", {"127.0.0.1", "::1"}}}) {
    SCOPED_TRACE(listen);
    Taken taken;
    const auto acceptor = MUST(Acceptor::create({.address = listen, .descriptors_end = many}));
    acceptor->start(taken.take());
    std::vector<Socket> clients;
    for (const std::string& host : hosts) clients.push_back(dial(host, acceptor->port()));
    EXPECT_TRUE(taken.wait_for(hosts.size()));
  }
}

TEST(Acceptor, LeavesAPortInUseAlone) {
  for (const char* host : {"127.0.0.1", "localhost", "0.0.0.0", "[::]"}) {
    const auto first = MUST(Acceptor::create({.address = std::string(host) + ":0", .descriptors_end = many}));
    const auto second =
        Acceptor::create({.address = host + (":" + std::to_string(first->port())), .descriptors_end = many});
    ASSERT_FALSE(second.has_value()) << host;
    EXPECT_EQ(second.error(), (Error{Code::io, "Address already in use"}));
  }
}

TEST(Acceptor, GoesOnAfterItRanOutOfDescriptors) {
  Taken taken;
  const auto acceptor = MUST(Acceptor::create({.address = "127.0.0.1:0", .descriptors_end = many}));
  acceptor->start(taken.take());
  const Socket first = new_socket("127.0.0.1");
  const Socket second = new_socket("127.0.0.1");
  const Endpoint to = MUST(resolve({.host = "127.0.0.1", .port = acceptor->port()})).front();
  rlimit usual{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &usual), 0);
  rlimit none = usual;
  none.rlim_cur = 3;
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &none), 0);
  EXPECT_EQ(::connect(first.get(), to.get(), to.size), 0);
  EXPECT_EQ(::connect(second.get(), to.get(), to.size), 0);
  std::this_thread::sleep_for(std::chrono::milliseconds(250));  // several attempts fail meanwhile
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &usual), 0);
  EXPECT_TRUE(taken.wait_for(2));
}

// An administrator can close a listener from outside (ss --kill). After that, every accept fails.
TEST(Acceptor, DoesNotSpinOnAListenerThatIsDead) {
  Taken taken;
  const auto acceptor = MUST(Acceptor::create({.address = "127.0.0.1:0", .descriptors_end = many}));
  acceptor->start(taken.take());
  const Socket after(::socket(AF_INET, SOCK_STREAM, 0));
  int listener = after.get();
  while (listener > 2 && !is_listening(listener)) --listener;
  ASSERT_GT(listener, 2);
  const std::clock_t before = std::clock();  // the processor time of this process
  ASSERT_EQ(::shutdown(listener, SHUT_RDWR), 0);
  std::this_thread::sleep_for(std::chrono::milliseconds(500));
  EXPECT_LT(std::clock() - before, CLOCKS_PER_SEC / 20);
}

TEST(Acceptor, RefusesAtOnceWhileFewDescriptorsAreLeft) {
  Taken taken;
  const Socket next(::socket(AF_INET, SOCK_STREAM, 0));  // later descriptors get higher numbers
  const auto acceptor = MUST(Acceptor::create({.address = "127.0.0.1:0", .descriptors_end = next.get() + 8}));
  acceptor->start(taken.take());
  std::vector<Socket> clients;
  bool is_connected = false;
  for (int i = 0; i < 8; ++i)
    is_connected = connect(clients.emplace_back(new_socket("127.0.0.1")), "127.0.0.1", acceptor->port());
  char byte = 0;
  // The reset may arrive before connect() returns.
  EXPECT_TRUE(!is_connected || ::recv(clients.back().get(), &byte, 1, 0) == -1);
  EXPECT_EQ(errno, ECONNRESET);
  EXPECT_GT(acceptor->refused(), 0U);
  const std::uint64_t refused = acceptor->refused();
  clients.clear();
  const Socket later = dial("127.0.0.1", acceptor->port());
  EXPECT_TRUE(taken.wait_for(8 - refused + 1));
}

TEST(Acceptor, EndsConnectionsOfClientsThatVanished) {
  Taken taken;
  const auto acceptor = MUST(Acceptor::create({.address = "127.0.0.1:0", .descriptors_end = many}));
  acceptor->start(taken.take());
  const Socket client = dial("127.0.0.1", acceptor->port());
  ASSERT_TRUE(taken.wait_for(1));
  // The kernel must probe idle connections, and end those whose data nobody acknowledges.
  EXPECT_EQ(option(taken.last(), SOL_SOCKET, SO_KEEPALIVE), 1);
  EXPECT_LE(option(taken.last(), IPPROTO_TCP, TCP_KEEPIDLE), 60);
  EXPECT_LE(option(taken.last(), IPPROTO_TCP, TCP_KEEPINTVL), 60);
  EXPECT_GE(option(taken.last(), IPPROTO_TCP, TCP_USER_TIMEOUT), 30'000);
  EXPECT_LE(option(taken.last(), IPPROTO_TCP, TCP_USER_TIMEOUT), 120'000);
  EXPECT_EQ(option(taken.last(), IPPROTO_TCP, TCP_NODELAY), 1);
}

TEST(Acceptor, SaysWhatIsWrongWithAnAddress) {
  for (const auto& [address, why] : std::vector<std::pair<std::string, std::string>>{
           {"127.0.0.1", "use host:port"}, {"203.0.113.1:0", "Cannot assign requested address"}}) {
    const auto made = Acceptor::create({.address = address, .descriptors_end = many});
    ASSERT_FALSE(made.has_value()) << address;
    EXPECT_NE(made.error().detail.find(why), std::string::npos) << made.error().detail;
  }
}

TEST(Acceptor, StopsWithoutHavingBeenStarted) {
  const auto acceptor = MUST(Acceptor::create({.address = "127.0.0.1:0", .descriptors_end = many}));
  acceptor->stop();
  EXPECT_FALSE(connect(new_socket("127.0.0.1"), "127.0.0.1", acceptor->port()));
}

TEST(Acceptor, RefusesAPortThatAnotherProgramHasInOneFamily) {
  const Socket theirs(::socket(AF_INET6, SOCK_STREAM, 0));
  const int on = 1;
  ASSERT_EQ(::setsockopt(theirs.get(), IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on), 0);
  sockaddr_in6 bound{};
  bound.sin6_family = AF_INET6;
  bound.sin6_addr = in6addr_loopback;
  socklen_t size = sizeof bound;
  ASSERT_EQ(::bind(theirs.get(), reinterpret_cast<const sockaddr*>(&bound), size), 0);
  ASSERT_EQ(::listen(theirs.get(), 1), 0);
  ASSERT_EQ(::getsockname(theirs.get(), reinterpret_cast<sockaddr*>(&bound), &size), 0);
  const auto ours =
      Acceptor::create({.address = "0.0.0.0:" + std::to_string(ntohs(bound.sin6_port)), .descriptors_end = many});
  EXPECT_FALSE(ours.has_value()) << "clients of `localhost` would reach the other program";
}

TEST(HandshakePace, SpacesOneAddressAndLeavesOthersAlone) {
  HandshakePace pace;
  const Time now(std::chrono::hours(1));
  for (int i = 0; i < HandshakePace::burst; ++i) EXPECT_EQ(pace.book("a", now), now);
  for (Duration wait = HandshakePace::gap; wait <= HandshakePace::wait_max; wait += HandshakePace::gap)
    ASSERT_EQ(pace.book("a", now), now + wait);
  EXPECT_EQ(pace.book("a", now), std::nullopt);
  EXPECT_EQ(pace.book("b", now), now);
  const Time later = now + 2 * HandshakePace::wait_max;
  EXPECT_EQ(pace.book("a", later), later);
}

}  // namespace
}  // namespace rift::rpc
