// Clean and unclean stops, and what the next start does after them, tested with whole Nodes.
#include "tests/unit/node/lifecycle_checks.h"

namespace rift::node {
namespace {

TEST(Stop, ThatIsCleanKeepsTheIncarnation) {
  NodeWorld world;
  world.found(world.first_catalog(1));
  const std::uint64_t incarnation = incarnation_of(world);
  ASSERT_TRUE(world.stop());
  EXPECT_TRUE(has_meta(world.seat(), "clean_stop"));
  world.lose_power();  // the stop has reported that everything is durable
  MUST(world.start());
  EXPECT_EQ(incarnation_of(world), incarnation);
  EXPECT_FALSE(has_meta(world.seat(), "clean_stop")) << "used up: the next stop has to be clean again";
}

TEST(Stop, ThatIsNoneDrawsANewIncarnation) {
  NodeWorld world;
  world.found(world.first_catalog(1));
  const std::uint64_t first = incarnation_of(world);
  world.kill();
  MUST(world.start());
  const std::uint64_t second = incarnation_of(world);
  EXPECT_EQ(second >> 32, (first >> 32) + 1);
  ASSERT_TRUE(world.stop());
  world.kill();
  MUST(world.start());
  EXPECT_EQ(incarnation_of(world), second);
  world.kill();  // after a start that followed a clean stop
  MUST(world.start());
  EXPECT_EQ(incarnation_of(world) >> 32, (first >> 32) + 2);
}

TEST(Stop, RefusesNewWorkAsNotDone) {
  NodeWorld world;
  world.found(world.first_catalog(1));
  world.node().stop([] {});
  const Response response = world.call(in("_system", kit::get("catalog")));
  EXPECT_EQ(response.code, Code::not_ready);
  EXPECT_EQ(response.outcome, Outcome::not_done);
  EXPECT_THAT(world.status().not_ready_because, testing::HasSubstr("stopping"));
}

TEST(Stop, SaysWhoStopsToThoseThatForwardToIt) {
  NodeWorld world;
  world.found(world.first_catalog(1));
  world.node().stop([] {});
  EXPECT_EQ(world.call(in("_system", kit::get("catalog"))).receipt.served_by, NodeId(1));
}

TEST(Stop, OfAnUnfoundedNodeIsClean) {
  NodeWorld world;
  const std::uint64_t incarnation = incarnation_of(world);
  ASSERT_TRUE(world.stop());
  world.kill();
  MUST(world.start());
  EXPECT_EQ(incarnation_of(world), incarnation);
}

// A world in which this node and an unreachable peer own an ap keyspace.
struct WithAnAbsentOwner : NodeWorld {
  explicit WithAnAbsentOwner(NodeId owner = NodeId(2)) {
    topology::Catalog catalog = first_catalog(2);
    add(catalog, "carts", Mode::ap, {{NodeId(1), owner}});
    MUST(found_one(catalog));
    pass(std::chrono::milliseconds(100));
  }
  std::size_t hints() { return seat().store.size(env::Table::hint); }
};

// A paused process resumes with requests in its inbox while its timers are due. The mark of a clean
// stop must not be written before those requests are handled.
TEST(Stop, DoesNotLeaveItsMarkBeforeWhatWaitsInTheInbox) {
  WithAnAbsentOwner world;
  // It answers pings but acknowledges no write, so there is no hint yet.
  world.play(NodeId(2));
  world.pass(std::chrono::seconds(1));
  ASSERT_EQ(world.status().reachable.size(), 2u);
  const std::size_t before = world.hints();
  world.submit(in("carts", kit::put("a", "1")));
  bool stopped = false;
  world.node().stop([&] { stopped = true; });
  world.seat().executor.pause(std::chrono::milliseconds(30));
  bool marked_too_early = false;
  ASSERT_TRUE(world.pass_until(
      [&] {
        if (has_meta(world.seat(), "clean_stop") && world.hints() == before) marked_too_early = true;
        return stopped;
      },
      std::chrono::seconds(5)));
  EXPECT_FALSE(marked_too_early) << "a clean start would owe n2 the write for ever";
  EXPECT_TRUE(has_meta(world.seat(), "clean_stop"));
  EXPECT_GT(world.hints(), before);
}

TEST(Stop, TurnsWhatIsInFlightIntoHints) {
  WithAnAbsentOwner world;
  world.play(NodeId(2));
  world.pass(std::chrono::seconds(1));
  const std::size_t before = world.hints();
  // At ONE this node's copy is enough.
  EXPECT_EQ(world.call(in("carts", kit::put("a", "1"))).code, Code::ok);
  ASSERT_TRUE(world.stop());
  EXPECT_GT(world.hints(), before);
  EXPECT_TRUE(has_meta(world.seat(), "clean_stop"));
}

// A world in which only the peer owns the ap keyspace.
struct WithAnOwnerElsewhere : NodeWorld {
  WithAnOwnerElsewhere() {
    topology::Catalog catalog = first_catalog(2);
    add(catalog, "carts", Mode::ap, {{NodeId(2)}});
    MUST(found_one(catalog));
    play(NodeId(2));
    pass(std::chrono::seconds(1));
  }
};

TEST(Stop, WaitsForTheAnswersToWhatItForwarded) {
  WithAnOwnerElsewhere world;
  const RequestId id = world.submit(in("carts", kit::put("a", "1")));
  world.settle();
  ASSERT_EQ(world.forwards_to(NodeId(2)).size(), 1U);
  bool stopped = false;
  world.node().stop([&] { stopped = true; });
  world.pass(std::chrono::milliseconds(500));
  EXPECT_FALSE(stopped);
  Response done;
  done.id = world.forwards_to(NodeId(2)).back().id;
  world.say(NodeId(2), PartitionId(), wire::ForwardReply{.response = std::move(done)});
  ASSERT_TRUE(world.pass_until([&] { return stopped; }, std::chrono::seconds(1)));
  const auto reply = world.take_reply(id);
  ASSERT_TRUE(reply.has_value());
  EXPECT_EQ(reply->outcome, Outcome::done);
}

TEST(Stop, IsCleanAlthoughAForwardIsNeverAnswered) {
  WithAnOwnerElsewhere world;
  world.submit(in("carts", kit::put("a", "1")));
  ASSERT_TRUE(world.stop());
  EXPECT_TRUE(has_meta(world.seat(), "clean_stop"));
}

// While the disk hangs nothing is durable, so the node must not report that it has stopped.
TEST(Stop, IsToldWhenTheMarkIsDurable) {
  NodeWorld world;
  world.found(world.first_catalog(1));
  world.pass(std::chrono::seconds(1));
  world.seat().hold_disk = true;
  bool stopped = false;
  world.node().stop([&stopped] { stopped = true; });
  world.pass(std::chrono::seconds(1));
  EXPECT_FALSE(stopped);
  world.seat().hold_disk = false;
  world.settle();
  EXPECT_TRUE(stopped);
  world.lose_power();
  EXPECT_TRUE(has_meta(world.seat(), "clean_stop"));
}

// The stop gives up on a disk that is only slow. When the disk answers later, the node must not
// report the stop a second time.
TEST(Stop, EndsOnceAlthoughTheDiskAnswersAfterAll) {
  NodeWorld world;
  world.found(world.first_catalog(1));
  world.pass(std::chrono::seconds(1));
  world.seat().hold_disk = true;
  int stopped = 0;
  world.node().stop([&stopped] { ++stopped; });
  ASSERT_TRUE(world.pass_until([&] { return stopped > 0; }, std::chrono::seconds(5)));
  world.seat().hold_disk = false;
  world.settle();
  EXPECT_EQ(stopped, 1);
}

TEST(Stop, GivesUpOnWritesThatDoNotEnd) {
  NodeWorld world;
  topology::Catalog catalog = world.first_catalog(1);
  NodeWorld::add(catalog, "bank", Mode::cp, {{NodeId(1)}});
  world.found(catalog);
  EXPECT_EQ(world.call(in("bank", kit::put("a", "1"))).code, Code::ok);
  const std::uint64_t incarnation = incarnation_of(world);
  world.seat().hold_disk = true;  // a leader counts its own copy only when it is durable
  world.submit(in("bank", kit::put("b", "2")));
  world.pass(std::chrono::milliseconds(10));
  const Time start = world.seat().executor.now().steady;
  bool stopped = false;
  world.node().stop([&] { stopped = true; });
  ASSERT_TRUE(world.pass_until([&] { return stopped; }, std::chrono::seconds(5)));
  EXPECT_GE(world.seat().executor.now().steady - start, std::chrono::seconds(2));
  EXPECT_FALSE(has_meta(world.seat(), "clean_stop"));
  world.kill();
  world.seat().hold_disk = false;
  MUST(world.start());
  EXPECT_NE(incarnation_of(world), incarnation);
}

// --- replicas that do not run --------------------------------------------------------------------

struct WithTwoPartitions : NodeWorld {
  WithTwoPartitions() {
    topology::Catalog catalog = first_catalog(1);
    add(catalog, "good", Mode::ap, {{NodeId(1)}});
    add(catalog, "bad", Mode::cp, {{NodeId(1)}});
    bad = partition_of(catalog, "bad");
    found_catalog = catalog;
  }
  void spoil() {
    seat().store.poke(env::Table::state_cp, wire::cp_applied_key(bad, Generation(1)), Bytes("no record"));
  }

