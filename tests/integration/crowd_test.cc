// Opens more connections to a node than it may have open files, on each of its three ports. The
// node must serve the connections that it has, report that it has no room, and accept new ones as
// soon as there is some.
#include <poll.h>

#include <filesystem>

#include "tests/integration/nodes.h"
#include "tests/unit/chaos_live/sockets.h"

namespace rift::crowd_test {
namespace {

using chaos::live::test::Socket;
using test::eventually;
using test::Nodes;
using testing::HasSubstr;

constexpr NodeId n1{1};

std::vector<Socket> crowd(const std::string& address, const std::string& hello = {}) {
  std::vector<Socket> sockets;
  for (int i = 0; i < 140; ++i) {
    sockets.push_back(chaos::live::test::dial(address));
    // The node may have refused the connection already.
    (void)!::send(sockets.back().fd(), hello.data(), hello.size(), MSG_NOSIGNAL);
  }
  return sockets;
}
// A node closes a connection that says nothing after five seconds, and one that has sent this after
// forty.
const std::string http2_hello("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0", 33);

Nodes limited_to(const std::string& limit, std::uint32_t count = 3) {
  return Nodes({.count = count, .before_start = "ulimit " + limit, .seeded = {{.name = "bank", .mode = Mode::cp}}});
}

bool is_open(const Socket& socket) {
  pollfd entry{.fd = socket.fd(), .events = POLLRDHUP, .revents = 0};
  return ::poll(&entry, 1, 0) == 0;
}

class Crowd : public testing::Test {
 protected:
  std::string http_get(const std::string& path) const {
    auto socket = chaos::live::test::dial(cluster.node(n1).http);
    socket.send("GET " + path + " HTTP/1.1\r\n\r\n");
    return socket.receive(1 << 20);
  }
  std::string readyz() const { return http_get("/readyz"); }
  void expect_puts(Client& client) {
    const Answer written = client.put("bank", "k", "v", {.level = Level::all});
    EXPECT_TRUE(written.is_done()) << test::describe(written);
  }
  void expect_room() {
    EXPECT_TRUE(eventually([this] { return readyz().find("200 OK") != std::string::npos; })) << readyz();
    // Until the leader reaches a node that has just started, it refuses level ALL.
    const auto client = cluster.client_of(n1);
    EXPECT_TRUE(eventually([&] { return client->put("bank", "k", "v", {.level = Level::all}).is_done(); }));
  }

  std::size_t tables() const {
    std::size_t count = 0;
    for (const auto& file : std::filesystem::directory_iterator(cluster.folder().path() + "/c/n1/data/store"))
      count += file.path().extension() == ".sst" ? 1U : 0U;
    return count;
  }

  Nodes cluster = limited_to("-n 128");
};

TEST_F(Crowd, OfClientsIsTurnedAway) {
  const auto before = cluster.client_of(n1);
  expect_puts(*before);
  auto idle = crowd(cluster.node(n1).listen);
  EXPECT_TRUE(eventually([this] { return readyz().find("503") != std::string::npos; }));
  EXPECT_THAT(readyz(), HasSubstr("cannot accept more connections"));
  EXPECT_THAT(http_get("/metrics"), testing::ContainsRegex("rift_node_connections_refused_total [1-9]"));
  expect_puts(*before);
  // Other nodes can still connect.
  MUST(cluster.supervisor().kill(NodeId(2)));
  MUST(cluster.supervisor().start(NodeId(2)));
  EXPECT_TRUE(eventually([&] { return before->put("bank", "k", "v", {.level = Level::all}).is_done(); }));
  idle.clear();
  expect_room();
  EXPECT_THAT(cluster.log(n1), HasSubstr("server.port_silent"));
}

TEST_F(Crowd, OnThePortOfPeersLeavesItOpenAndTheStoreItsFiles) {
  const auto client = cluster.client_of(n1);
  expect_puts(*client);
  AdminClient admin(cluster.node(n1).listen, test::patience);
  EXPECT_TRUE(MUST(admin.healthy()));
  auto guest = chaos::live::test::dial(cluster.node(n1).listen);
  auto idle = crowd(cluster.node(n1).peer_listen, http2_hello);
  EXPECT_TRUE(eventually([this] { return readyz().find("503") != std::string::npos; }));
  EXPECT_FALSE(MUST(admin.healthy()));

  // A node whose store cannot open a table ends.
  const std::size_t tables_before = tables();
  for (int i = 0; tables() <= tables_before; ++i) {
    const Answer written = client->put("bank", std::to_string(i), std::string(limits::value_bytes_max, 'v'));
    ASSERT_TRUE(written.is_done()) << test::describe(written);
  }
  expect_puts(*client);
  EXPECT_TRUE(is_open(idle.front()));

  // Frees one connection for `rift status`. The node also dials its own ports, and still finds no
  // room.
  guest.close();
  std::string status;
  EXPECT_TRUE(eventually([&] {
    status = cluster.run({"status"}).out;
    return status.find("NOT READY") != std::string::npos;
  })) << status;
  EXPECT_THAT(status, HasSubstr("is not responding: it cannot accept more connections"));

  idle.clear();
  MUST(cluster.supervisor().kill(NodeId(2)));
  MUST(cluster.supervisor().start(NodeId(2)));
  expect_room();  // on all three nodes, so n2 is connected again
}

TEST_F(Crowd, OnThePortOfHealthChecksHidesNothing) {
  const auto idle = crowd(cluster.node(n1).http);
  EXPECT_THAT(readyz(), HasSubstr("200 OK"));
  expect_puts(*cluster.client_of(n1));
}

// The limit is lower than what a node needs to be safe. With few clients, the node must work all
// the same.
TEST(FewOpenFiles, AreEnoughForAFewClients) {
  const Nodes cluster = limited_to("-n 80");
  const Answer written = cluster.client_of(n1)->put("bank", "k", "v", {.level = Level::all});
  EXPECT_TRUE(written.is_done()) << test::describe(written);
  EXPECT_THAT(cluster.log(n1), testing::AllOf(HasSubstr("the open file limit is 80, but"), HasSubstr("LimitNOFILE")));
}

TEST(CrowdBelowTheHardLimit, IsServed) {
  const Nodes cluster = limited_to("-Sn 128", 1);
  const auto idle = crowd(cluster.node(n1).listen);
  const Answer written = cluster.client_of(n1)->put("bank", "k", "v");
  EXPECT_TRUE(written.is_done()) << test::describe(written);
}

}  // namespace
}  // namespace rift::crowd_test
