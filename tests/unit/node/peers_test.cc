// Which peers a node accepts, and which it connects to.
#include "node/peers/peers.h"

#include <gmock/gmock.h>

#include "tests/unit/node/node_world.h"
#include "wire/keys.h"
#include "wire/records.h"

namespace rift::node {
namespace {

constexpr std::uint64_t incarnation_of(std::uint64_t counter, std::uint64_t random) { return (counter << 32) | random; }

struct PeersFixture {
  PeersFixture() { peers.set_identity(identity, {incarnation_of(7, 1)}, catalog.epoch); }

  // A valid hello from n2.
  wire::Hello hello() const {
    return {.cluster = catalog.cluster,
            .node = NodeId(2),
            .disk = catalog.member(NodeId(2))->disk,
            .protocol_min = wire::protocol_oldest,
            .protocol_max = wire::protocol_oldest,
            .epoch = MapEpoch(),
            .starts = {incarnation_of(4, 44), incarnation_of(3, 33), incarnation_of(2, 22)}};
  }
  wire::Hello hello_with(std::vector<std::uint64_t> starts) const {
    wire::Hello said = hello();
    said.starts = std::move(starts);
    return said;
  }
  wire::Hello hello_of(std::uint32_t n) const {
    wire::Hello said = hello();
    said.node = NodeId(n);
    said.disk = disk_of(n);
    return said;
  }
  Peers::Verdict judge(const wire::Hello& said) { return peers.judge(said, &catalog); }
  std::string refusal(const wire::Hello& said) {
    const Peers::Verdict verdict = judge(said);
    EXPECT_FALSE(verdict.raised && !verdict.peer) << "a refused peer teaches nothing";
    return verdict.peer ? "accepted" : verdict.why;
  }

  DiskId disk_of(std::uint32_t n) const {
    const topology::Member* member = catalog.member(NodeId(n));
    return member != nullptr ? member->disk : DiskId{.high = 1, .low = n};
  }
  std::string name_of(std::uint32_t n) const { return Peers::start_name(NodeId(n), disk_of(n)); }
  std::uint64_t known(std::uint32_t n) const { return peers.start_of(NodeId(n), disk_of(n)); }

