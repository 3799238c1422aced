// A cluster of real processes grows, gets a disk replaced and shrinks under load. Every
// acknowledged write must still be there.
#include <filesystem>

#include "admin/members.h"
#include "health/tolerance.h"
#include "tests/integration/load.h"
#include "tests/integration/program.h"

namespace rift::members_test {
namespace {

using admin::Members;
using test::eventually;
using test::Nodes;
using test::Writer;

const NodeId n1{1}, n2{2}, n3{3}, n4{4}, n5{5};

class Grown : public testing::Test {
 protected:
  std::vector<NodeId> voters(const std::string& name) {
    const auto survey = members.survey();
    if (!survey) return {};
    for (const admin::Group& group : survey->groups) {
      if (group.name == name && group.settled) return group.voters;
    }
    return {};
  }
  std::optional<NodeStatus> status(NodeId node) {
    const auto told = AdminClient(nodes.node(node).listen).status();
    return told ? std::optional(told->status) : std::nullopt;
  }
  std::uint64_t refused_at(NodeId node) {
    const auto told = status(node);
    return told ? told->counters[NodeCounter::hellos_refused] : 0;
  }
  bool is_reached(NodeId node, NodeId from) {
    const auto told = status(from);
    return told && std::count(told->reachable.begin(), told->reachable.end(), node) == 1;
  }
  bool is_expelled(NodeId node) {
    const auto told = status(node);
    return told && !told->ready && told->not_ready_because.starts_with("this node was expelled");
  }
  std::string why(const std::string& keyspace) {
    const auto survey = members.survey();
    return survey ? health::what_can_fail(*survey, *survey->catalog.find(keyspace)) : survey.error().detail;
  }
  void expect_voters(const std::string& group, const std::vector<NodeId>& wanted) {
    EXPECT_TRUE(eventually([&] { return voters(group) == wanted; })) << group << ": " << why("_system");
  }

