// Nodes start at another address with their old disk. The other nodes and the clients must find
// them again, and must not take another node for them.
#include <filesystem>

#include "admin/members.h"
#include "tests/integration/nodes.h"
#include "tests/integration/program.h"

namespace rift::moved_test {
namespace {

using admin::Members;
using test::eventually;
using test::patience;

const NodeId n1{1}, n2{2}, n3{3};

// Each node has a folder, ports and a supervisor of its own, so that it can move alone.
class Moved : public testing::Test {
 protected:
  Moved() {
    for (const NodeId node : {n1, n2, n3}) settle(node);
    MUST(admin::found_cluster({listen(n1), listen(n2), listen(n3)}, {.limit = patience}));
    MUST(admin::wait_until_ready({listen(n1), listen(n2), listen(n3)}, patience));
    MUST(AdminClient(listen(n1), patience).create_keyspace({.name = "bank", .mode = Mode::cp}));
    EXPECT_TRUE(eventually([&] { return are_together(); }));
    client = MUST(Client::connect(
        {.endpoints = {listen(n1), listen(n2), listen(n3)}, .deadline = patience, .connect_deadline = patience}));
    const Answer written = client->put("bank", "key", "before", {.level = Level::all});
    EXPECT_TRUE(written.is_done()) << test::describe(written);
  }

  // A new folder and new ports for the node.
  cluster::Plan new_place(NodeId node) {
    const std::string place = folder.path() + "/place" + std::to_string(++places);
    cluster::Plan plan = MUST(cluster::make_plan("test", place, 1));
    plan.nodes.front().node = node;
    std::filesystem::create_directories(place);
    return plan;
  }
  static std::unique_ptr<cluster::Supervisor> host_at(const cluster::Plan& plan) {
    return MUST(cluster::Supervisor::create(
        {.plan = plan, .binary = places::rift_binary(), .start_limit = patience, .stop_limit = patience}));
  }
  // Moves the node there, with its data if it has any.
  void settle(NodeId node) {
    const cluster::Plan plan = new_place(node);
    auto& host = hosts[node];
    if (host != nullptr) {
      if (host->report().front().state == cluster::NodeState::running) {
        ASSERT_TRUE(host->stop(node));
      }
      const std::string before = cluster::node_folder(host->plan(), node);
      host.reset();
      std::filesystem::rename(before, cluster::node_folder(plan, node));
    }
    host = host_at(plan);
    ASSERT_TRUE(host->start(node));
  }
  std::string listen(NodeId node) const { return hosts.at(node)->plan().find(node)->listen; }

  // Whether every node reaches all three, and its map has the keyspace and the current address of
  // each node.
  bool are_together() const {
    for (const auto& [node, host] : hosts) {
      AdminClient admin(listen(node));
      const auto status = admin.status();
      const auto map = admin.catalog();
      if (!status || !map || status->status.reachable.size() < hosts.size()) return false;
      if (map->find("bank") == nullptr) return false;
      for (const auto& [other, there] : hosts) {
        if (map->member(other)->client_address != listen(other)) return false;
      }
    }
    return true;
  }