  kit::MapStore store;
  ManualExecutor executor;
  Post network;
  std::unique_ptr<Log> log = make_null_log();
  Recorder recorder;
  Env env{.clock = executor,
          .executor = executor,
          .storage = store,
          .network = network,
          .log = *log,
          .seed = 1,
          .recorder = &recorder,
          .fatal = {}};
  Options options{.self = NodeId(1), .dial = {}};
  topology::Catalog catalog = kit::catalog_of(3, Mode::cp);
  NodeIdentity identity{
      .node = NodeId(1), .cluster = catalog.cluster, .disk = catalog.member(NodeId(1))->disk, .incarnation = 1};
  Peers peers{env, options};
};

TEST(PeersJudge, AcceptsAMemberWithItsDisk) {
  PeersFixture f;
  const Peers::Verdict verdict = f.judge(f.hello());
  EXPECT_EQ(verdict.peer, NodeId(2));
  EXPECT_TRUE(verdict.raised) << "seen for the first time: to be stored";
  EXPECT_EQ(f.known(2), incarnation_of(4, 44));
  EXPECT_FALSE(f.judge(f.hello()).raised);
}

TEST(PeersJudge, RefusesEverybodyBeforeItIsFounded) {
  PeersFixture f;
  EXPECT_FALSE(f.peers.judge(f.hello(), nullptr).peer);
  f.peers.set_identity(NodeIdentity{.node = NodeId(1), .cluster = {}, .disk = f.identity.disk, .incarnation = 1},
                       {incarnation_of(1, 1)}, MapEpoch());
  EXPECT_THAT(f.refusal(f.hello()), testing::HasSubstr("not bootstrapped"));
  wire::Hello unfounded = f.hello();
  unfounded.cluster = {};
  EXPECT_THAT(f.refusal(unfounded), testing::HasSubstr("not bootstrapped"))
      << "two zero clusters are not the same cluster";
}

TEST(PeersJudge, RefusesAnotherCluster) {
  PeersFixture f;
  wire::Hello other = f.hello();
  other.cluster.low += 1;
  EXPECT_THAT(f.refusal(other), testing::HasSubstr("belongs to cluster"));
  other.cluster = {};
  EXPECT_THAT(f.refusal(other), testing::HasSubstr("belongs to cluster"));
}

TEST(PeersJudge, RefusesAStranger) {
  PeersFixture f;
  wire::Hello stranger = f.hello();
  stranger.node = NodeId(9);
  EXPECT_THAT(f.refusal(stranger), testing::HasSubstr("n9 is not a member"));
  stranger.node = NodeId();
  EXPECT_THAT(f.refusal(stranger), testing::HasSubstr("not a member"));
}

// A copied data directory and configuration: the copy would acknowledge writes to this node in its
// own name.
TEST(PeersJudge, RefusesItsOwnName) {
  PeersFixture f;
  wire::Hello twin = f.hello();
  twin.node = f.identity.node;
  twin.disk = f.identity.disk;
  EXPECT_THAT(f.refusal(twin), testing::HasSubstr("duplicate node id"));
}

TEST(PeersJudge, RefusesAWipedDisk) {
  PeersFixture f;
  wire::Hello wiped = f.hello();
  wiped.disk.low += 1;
  EXPECT_THAT(f.refusal(wiped), testing::HasSubstr("different data directory"));
  wiped.disk = f.catalog.member(NodeId(3))->disk;  // the disk of another member
  EXPECT_THAT(f.refusal(wiped), testing::HasSubstr("different data directory"));
  EXPECT_EQ(f.known(2), 0u) << "it must not push the true one out";
}

TEST(PeersJudge, DoesNotExpelByAnOlderMap) {
  PeersFixture f;
  f.catalog.epoch = MapEpoch(5);
  f.catalog.members.at(NodeId(3)).state = topology::MemberState::lost;
  wire::Hello replaced = f.hello();
  replaced.disk.low += 1;
  for (wire::Hello hello : {f.hello_of(9), f.hello_of(3), replaced}) {
    for (const std::uint64_t epoch : {4U, 5U, 6U}) {
      hello.epoch = MapEpoch(epoch);
      EXPECT_EQ(f.judge(hello).expels, epoch <= 5) << to_string(hello.node) << " at " << epoch;
    }
    hello.epoch = MapEpoch(1);
    hello.cluster.low += 1;
    EXPECT_FALSE(f.judge(hello).expels) << "another cluster may have taken over the address";
  }
  ASSERT_TRUE(f.judge(f.hello()).peer);
  EXPECT_TRUE(f.judge(f.hello_with({incarnation_of(3, 33)})).expels) << "an old copy of the disk";
}

TEST(PeersJudge, AnExpulsionEndsWhenThePeerAcceptsOrLeaves) {
  PeersFixture f;
  f.peers.follow(f.catalog);
  EXPECT_FALSE(f.peers.set_expelled_by(NodeId(9), true)) << "a late answer of a peer that has left";
  for (const std::uint32_t n : {2U, 3U}) EXPECT_TRUE(f.peers.set_expelled_by(NodeId(n), true));
  f.peers.set_expelled_by(NodeId(2), false);
  EXPECT_EQ(f.peers.expelled_by(), NodeId()) << "n3 may be down";
  f.peers.set_expelled_by(NodeId(3), true);
  f.peers.set_expelled_by(NodeId(2), false);
  EXPECT_EQ(f.peers.expelled_by(), NodeId(3)) << "n2 may be lost too";
  f.catalog.members.erase(NodeId(3));
  f.peers.follow(f.catalog);
  EXPECT_EQ(f.peers.expelled_by(), NodeId());
}

// The disk was copied during its third start, and the original has been started again since. The
// copy must be refused for good, even if the disk was stopped cleanly before it was copied, and
// however often the copy restarts.
TEST(PeersJudge, RefusesAnOldOrCopiedDisk) {
  PeersFixture f;
  ASSERT_TRUE(f.judge(f.hello()).peer);
  for (const auto& copy : std::vector<std::vector<std::uint64_t>>{
           {incarnation_of(3, 33), incarnation_of(2, 22)},
           {incarnation_of(4, 45), incarnation_of(3, 33), incarnation_of(2, 22)},
           {incarnation_of(5, 1), incarnation_of(4, 45), incarnation_of(3, 33), incarnation_of(2, 22)},
           {incarnation_of(6, 1), incarnation_of(5, 1), incarnation_of(4, 45), incarnation_of(3, 33),
            incarnation_of(2, 22)}})
    EXPECT_THAT(f.refusal(f.hello_with(copy)), testing::HasSubstr("outdated or copied data directory"));
  EXPECT_EQ(f.known(2), incarnation_of(4, 44));
  EXPECT_EQ(f.recorder.marks().at("node.old_disk_refused"), 4u);
}

TEST(PeersJudge, FollowsARestart) {
  PeersFixture f;
  ASSERT_TRUE(f.judge(f.hello()).peer);
  const Peers::Verdict verdict =
      f.judge(f.hello_with({incarnation_of(6, 1), incarnation_of(5, 1), incarnation_of(4, 44), incarnation_of(3, 33)}));
  EXPECT_EQ(verdict.peer, NodeId(2));
  EXPECT_TRUE(verdict.raised);
  EXPECT_THAT(f.refusal(f.hello()), testing::HasSubstr("outdated or copied data directory"))
      << "the earlier one may not come back";
}

// After very many restarts, or after losing records, a disk no longer remembers the start that its
// peers know. The peers accept it only if its start number is far above the known one.
TEST(PeersJudge, BelievesADiskThatRemembersLaterStartsOnly) {
  PeersFixture f;
  ASSERT_TRUE(f.judge(f.hello()).peer);
  EXPECT_THAT(f.refusal(f.hello_with({incarnation_of(5, 1), incarnation_of(4, 1)})),
              testing::HasSubstr("outdated or copied data directory"));
  EXPECT_EQ(f.refusal(f.hello_with({incarnation_of(1028, 1)})), "accepted");
}

TEST(PeersJudge, RefusesAProtocolItDoesNotSpeak) {
  PeersFixture f;
  wire::Hello newer = f.hello();
  newer.protocol_min = newer.protocol_max = wire::protocol_newest + 1;
  EXPECT_THAT(f.refusal(newer), testing::HasSubstr("protocol versions"));
  wire::Hello older = f.hello();
  older.protocol_min = older.protocol_max = 0;
  EXPECT_THAT(f.refusal(older), testing::HasSubstr("protocol versions"));
  wire::Hello wide = f.hello();
  wide.protocol_min = 0;
  wide.protocol_max = 99;
  EXPECT_EQ(f.refusal(wide), "accepted");
}

// A new disk counts its starts from one again. What the peers know about the old disk must not keep
// it out.
TEST(PeersJudge, AReplacedDiskHasLivesOfItsOwn) {
  PeersFixture f;
  ASSERT_TRUE(f.judge(f.hello()).peer);
  const wire::Hello old = f.hello();
  wire::Hello fresh = old;
  fresh.disk.low += 77;
  fresh.starts = {incarnation_of(1, 9)};
  EXPECT_THAT(f.refusal(fresh), testing::HasSubstr("rift members replace n2"));
  f.catalog.members.at(NodeId(2)).disk = fresh.disk;
  EXPECT_EQ(f.refusal(fresh), "accepted");
  EXPECT_THAT(f.refusal(old), testing::HasSubstr("different data directory"));
}

TEST(Peers, RememberTheStartsOnTheirDisk) {
  PeersFixture f;
  f.store.poke(env::Table::meta, wire::node_meta_key(f.name_of(2)), wire::encode_u64(incarnation_of(9, 9)));
  f.store.poke(env::Table::meta, wire::node_meta_key(f.name_of(12)), wire::encode_u64(incarnation_of(2, 2)));
  ASSERT_TRUE(f.peers.load(f.store));
  EXPECT_EQ(f.known(2), incarnation_of(9, 9));
  EXPECT_EQ(f.known(12), incarnation_of(2, 2));
  EXPECT_EQ(f.known(1), 0u);
  EXPECT_THAT(f.refusal(f.hello()), testing::HasSubstr("outdated or copied data directory"));
}

TEST(Peers, RefuseADiskWithAnUnreadableStart) {
  PeersFixture f;
  f.store.poke(env::Table::meta, wire::node_meta_key(f.name_of(2)), Bytes("no number"));
  const auto loaded = f.peers.load(f.store);
  ASSERT_FALSE(loaded);
  EXPECT_EQ(loaded.error().code, Code::corruption);
}

TEST(Peers, DialWhoIsAMemberAndForgetWhoIsNot) {
  PeersFixture f;
  f.options.dial[NodeId(3)] = "127.0.0.1:9999";  // a proxy in between
  f.peers.follow(f.catalog);
  EXPECT_EQ(f.network.dialled,
            (std::map<NodeId, std::string>{{NodeId(2), "127.0.0.1:7102"}, {NodeId(3), "127.0.0.1:9999"}}));
  topology::Catalog next = f.catalog;
  next.members.at(NodeId(2)).peer_address = "127.0.0.1:8102";
  next.members.erase(NodeId(3));
  f.peers.follow(next);
  EXPECT_EQ(f.network.dialled, (std::map<NodeId, std::string>{{NodeId(2), "127.0.0.1:8102"}}));
}

TEST(Peers, HearNoLongerWhoseDiskWasReplacedOrWhoHasLeft) {
  PeersFixture f;
  const env::ConnectionId two(2), three(3);
  f.peers.bind(two, env::Lane::data, f.hello_of(2));
  f.peers.bind(three, env::Lane::data, f.hello_of(3));
  EXPECT_EQ(f.peers.peer_of(two, &f.catalog), NodeId(2));
  EXPECT_EQ(f.peers.peer_of(three, &f.catalog), NodeId(3));
  EXPECT_EQ(f.peers.peer_of(three, nullptr), std::nullopt);
  topology::Catalog next = f.catalog;
  next.members.at(NodeId(2)).disk.low += 1;
  EXPECT_EQ(f.peers.peer_of(two, &next), std::nullopt);
  EXPECT_EQ(f.peers.peer_of(three, &next), NodeId(3));
  next.members.erase(NodeId(3));
  EXPECT_EQ(f.peers.peer_of(three, &next), std::nullopt);
  EXPECT_EQ(f.peers.peer_of(three, &f.catalog), NodeId(3)) << "over the same connection, once it is let in again";
}

// n2 has restarted and asked for the writes that it had missed. A write of its earlier start that
// arrives after that request would never be delivered back to n2, because nobody keeps a hint for
// it.
TEST(Peers, T65HearNothingThatAnEarlierStartHasLeftOnItsWay) {
  PeersFixture f;
  const env::ConnectionId old(2), other(3), fresh(4);
  ASSERT_TRUE(f.judge(f.hello()).peer);
  f.peers.bind(old, env::Lane::data, f.hello());
  ASSERT_TRUE(f.judge(f.hello_of(3)).peer);
  f.peers.bind(other, env::Lane::data, f.hello_of(3));
  EXPECT_EQ(f.peers.peer_of(old, &f.catalog), NodeId(2));
  const wire::Hello next = f.hello_with({incarnation_of(5, 55), incarnation_of(4, 44), incarnation_of(3, 33)});
  ASSERT_TRUE(f.judge(next).peer);
  f.peers.bind(fresh, env::Lane::control, next);
  EXPECT_EQ(f.peers.peer_of(fresh, &f.catalog), NodeId(2));
  EXPECT_EQ(f.peers.peer_of(other, &f.catalog), NodeId(3));
  EXPECT_EQ(f.peers.peer_of(old, &f.catalog), std::nullopt) << "on any lane";
}

TEST(Peers, SayWhoTheyAre) {
  PeersFixture f;
  const wire::Hello said = MUST(wire::decode_hello(f.network.hello));
  EXPECT_EQ(said.cluster, f.identity.cluster);
  EXPECT_EQ(said.node, NodeId(1));
  EXPECT_EQ(said.disk, f.identity.disk);
  EXPECT_EQ(said.starts, std::vector<std::uint64_t>{incarnation_of(7, 1)});
  EXPECT_EQ(said.epoch, f.catalog.epoch);
}

// --- through a Node ------------------------------------------------------------------------------

struct FoundedWorld : NodeWorld {
  FoundedWorld() {
    MUST(found_one(first_catalog(2)));
    pass(std::chrono::milliseconds(50));
  }
};

TEST(PeersOfANode, OnlyAcceptedConnectionsAreHeard) {
  FoundedWorld world;
  env::NetworkEvents& events = *world.seat().network.events;
  wire::Hello stranger = world.hello_of(NodeId(2));
  stranger.disk.low += 1;
  EXPECT_FALSE(world.say_hello(NodeId(2), stranger, env::ConnectionId(70)));
  EXPECT_EQ(world.counter(NodeCounter::hellos_refused), 1u);
  events.receive(env::ConnectionId(70), env::Lane::data, wire::encode_frame({.epoch = MapEpoch(1), .parts = {}}));
  EXPECT_EQ(world.counter(NodeCounter::frames_unknown_sender), 1u);

  EXPECT_TRUE(world.say_hello(NodeId(2), world.hello_of(NodeId(2)), env::ConnectionId(71)));
  events.receive(env::ConnectionId(71), env::Lane::data, Bytes("no frame"));
  EXPECT_EQ(world.counter(NodeCounter::frames_malformed), 1u);
  wire::Frame unreadable{.epoch = MapEpoch(1), .parts = {}};
  unreadable.parts.push_back({.partition = PartitionId(), .message = Bytes("\xff\xff")});
  unreadable.parts.push_back({.partition = PartitionId(4711), .message = Bytes("of a partition that is not here")});
  events.receive(env::ConnectionId(71), env::Lane::data, wire::encode_frame(unreadable));
  EXPECT_EQ(world.counter(NodeCounter::messages_malformed), 1u);
  EXPECT_EQ(world.counter(NodeCounter::messages_unknown_partition), 1u);
  world.say(NodeId(2), PartitionId(), wire::encode_message(wire::RemovalQuery{}));
  EXPECT_EQ(world.counter(NodeCounter::messages_malformed), 2u);
  events.closed(env::ConnectionId(71));
  events.receive(env::ConnectionId(71), env::Lane::data, Bytes("after the end"));
  EXPECT_EQ(world.counter(NodeCounter::frames_unknown_sender), 2u);
  EXPECT_EQ(events.accept(env::ConnectionId(72), env::Lane::data, "no hello"), env::Admission::refused);
  EXPECT_EQ(world.counter(NodeCounter::hellos_malformed), 1u);
}

// An older node drops a message that contains an unknown field, so without an answer it would take
// this node for unreachable.
TEST(PeersOfANode, AllowBulkRequestsOnceAllAreKnownToBeUpgraded) {
  const auto hear = [](PeersFixture& one, std::uint32_t node, std::uint32_t least, std::uint32_t most) {
    wire::Hello hello = one.hello_of(node);
    hello.protocol_min = least;
    hello.protocol_max = most;
    one.peers.bind(env::ConnectionId(10 * node + most), env::Lane::control, hello);
    return one.peers.raise_demand(one.catalog);
  };
  PeersFixture first;
  EXPECT_FALSE(hear(first, 2, 1, 7)) << "n3 is unheard";
  EXPECT_FALSE(hear(first, 3, 1, 6));
  EXPECT_TRUE(hear(first, 3, 1, 7));
  EXPECT_FALSE(hear(first, 2, 1, 9));
  EXPECT_TRUE(hear(first, 3, 1, 9));
  EXPECT_TRUE(first.peers.demands(wire::Feature::two_phase));
  PeersFixture second;
  EXPECT_TRUE(hear(second, 2, 7, 7)) << "n2 has heard n3";
}

TEST(PeersOfANode, AnOlderOneIsToldWhatItCanRead) {
  FoundedWorld world;
  Seat& seat = world.seat();
  const auto answer_to = [&](std::uint32_t protocol) {
    wire::Hello hello = world.hello_of(NodeId(2));
    hello.protocol_min = 1;
    hello.protocol_max = protocol;
    const env::ConnectionId connection(70 + protocol);
    EXPECT_TRUE(world.say_hello(NodeId(2), hello, connection));
    wire::Frame frame{.epoch = MapEpoch(1), .parts = {}};
    frame.parts.push_back({.partition = PartitionId(), .message = wire::encode_message(wire::Ping{.sequence = 7})});
    seat.network.frames.clear();
    seat.network.events->receive(connection, env::Lane::control, wire::encode_frame(frame));
    wire::PingAck answer;
    seat.executor.run();
    for (const Post::Sent& sent : seat.network.frames) {
      for (const wire::FramePart& part : MUST(wire::decode_frame(sent.frame)).parts) {
        const auto message = MUST(wire::decode<wire::NodeMessage>(part.message));
        if (const auto* ack = std::get_if<wire::PingAck>(&message)) answer = *ack;
      }
    }
    EXPECT_EQ(answer.sequence, 7U);
    return answer;
  };
  EXPECT_EQ(answer_to(1).reached, WallTime());
  EXPECT_NE(answer_to(2).reached, WallTime());
}

TEST(PeersOfANode, AStartOnceSeenIsRememberedOverARestart) {
  FoundedWorld world;
  wire::Hello later = world.hello_of(NodeId(2));
  later.starts.insert(later.starts.begin(), incarnation_of(5, 5));
  ASSERT_TRUE(world.say_hello(NodeId(2), later, env::ConnectionId(71)));
  world.settle();
  world.kill();
  MUST(world.start());
  world.pass(std::chrono::milliseconds(50));
  EXPECT_FALSE(world.say_hello(NodeId(2), world.hello_of(NodeId(2)), env::ConnectionId(72)));
  EXPECT_TRUE(world.say_hello(NodeId(2), later, env::ConnectionId(73)));
}

TEST(PeersOfANode, ASilentPeerIsNotReachable) {
  FoundedWorld world;
  world.play(NodeId(2));
  ASSERT_TRUE(world.pass_until([&] { return world.status().reachable.size() == 2; }));
  world.silence(NodeId(2));
  ASSERT_TRUE(world.pass_until([&] { return world.status().reachable.size() == 1; }));
  EXPECT_EQ(world.status().reachable, std::vector<NodeId>{NodeId(1)});
}

TEST(PeersFollow, DialsWhereAPeerSaysThatItIs) {
  PeersFixture f;
  const env::ConnectionId old{1}, newest{2};
  f.judge(f.hello());
  f.peers.bind(old, env::Lane::data, f.hello_of(2));
  ASSERT_TRUE(f.peers.note_address(old, "moved:1"));
  f.peers.follow(f.catalog);
  EXPECT_EQ(f.network.dialled[NodeId(2)], "moved:1");
  EXPECT_EQ(f.network.dialled[NodeId(3)], f.catalog.member(NodeId(3))->peer_address);

  // After its next start the peer no longer reports an address, because the map is right again. An
  // address reported by the earlier start must not count any more.
  f.judge(f.hello_with({incarnation_of(5, 55), incarnation_of(4, 44)}));
  f.peers.bind(newest, env::Lane::data, f.hello_of(2));
  f.peers.follow(f.catalog);
  EXPECT_EQ(f.network.dialled[NodeId(2)], f.catalog.member(NodeId(2))->peer_address);
  EXPECT_FALSE(f.peers.note_address(old, "moved:1"));
  EXPECT_TRUE(f.peers.note_address(newest, "moved:2"));
  f.options.dial[NodeId(2)] = "proxy:2";
  f.peers.follow(f.catalog);
  EXPECT_EQ(f.network.dialled[NodeId(2)], "proxy:2") << "an override comes first";
}

TEST(PeersRefusal, IsToldLessAndLessOften) {
  PeersFixture f;
  Time now{};
  std::uint64_t told = 0;
  std::uint64_t counted = 0;
  for (; now < Time() + std::chrono::hours(24); now += std::chrono::milliseconds(500)) {
    if (const auto times = f.peers.count_refusal(NodeId(9), "it is no member", now)) {
      ++told;
      counted += *times;
    }
  }
  EXPECT_LT(told, 40U);
  EXPECT_GT(counted, 23U * 7200U);
  EXPECT_EQ(f.peers.count_refusal(NodeId(9), "another reason", now), 1U);
}

}  // namespace
}  // namespace rift::node