  Nodes nodes{5, 3};
  Members members{{nodes.node(n1).listen, nodes.node(n2).listen}, test::patience};
};

TEST_F(Grown, GetsADiskReplacedAndShrinksUnderLoad) {
  nodes.create({.name = "bank", .mode = Mode::cp});
  std::vector<std::unique_ptr<Writer>> writers;
  for (const std::string name : {"a", "b"})
    writers.push_back(std::make_unique<Writer>(nodes.client(), Writer::Options{.keyspace = "bank", .prefix = name}));
  const auto grows_by = [&](std::size_t count) {
    const std::size_t wanted = test::total(writers) + count;
    return eventually([&] { return test::total(writers) >= wanted; });
  };
  ASSERT_TRUE(grows_by(100));

  for (const NodeId id : {n4, n5}) {
    const auto added = members.add(nodes.node(id).listen);
    ASSERT_TRUE(added.has_value()) << added.error().detail;
  }
  expect_voters("_system/0", {n1, n2, n3, n4, n5});
  ASSERT_TRUE(grows_by(100));

  // A known node returns with an empty disk. It is refused until an administrator confirms that the
  // old disk is gone.
  ASSERT_TRUE(nodes.supervisor().kill(n3));
  std::filesystem::remove_all(nodes.data(n3));
  ASSERT_TRUE(nodes.supervisor().start(n3));
  EXPECT_EQ(members.add(nodes.node(n3).listen).error().code, Code::invalid);
  const auto replaced = members.replace(n3, "");
  ASSERT_TRUE(replaced.has_value()) << replaced.error().detail;
  expect_voters("bank/0", {n1, n2, n3});
  expect_voters("_system/0", {n1, n2, n3, n4, n5});
  ASSERT_TRUE(grows_by(100));

  // One of the new nodes takes over the copy of n2.
  const auto removed = members.remove(n2, [](const std::string&) {});
  ASSERT_TRUE(removed.has_value()) << removed.error().detail;
  EXPECT_EQ(removed->member(n2), nullptr);
  EXPECT_TRUE(eventually([&] {
    const auto told = status(n2);
    return told && !told->ready && told->not_ready_because.find("or was removed") != std::string::npos;
  }));
  expect_voters("_system/0", {n1, n3, n4, n5});
  ASSERT_TRUE(nodes.supervisor().kill(n2));
  ASSERT_TRUE(grows_by(100));
  for (const auto& writer : writers) writer->stop();

  const auto writes = test::all_acknowledged(writers);
  EXPECT_THAT(test::missing(*nodes.client_of(n3), "bank", writes), testing::IsEmpty()) << "of " << writes.size();
  EXPECT_TRUE(eventually([&] { return why("bank") == "bank: 3 of 3 replicas available; tolerates 1 more failure"; }))
      << why("bank");
}

std::set<std::string> own_sockets() {
  std::set<std::string> sockets;
  for (const auto& descriptor : std::filesystem::directory_iterator("/proc/self/fd")) {
    std::error_code has_closed;
    const std::string target = std::filesystem::read_symlink(descriptor, has_closed);
    if (target.starts_with("socket:")) sockets.insert(target);
  }
  return sockets;
}

TEST_F(Grown, SurveysKeepTheirConnectionsAndFindANodeThatHasRestarted) {
  const auto before = own_sockets();
  ASSERT_TRUE(members.survey().has_value());
  auto kept = own_sockets();
  std::erase_if(kept, [&](const std::string& socket) { return before.contains(socket); });
  EXPECT_GE(kept.size(), 3U);
  ASSERT_TRUE(members.survey().has_value());
  EXPECT_THAT(own_sockets(), testing::IsSupersetOf(kept));

  ASSERT_TRUE(nodes.supervisor().kill(n3));
  ASSERT_TRUE(nodes.supervisor().start(n3));
  ASSERT_TRUE(eventually([&] { return status(n3).has_value(); }));
  const auto survey = members.survey();
  ASSERT_TRUE(survey.has_value()) << survey.error().detail;
  EXPECT_TRUE(survey->nodes.at(n3).has_value()) << survey->nodes.at(n3).error().detail;
}

TEST_F(Grown, TheDiskWithTheOnlyCopyIsReplacedWhenTheLossIsAccepted) {
  nodes.create({.name = "carts", .mode = Mode::ap, .copies = 1, .partitions = 3});
  nodes.create({.name = "bank", .mode = Mode::cp, .copies = 1, .partitions = 3});
  ASSERT_TRUE(nodes.supervisor().kill(n3));
  const std::string old_disk = nodes.folder().path() + "/old";
  std::filesystem::rename(nodes.data(n3), old_disk);
  ASSERT_TRUE(nodes.supervisor().start(n3));
  std::vector<std::string> command = {"members", "replace", "n3", "--endpoints", nodes.node(n1).listen};
  const test::Program rift(nodes.folder());
  EXPECT_THAT(rift.run(command).err, testing::HasSubstr("rift keyspace alter bank --replication-factor 2"));
  ASSERT_TRUE(eventually([&] {
    return rift.run({"keyspace", "alter", "bank", "--copies", "2", "--endpoints", nodes.node(n1).listen}).exit == 0;
  }));
  const auto refused = rift.run(command);
  EXPECT_EQ(refused.exit, 2) << refused.out;
  EXPECT_THAT(refused.err, testing::HasSubstr("too few other replicas are reachable and up to date"));
  EXPECT_FALSE(status(n3)->ready);
  command.push_back("--accept-loss");
  const auto accepted = rift.run(command);
  EXPECT_EQ(accepted.exit, 0) << accepted.err;
  EXPECT_TRUE(eventually([&] { return why("carts").find("1 of 1 replicas available") != std::string::npos; }))
      << why("carts");

  // The old disk turns up again.
  ASSERT_TRUE(nodes.supervisor().kill(n3));
  std::filesystem::remove_all(nodes.data(n3));
  std::filesystem::rename(old_disk, nodes.data(n3));
  ASSERT_TRUE(nodes.supervisor().start(n3));
  EXPECT_TRUE(eventually([&] { return is_expelled(n3); }));
  const auto again = rift.run(command);
  EXPECT_EQ(again.exit, 2) << again.out;
  EXPECT_THAT(again.err, testing::HasSubstr("n3 runs with an earlier data directory"));
}

// A backup of a stopped node's disk is restored later. The copy lacks votes and writes that the
// node has made since, so the node must not go on with it.
TEST_F(Grown, ACopyOfADiskIsRefusedHoweverOftenItStarts) {
  nodes.create({.name = "bank", .mode = Mode::cp});
  const auto put = [&](const std::string& key) { ASSERT_TRUE(nodes.client()->put("bank", key, "1").is_done()); };
  const std::string copy = nodes.folder().path() + "/copy";
  ASSERT_TRUE(nodes.supervisor().stop(n3));
  std::filesystem::copy(nodes.data(n3), copy, std::filesystem::copy_options::recursive);
  ASSERT_TRUE(nodes.supervisor().start(n3));
  ASSERT_TRUE(eventually([&] { return is_reached(n3, n1) && is_reached(n3, n2); }));
  put("after the copy");
  ASSERT_TRUE(nodes.supervisor().stop(n3));
  std::filesystem::remove_all(nodes.data(n3));
  std::filesystem::copy(copy, nodes.data(n3), std::filesystem::copy_options::recursive);
  for (int i = 0; i < 3; ++i) {
    const std::uint64_t before = refused_at(n1);
    ASSERT_TRUE(nodes.supervisor().start(n3));
    EXPECT_TRUE(eventually([&] { return refused_at(n1) > before + 3; }));
    EXPECT_TRUE(eventually([&] { return !is_reached(n3, n1) && !is_reached(n3, n2); }));
    EXPECT_TRUE(eventually([&] { return is_expelled(n3); }));
    const std::vector<std::string> all = {nodes.node(n1).listen, nodes.node(n2).listen, nodes.node(n3).listen};
    EXPECT_EQ(admin::wait_until_connected(all, std::chrono::milliseconds(100)), std::vector<NodeId>{n3});
    ASSERT_TRUE(nodes.supervisor().stop(n3));
  }
  put("without it");
}

TEST_F(Grown, LeadershipMovesAndSaysWhy) {
  nodes.create({.name = "bank", .mode = Mode::cp});
  const NodeId to = nodes.follower("bank");
  ASSERT_TRUE(members.transfer("bank", to).has_value());
  ASSERT_TRUE(eventually([&] { return nodes.leader("bank") == to; }));
  const auto survey = members.survey();
  ASSERT_TRUE(survey.has_value());
  for (const admin::Group& group : survey->groups) {
    if (group.name != "bank/0") continue;
    EXPECT_EQ(group.leader, to);
    EXPECT_THAT(group.replicas.at(to).history, testing::Contains(testing::Field(&RoleEvent::reason, "transfer")));
  }
  EXPECT_EQ(members.transfer("bank", n4).error().code, Code::invalid) << "it does not vote";
  EXPECT_EQ(members.transfer("nothing", to).error().code, Code::unknown_keyspace);
}

// Without the command's request, the leader would hand over to the first owner after ten seconds.
TEST_F(Grown, ALeaderThatIsAskedToLeadStays) {
  nodes.create({.name = "bank", .mode = Mode::cp});
  const NodeId to = nodes.keyspace("bank")->partitions.front().owners.back();
  MUST(members.transfer("bank", to));
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(12);
  while (std::chrono::steady_clock::now() < until) {
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
    MUST(members.transfer("bank", to));
  }
  const admin::Group bank = MUST(members.survey()).groups.back();
  ASSERT_EQ(bank.name, "bank/0");
  EXPECT_THAT(bank.replicas.at(to).history,
              testing::Not(testing::Contains(testing::Field(&RoleEvent::reason, "preferred"))));
}

// The leader tries to hand over to a node that is down, for one election timeout.
TEST_F(Grown, ATransferWaitsForOneThatIsUnderWay) {
  nodes.create({.name = "bank", .mode = Mode::cp});
  const PartitionId bank = nodes.keyspace("bank")->partitions.front().id;
  MUST(members.transfer("bank", n1));
  ASSERT_TRUE(nodes.supervisor().stop(n3));
  MUST(AdminClient(nodes.node(n1).listen).transfer(bank, n3));
  const auto moved = members.transfer("bank", n2);
  ASSERT_TRUE(moved.has_value()) << moved.error().detail;
  EXPECT_EQ(nodes.leader("bank"), n2);
}

// Two of three disks are lost for good. The third node goes on with what it holds, and two new
// nodes bring the cluster back to three copies.
TEST_F(Grown, GoesOnFromOneSurvivorAndIsThreeAgain) {
  nodes.create({.name = "bank", .mode = Mode::cp});
  nodes.create({.name = "carts", .mode = Mode::ap, .copies = 3, .partitions = 2});
  std::vector<test::Acknowledged> writes;
  {
    const auto client = nodes.client();
    for (int i = 0; i < 200; ++i) {
      const test::Acknowledged write{
          .key = "key" + std::to_string(i), .value = "value" + std::to_string(i), .version = {}};
      for (const std::string keyspace : {"bank", "carts"})
        ASSERT_TRUE(client->put(keyspace, write.key, write.value, {.level = Level::all}).is_done());
      writes.push_back(write);
    }
  }
  for (const NodeId lost : {n2, n3}) {
    ASSERT_TRUE(nodes.supervisor().kill(lost));
    std::filesystem::remove_all(nodes.data(lost));
  }
  const auto client = nodes.client_of(n1);
  EXPECT_FALSE(client->put("bank", "key", "x", {.deadline = std::chrono::seconds(2)}).is_done());

  const std::vector<std::string> command = {
      "members", "recover", "--lost", "n2,n3", "--endpoints", nodes.node(n1).listen, "-o", "json"};
  const test::Program rift(nodes.folder());
  const auto explained = rift.run(command);
  EXPECT_EQ(explained.exit, 2) << explained.err;
  EXPECT_THAT(explained.err, testing::HasSubstr("bank/0: 1 of 3 voters are left; recovery uses the replica on n1"));
  EXPECT_THAT(explained.out + explained.err, testing::HasSubstr("--accept-loss"));
  EXPECT_EQ(MUST(members.catalog()).members.size(), 3U) << "only explained";
  auto accepted = command;
  accepted.push_back("--accept-loss");
  const auto done = rift.run(accepted);
  EXPECT_EQ(done.exit, 0) << done.err;
  EXPECT_THAT(done.out, testing::HasSubstr("rift.members_recover/1"));
  EXPECT_EQ(test::schema_error(done.out, "members"), "");

  EXPECT_EQ(MUST(members.catalog()).members.size(), 1U) << "the lost are forgotten";
  EXPECT_THAT(test::missing(*client, "bank", writes), testing::IsEmpty());
  EXPECT_THAT(test::missing(*client, "carts", writes, Level::all), testing::IsEmpty());
  const Answer written = client->put("bank", "key", "after");
  ASSERT_TRUE(written.is_done()) << test::describe(written);
  EXPECT_EQ(written.receipt.refounded, 1U);

  for (const NodeId id : {n4, n5}) {
    const auto added = members.add(nodes.node(id).listen);
    ASSERT_TRUE(added.has_value()) << added.error().detail;
  }
  expect_voters("_system/0", {n1, n4, n5});
  ASSERT_TRUE(AdminClient(nodes.node(n1).listen, test::patience)
                  .alter_keyspace({.name = "bank", .read = {}, .write = {}, .copies = 3})
                  .has_value());
  expect_voters("bank/0", {n1, n4, n5});
  EXPECT_TRUE(eventually([&] { return why("bank") == "bank: 3 of 3 replicas available; tolerates 1 more failure"; }))
      << why("bank");
  EXPECT_THAT(rift.run({"keyspace", "ls", "--endpoints", nodes.node(n1).listen}).out, testing::HasSubstr("1 of 3"));
  const auto restored = rift.run({"keyspace", "rebalance", "carts", "--endpoints", nodes.node(n1).listen});
  EXPECT_EQ(restored.exit, 0) << restored.err;
  // The cluster no longer needs the survivor.
  ASSERT_TRUE(nodes.supervisor().kill(n1));
  EXPECT_THAT(test::missing(*nodes.client_of(n4), "bank", writes), testing::IsEmpty());
  EXPECT_THAT(test::missing(*nodes.client_of(n4), "carts", writes, Level::majority), testing::IsEmpty());
}

}  // namespace
}  // namespace rift::members_test