  test::Folder folder;
  int places = 0;
  std::map<NodeId, std::unique_ptr<cluster::Supervisor>> hosts;
  std::unique_ptr<Client> client;
};

TEST_F(Moved, ANodeIsFoundAgain) {
  // N1 is often the leader, and n3 a follower.
  for (const NodeId node : {n3, n1}) {
    settle(node);
    ASSERT_TRUE(eventually([&] { return are_together(); }));
    const Answer written = client->put("bank", "key", "after", {.level = Level::all});
    EXPECT_TRUE(written.is_done()) << test::describe(written);
  }
  EXPECT_TRUE(eventually([&] {
    client->get("bank", "key");  // the answer carries the epoch of the cluster map
    return client->catalog()->member(n3)->client_address == listen(n3) &&
           client->catalog()->member(n1)->client_address == listen(n1);
  }));
}

TEST_F(Moved, ADiskIsNotReplacedWhileItsProcessRuns) {
  const cluster::Plan plan = new_place(n3);
  const auto empty = host_at(plan);
  ASSERT_TRUE(empty->start(n3));
  const auto refused = Members({listen(n1)}).replace(n3, plan.find(n3)->listen);
  ASSERT_FALSE(refused.has_value());
  EXPECT_NE(refused.error().detail.find("still runs with its old data directory"), std::string::npos)
      << refused.error().detail;
}

TEST_F(Moved, AMajorityIsFoundAgain) {
  for (const NodeId node : {n2, n3}) ASSERT_TRUE(hosts.at(node)->stop(node));
  for (const NodeId node : {n2, n3}) settle(node);
  ASSERT_TRUE(eventually([&] { return are_together(); }));
  EXPECT_TRUE(client->put("bank", "key", "after", {.level = Level::all}).is_done());
}

// No node can reach another, so the cluster map cannot be changed.
TEST_F(Moved, AllAtOnceAreShownToEachOtherByAnotherInit) {
  for (const NodeId node : {n1, n2, n3}) ASSERT_TRUE(hosts.at(node)->stop(node));
  for (const NodeId node : {n1, n2, n3}) settle(node);
  const auto shown = test::Program(folder).run({"cluster", "init", listen(n1) + "," + listen(n2) + "," + listen(n3)});
  EXPECT_EQ(shown.exit, 0) << shown.err;
  ASSERT_TRUE(eventually([&] { return are_together(); }));
}

// The other nodes have moved too, so n3 has only old addresses of them, and they have an old
// address of n3.
TEST_F(Moved, MembersAddTellsTheClusterWhereAMemberIs) {
  ASSERT_TRUE(hosts.at(n3)->stop(n3));
  for (const NodeId node : {n1, n2}) {
    settle(node);
    ASSERT_TRUE(eventually([&] {
      const auto map = AdminClient(listen(n1)).catalog();
      return map && map->member(node)->client_address == listen(node);
    }));
  }
  settle(n3);
  const auto added =
      test::Program(folder).run({"members", "add", listen(n3), "--endpoints", listen(n1) + "," + listen(n2)});
  EXPECT_EQ(added.exit, 0) << added.err;
  EXPECT_THAT(added.out, testing::HasSubstr(listen(n3)));
  ASSERT_TRUE(eventually([&] { return are_together(); }));
  const auto fresh =
      MUST(Client::connect({.endpoints = {listen(n3)}, .deadline = patience, .connect_deadline = patience}));
  EXPECT_TRUE(fresh->put("bank", "key", "after", {.level = Level::all}).is_done());
}

TEST_F(Moved, AStrangerAtAnOldAddressIsNotTakenForTheMember) {
  const std::string place = folder.path() + "/stranger";
  cluster::Plan plan = MUST(cluster::make_plan("stranger", place, 1));
  plan.nodes.front().node = n3;
  plan.nodes.front().listen = listen(n3);
  plan.nodes.front().peer_listen = hosts.at(n3)->plan().find(n3)->peer_listen;
  ASSERT_TRUE(hosts.at(n3)->stop(n3));
  std::filesystem::create_directories(place);
  const auto stranger = MUST(cluster::Supervisor::create(
      {.plan = plan, .binary = places::rift_binary(), .start_limit = patience, .stop_limit = patience}));
  ASSERT_TRUE(stranger->start(n3));
  MUST(admin::found_cluster({plan.nodes.front().listen}, {.limit = patience}));
  MUST(AdminClient(plan.nodes.front().listen, patience).create_keyspace({.name = "bank", .mode = Mode::cp}));

  const Members members({listen(n1), listen(n2)}, patience);
  const auto survey = members.survey();
  ASSERT_TRUE(survey.has_value());
  EXPECT_FALSE(survey->nodes.at(n3).has_value()) << "it is asked there, and another answers";
  for (int i = 0; i < 30; ++i) {
    const std::string key = "key" + std::to_string(i);
    const Answer written = client->put("bank", key, "ours");
    ASSERT_TRUE(written.is_done()) << test::describe(written);
  }
  const auto theirs = test::own_copy(plan.nodes.front().listen, "bank");
  EXPECT_TRUE(theirs.empty()) << theirs.size() << " writes went to another cluster";
  EXPECT_EQ(client->catalog()->cluster, survey->catalog.cluster);

  settle(n3);
  ASSERT_TRUE(eventually([&] { return are_together(); }));
  EXPECT_TRUE(client->put("bank", "key", "after", {.level = Level::all}).is_done());
}

// Node 3 has a host name, which test_host.cc resolves.
class Named : public testing::Test {
 protected:
  Named() {
    point_to("127.0.0.2");
    ::setenv("TEST_HOST_FILE", (folder.path() + "/hosts").c_str(), 1);
    nodes.emplace(test::Nodes::Options{.before_start = ". '" + folder.path() + "/before-start'",
                                       .change_plan = [this](cluster::NodePlan& node) {
                                         if (node.node == n3) give_name(node);
                                       }});
    nodes->create({.name = "bank", .mode = Mode::cp});
  }
  ~Named() override { ::unsetenv("TEST_HOST_FILE"); }

