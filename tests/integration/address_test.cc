// Nodes on addresses other than 127.0.0.1: a cluster on IPv6 only, and nodes that listen on a
// wildcard address, which others cannot dial.
#include <atomic>

#include "admin/members.h"
#include "base/address.h"
#include "cluster/child.h"
#include "tests/integration/nodes.h"
#include "tests/integration/program.h"

namespace rift::address_test {
namespace {

using test::eventually;
using test::Nodes;
using test::Program;
using testing::HasSubstr;

void move_to_ipv6(cluster::NodePlan& node) {
  for (std::string* address : {&node.listen, &node.peer_listen, &node.http})
    address->replace(0, address->rfind(':'), "[::1]");
}

TEST(Ipv6, ServesClientsPeersAndNewcomers) {
  const Nodes cluster(
      {.count = 4, .founders = 3, .change_plan = move_to_ipv6, .seeded = {{.name = "bank", .mode = Mode::cp}}});
  auto founders = cluster.addresses();
  founders.pop_back();
  const std::string first = founders.front();
  ASSERT_TRUE(first.starts_with("[::1]:"));

  const auto client = MUST(Client::connect({.endpoints = founders, .deadline = test::patience}));
  const auto watch_told = std::make_shared<std::atomic<int>>(0);
  const auto watch = client->watch(
      {.keyspace = "bank", .first = Bytes("k"), .single_key = true, .from = Revision(1)},
      {.on_batch =
           [watch_told](const caller::WatchBatch& batch) { *watch_told += static_cast<int>(batch.events.size()); },
       .on_end = [](const Response&) {}});
  EXPECT_TRUE(client->put("bank", "k", "v", {.level = Level::all}).is_done());
  EXPECT_TRUE(eventually([&] { return *watch_told > 0; }));

  EXPECT_EQ(cluster.run({"get", "--ks", "bank", "k"}).out, "v\n");
  EXPECT_EQ(cluster.run({"put", "--ks", "bank", "k", "w", "--via", cluster.node(NodeId(2)).listen}).exit, 0);
  EXPECT_EQ(cluster.run({"status"}).exit, 0);
  const auto added = cluster.run({"members", "add", cluster.node(NodeId(4)).listen});
  EXPECT_EQ(added.exit, 0) << added.err;
  const std::string members = cluster.run({"members", "list"}).out;
  for (std::uint32_t id = 1; id <= 4; ++id) {
    EXPECT_THAT(members, HasSubstr(cluster.node(NodeId(id)).listen));
    EXPECT_THAT(members, HasSubstr(cluster.node(NodeId(id)).peer_listen));
  }
  // The port is what follows the last colon, in case the user forgets the brackets.
  EXPECT_EQ(
      cluster.program().run({"get", "--ks", "bank", "k", "--endpoints", "::1" + first.substr(first.rfind(':'))}).out,
      "w\n");
}

// Starts a node with these settings, and keeps the line in which it reports where it listens.
struct Announced {
  explicit Announced(const std::vector<std::string>& settings) {
    std::vector<std::string> command = {places::rift_binary(), "serve", "--insecure"};
    for (const std::string& setting : settings) command.insert(command.end(), {"--set", setting});
    command.insert(command.end(), {"--set", "node.id=1", "--set", "node.data=" + folder.path() + "/data"});
    node.emplace(MUST(cluster::Child::start({.command = command, .stderr_path = folder.path() + "/log"})));
    line = nlohmann::json::parse(node->read_line(test::patience).value_or(""), nullptr, false);
    EXPECT_TRUE(line.is_object()) << folder.read("log");
  }
  cluster::test::Folder folder;
  std::optional<cluster::Child> node;
  nlohmann::json line;
};

TEST(Advertised, AWildcardSaysOnlyThePortAndGrpcNamesStay) {
  const Announced announced({"node.listen=127.0.0.1:0", "node.peer_listen=127.0.0.1:0", "node.advertise=0.0.0.0:7123",
                             "node.peer_advertise=dns:///localhost:7124"});
  ASSERT_TRUE(announced.line.is_object());
  EXPECT_EQ(announced.line["advertise"], "127.0.0.1:7123");
  EXPECT_EQ(announced.line["peer_advertise"], "dns:///localhost:7124");
}

TEST(Wildcard, IsNeverTold) {
  const Announced announced({"node.listen=0.0.0.0:0", "node.peer_listen=[::]:0"});
  const auto& [folder, node, line] = announced;
  ASSERT_TRUE(line.is_object());
  const Address listen = MUST(parse_address(line["listen"].get<std::string>()));
  const auto told = MUST(AdminClient("127.0.0.1:" + std::to_string(listen.port), test::patience).identity());
  EXPECT_EQ(line["advertise"], told.client_address);
  EXPECT_EQ(line["peer_advertise"], told.peer_address);
  EXPECT_FALSE(is_wildcard(MUST(parse_address(told.client_address)).host)) << told.client_address;
  EXPECT_FALSE(is_wildcard(MUST(parse_address(told.peer_address)).host)) << told.peer_address;
  EXPECT_EQ(MUST(parse_address(told.client_address)).port, listen.port);
  EXPECT_THAT(folder.read("log"), HasSubstr("advertising " + MUST(parse_address(told.client_address)).host));
}

// If the node started, it would give the others an address that may lead nowhere.
TEST(Wildcard, IsRefusedWhereNoAddressIsTheClearOne) {
  const cluster::test::Folder folder;
  const std::string preload = "LD_PRELOAD=" + places::binary_dir() + "/tests/libtwo_networks.so";
  auto node = MUST(cluster::Child::start(
      {.command = {"/usr/bin/env", preload, places::rift_binary(), "serve", "--insecure", "--set", "node.id=1", "--set",
                   "node.data=" + folder.path() + "/data", "--set", "node.listen=0.0.0.0:0"},
       .stderr_path = folder.path() + "/log"}));
  ASSERT_TRUE(node.wait(test::patience)) << "it serves";
  EXPECT_THAT(node.exit_text(), testing::AllOf(HasSubstr("exit status"), testing::Ne("exit status 0")));
  const std::string why = folder.read("log");
  EXPECT_THAT(why, HasSubstr("node.listen is the wildcard address 0.0.0.0:0"));
  EXPECT_THAT(why, HasSubstr("198.51.100.1, 192.0.2.1"));
  EXPECT_THAT(why, HasSubstr("choose the one to advertise, such as node.advertise = "));
}

}  // namespace
}  // namespace rift::address_test