  topology::Catalog found_catalog;
  PartitionId bad;
};

TEST(Start, GoesOnWithoutAReplicaThatCannotOpen) {
  WithTwoPartitions world;
  world.found(world.found_catalog);
  world.kill();
  world.spoil();
  MUST(world.start());
  world.pass(std::chrono::seconds(2));
  EXPECT_EQ(world.counter(NodeCounter::replicas_not_started), 1u);
  EXPECT_EQ(world.call(in("good", kit::put("a", "1"))).code, Code::ok);
  EXPECT_FALSE(world.call(in("bad", kit::put("a", "1"))).outcome == Outcome::done);
}

// The bootstrap of a replica and its failure are discarded together. If half of the bootstrap
// stayed on disk, the next start would take it for a complete one.
TEST(Start, DropsWhatAReplicaWroteThatCouldNotOpen) {
  WithTwoPartitions world;
  world.seat().store.poke(env::Table::meta, wire::partition_meta_key(world.bad, "floor"),
                          Bytes("no number"));  // the bootstrap does not overwrite it
  MUST(world.found_one(world.found_catalog));
  world.pass(std::chrono::milliseconds(100));
  EXPECT_EQ(world.counter(NodeCounter::replicas_not_started), 1u);
  EXPECT_FALSE(MUST(world.seat().store.get(env::Table::meta, wire::partition_meta_key(world.bad, "create"))));
  EXPECT_EQ(world.call(in("good", kit::put("a", "1"))).code, Code::ok);
}

TEST(Stop, IsUncleanWhileAReplicaHasNotStarted) {
  WithTwoPartitions world;
  world.found(world.found_catalog);
  ASSERT_TRUE(world.stop());
  world.kill();
  world.spoil();
  MUST(world.start());
  world.pass(std::chrono::milliseconds(100));
  const std::uint64_t incarnation = incarnation_of(world);
  ASSERT_TRUE(world.stop());
  EXPECT_FALSE(has_meta(world.seat(), "clean_stop")) << "what the replica owes is not known";
  world.kill();
  MUST(world.start());
  EXPECT_NE(incarnation_of(world), incarnation);
}

// A scan meets a record whose key cannot be parsed.
void stop_by_rot(WithTwoPartitions& world) {
  Request scan = in("good", kit::get(""));
  scan.verb = Verb::scan;
  scan.partition = NodeWorld::partition_of(world.found_catalog, "good");
  const std::string key = wire::ap_data_key(scan.partition, Generation(1), "a") + "rotten";
  world.seat().store.poke(env::Table::state_ap, key, Bytes("v"));
  EXPECT_EQ(world.call(scan).code, Code::corruption);
}

TEST(Stop, IsUncleanAfterAReplicaHasStopped) {
  WithTwoPartitions world;
  world.found(world.found_catalog);
  EXPECT_EQ(world.call(in("good", kit::put("a", "1"))).code, Code::ok);
  stop_by_rot(world);
  EXPECT_EQ(world.counter(NodeCounter::stopped_replicas), 1u);
  ASSERT_TRUE(world.stop());
  EXPECT_FALSE(has_meta(world.seat(), "clean_stop"));
}

// The node has answered the put that waits for the disk. Its replica will never end it.
TEST(Stop, DoesNotWaitForAReplicaThatHasStopped) {
  WithTwoPartitions world;
  world.found(world.found_catalog);
  world.seat().hold_disk = true;
  const RequestId waiting = world.submit(in("good", kit::put("b", "1")));
  world.settle();
  ASSERT_FALSE(world.take_reply(waiting));
  stop_by_rot(world);
  EXPECT_TRUE(world.take_reply(waiting));
  world.seat().hold_disk = false;
  bool stopped = false;
  world.node().stop([&stopped] { stopped = true; });
  EXPECT_TRUE(world.pass_until([&] { return stopped; }, std::chrono::seconds(1)));
  EXPECT_FALSE(has_meta(world.seat(), "clean_stop"));
}

// --- disks ---------------------------------------------------------------------------------------

TEST(Start, RefusesTheDirectoryOfAnotherNode) {
  NodeWorld world;
  Seat& seat = world.seat();
  world.kill();
  const auto made = Node::create({.self = NodeId(2), .dial = {}}, Env{.clock = seat.executor,
                                                                      .executor = seat.executor,
                                                                      .storage = seat.store,
                                                                      .network = seat.network,
                                                                      .log = *seat.log,
                                                                      .seed = 7,
                                                                      .recorder = nullptr,
                                                                      .fatal = [](const Error&) {}});
  ASSERT_FALSE(made);
  EXPECT_EQ(made.error().code, Code::invalid);
  EXPECT_THAT(made.error().detail, testing::HasSubstr("belongs to n1"));
  EXPECT_TRUE(world.start()) << "and it was left as it was";
}

TEST(Start, RefusesADiskWhoseFoundingIsMissing) {
  NodeWorld world;
  world.found(world.first_catalog(1));
  world.kill();
  world.seat().store.poke(env::Table::meta, wire::node_meta_key("founding"), std::nullopt);
  world.seat().store.poke(env::Table::state_cp,
                          wire::cp_data_key(topology::system_partition, Generation(1), topology::catalog_key),
                          std::nullopt);
  const auto started = world.start();
  ASSERT_FALSE(started);
  EXPECT_EQ(started.error().code, Code::corruption);
}

TEST(Start, RefusesAMapThatCannotBeRead) {
  NodeWorld world;
  world.found(world.first_catalog(1));
  world.pass(std::chrono::seconds(2));
  world.kill();
  world.seat().store.poke(env::Table::state_cp,
                          wire::cp_data_key(topology::system_partition, Generation(1), topology::catalog_key),
                          Bytes("no map"));
  const auto started = world.start();
  ASSERT_FALSE(started);
  EXPECT_EQ(started.error().code, Code::corruption);
}

}  // namespace
}  // namespace rift::node