  // The node listens on the address to which the name leads when it starts.
  void give_name(cluster::NodePlan& node) const {
    const std::string port = node.listen.substr(node.listen.rfind(':'));
    const std::string peer_port = node.peer_listen.substr(node.peer_listen.rfind(':'));
    node.listen = name + port;
    folder.write("before-start", "case \"$*\" in */n3/*)\n  host=$(cat '" + folder.path() +
                                     "/hosts')\n  set -- \"$@\" --set node.listen=$host" + port +
                                     " --set node.peer_listen=$host" + peer_port + " --set node.advertise=" + name +
                                     port + " --set node.peer_advertise=" + name + peer_port +
                                     "\nesac\nexport LD_LIBRARY_PATH='" + places::binary_dir() +
                                     "/tests' LD_PRELOAD=libtest_host.so\n");
  }
  // The file is replaced in one step, so that no look-up finds it missing or incomplete.
  void point_to(const std::string& host) const {
    std::filesystem::rename(folder.write("hosts.new", host + "\n"), folder.path() + "/hosts");
  }
  std::string listen(NodeId node) const { return nodes->node(node).listen; }

  const std::string name = "riftnode";
  test::Folder folder;
  std::optional<test::Nodes> nodes;
};

TEST_F(Named, ANodeWhoseNameLeadsToAnotherAddressIsFoundAgain) {
  const auto client =
      MUST(Client::connect({.endpoints = {}, .pin = listen(n3), .deadline = patience, .connect_deadline = patience}));
  const Answer before = client->put("bank", "key", "before", {.level = Level::all});
  ASSERT_TRUE(before.is_done()) << test::describe(before);
  ASSERT_TRUE(nodes->supervisor().stop(n3));
  point_to("127.0.0.3");
  ASSERT_TRUE(nodes->supervisor().start(n3));

  // By itself, gRPC looks a name up again only after 30 s.
  const auto begun = std::chrono::steady_clock::now();
  const Answer written = client->put("bank", "key", "after");
  EXPECT_TRUE(written.is_done()) << test::describe(written);
  const auto reaches_all = [&](NodeId node) {
    const auto status = AdminClient(listen(node)).status();
    return status && status->status.reachable.size() == 3;
  };
  EXPECT_TRUE(eventually([&] { return reaches_all(n1) && reaches_all(n2) && reaches_all(n3); }));
  EXPECT_LT(std::chrono::steady_clock::now() - begun, std::chrono::seconds(10));
  const Answer by_all = client->put("bank", "key", "after", {.level = Level::all});
  EXPECT_TRUE(by_all.is_done()) << test::describe(by_all);
}

}  // namespace
}  // namespace rift::moved_test
