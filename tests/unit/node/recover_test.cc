// Quorum recovery after an accepted loss: which groups continue, which nodes are refused, and what
// a crash in between leaves.
#include <gmock/gmock.h>

#include "node/data_loss.h"
#include "tests/unit/node/members_world.h"
#include "wire/keys.h"
#include "wire/records.h"

namespace rift::node {
namespace {

class Loss : public Members {
 protected:
  explicit Loss(std::uint32_t seats = 4, std::uint32_t founders = 3) : Members(seats, founders) {}

  Result<topology::Catalog> recover(topology::AcceptedLoss loss, std::uint32_t n = 1) {
    loss.epoch = catalog(n).epoch;
    const auto told = std::make_shared<std::optional<Result<topology::Catalog>>>();
    world.node(n).recover(loss, [this, told, n](Result<topology::Catalog> result) {
      EXPECT_TRUE(!result || world.status(n).epoch >= result->epoch) << "the next survey would miss the new map";
      *told = std::move(result);
    });
    if (!world.pass_until([&] { return told->has_value(); })) return fail(Code::timeout, "no answer");
    return **told;
  }
  // n1 continues alone.
  topology::Catalog lose_two() {
    world.kill(2);
    world.kill(3);
    world.pass(seconds(3));
    auto map = recover({.epoch = {}, .lost = {n2, n3}, .survivors = {{bank, n1}, {system, n1}}});
    EXPECT_TRUE(map.has_value()) << map.error().detail;
    EXPECT_TRUE(world.pass_until([&] { return leader(bank) == n1 && voters(bank) == std::vector<NodeId>{n1}; }));
    return *map;
  }
  Response read(const std::string& key, std::uint32_t n = 1) {
    return world.call(in("bank", kit::with_budget(kit::get(key), seconds(5))), n);
  }
};

TEST_F(Loss, AGroupGoesOnFromItsSurvivorAndSaysSoEverAfter) {
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(put("k" + std::to_string(i)));
  ASSERT_TRUE(
      world.pass_until([&] { return replica(bank, 1)->applied == replica(bank, leader(bank).value())->applied; }));
  const Revision before = read("k9").version.modify_revision;
  const auto too_early = recover({.epoch = {}, .lost = {n2, n3}, .survivors = {{bank, n1}, {system, n1}}});
  ASSERT_FALSE(too_early.has_value());
  EXPECT_THAT(too_early.error().detail, testing::HasSubstr("needs no recovery"));

  lose_two();
  for (int i = 0; i < 10; ++i) {
    const Response answer = read("k" + std::to_string(i));
    EXPECT_EQ(answer.value.to_string(), "value of k" + std::to_string(i)) << describe(answer);
    EXPECT_EQ(answer.receipt.refounded, 1U) << "the receipt says that writes may be missing";
  }
  EXPECT_EQ(read("k9").version.modify_revision, before) << "what is there keeps its version";
  ASSERT_TRUE(put("after"));
  EXPECT_GT(read("after").version.modify_revision.value(), before.value() + (std::uint64_t{1} << 32))
      << "nobody has had this revision before: neither a watcher nor a fencing number";
  // After a crash the group must not be recovered a second time.
  world.kill(1);
  MUST(world.start(1));
  ASSERT_TRUE(world.pass_until([&] { return leader(bank) == n1; }));
  EXPECT_EQ(read("after").value.to_string(), "value of after");
  EXPECT_EQ(read("after").receipt.refounded, 1U);
}

TEST_F(Loss, AGroupWithAKeyThatIsCorruptEverywhereGoesOnWithoutIt) {
  Request leased = kit::put("bad", "v");
  leased.operands.emplace().ttl = seconds(10);
  ASSERT_EQ(world.call(in("bank", leased)).code, Code::ok);
  ASSERT_TRUE(put("good"));
  world.pass(seconds(1));
  EXPECT_FALSE(recover({.epoch = {}, .lost = {}, .survivors = {{bank, leader(bank)}}}, leader(bank).value()));
  for (std::uint32_t n = 1; n <= 3; ++n) {
    world.kill(n);
    world.seat(n).store.poke(env::Table::state_cp, wire::cp_data_key(bank, Generation(1), "bad"), Bytes("damaged"));
    MUST(world.start(n));
  }
  world.pass(seconds(3));
  for (std::uint32_t n = 1; n <= 3; ++n) world.call(in("bank", kit::with_level(kit::get("bad"), Level::one)), n);
  ASSERT_NE(read("good").code, Code::ok);
  EXPECT_FALSE(recover({.epoch = {}, .lost = {}, .survivors = {{bank, n2}}}, 1));
  MUST(recover({.epoch = {}, .lost = {}, .survivors = {{bank, n1}}}));
  world.pass(seconds(12));
  EXPECT_EQ(voters(bank).size(), 3U);
  EXPECT_EQ(read("good").value.to_string(), "value of good");
  EXPECT_TRUE(put("bad"));
}

// Earlier releases left this mark after an unreadable record, and erased the vote.
TEST_F(Loss, GroupsWhoseReplicasMayAllHaveLostWritesGoOnFromOneOfThem) {
  ASSERT_TRUE(put("k"));
  world.pass(seconds(1));
  for (std::uint32_t n = 1; n <= 3; ++n) {
    world.kill(n);
    for (const PartitionId partition : {system, bank})
      world.seat(n).store.poke(env::Table::meta, wire::partition_meta_key(partition, "repair"), wire::encode_u64(2));
    MUST(world.start(n));
  }
  world.pass(seconds(3));
  ASSERT_EQ(leader(bank), NodeId());
  for (const PartitionId partition : {system, bank})
    MUST(recover({.epoch = {}, .lost = {}, .survivors = {{partition, n1}}}));
  ASSERT_TRUE(world.pass_until([&] { return voters(bank).size() == 3 && voters(system).size() == 3; }));
  EXPECT_EQ(read("k").value.to_string(), "value of k");
}

TEST_F(Loss, AGapOnAllReplicasFailsDumpsUntilItIsAccepted) {
  const auto map = MUST(create_keyspace({.name = "carts", .mode = Mode::ap, .copies = 3, .partitions = 1}));
  const PartitionId carts = NodeWorld::partition_of(map, "carts");
  world.pass(seconds(1));
  for (std::uint32_t n = 1; n <= 3; ++n) {
    world.kill(n);
    const env::Range gap = wire::partition_range(carts);
    world.seat(n).store.poke(env::Table::meta, gap_prefix() + gap.first, Bytes(gap.last));
    MUST(world.start(n));
  }
  world.pass(seconds(5));
  ASSERT_EQ(replica(carts, 1)->role, ReplicaRole::owner);
  const auto expect_pages = [&](bool has_pages) {
    world.node(1).dump({.keyspace = "carts", .partition = carts},
                       [&](const auto& page) { EXPECT_EQ(page.has_value(), has_pages); });
    world.node(1).inspect("carts", "", 10, [&](const auto& page) { EXPECT_EQ(page.has_value(), has_pages); });
  };
  expect_pages(false);
  MUST(recover({.epoch = {}, .lost = {}, .survivors = {{carts, n1}}}));
  expect_pages(true);
}

// A new member that replayed the old log would take itself for a voter of the old group. It must
// get a snapshot instead.
TEST_F(Loss, NewcomersGetNothingOfTheOldConfigurations) {
  ASSERT_TRUE(put("before"));
  lose_two();
  const auto grown = change({.kind = MemberChange::Kind::add, .member = self(4)});
  ASSERT_TRUE(grown.has_value()) << grown.error().detail;
  ASSERT_TRUE(join(4, *grown).has_value());
  ASSERT_TRUE(world.pass_until([&] { return voters(system) == std::vector<NodeId>{n1, n4}; }));
  EXPECT_GT(world.status(4).replicas.front().counters.at(Counter::snapshots_installed), 0U);
  EXPECT_EQ(MUST(world.seat(4).store.get(env::Table::log, wire::log_key(system, Generation(1), LogIndex(1)))),
            std::nullopt);
}

TEST_F(Loss, WhoWasLostIsRefusedWithItsOldDiskAndMayComeBackWithAnother) {
  ASSERT_TRUE(put("before"));
  lose_two();
  MUST(world.start(3));
  world.pass(seconds(3));
  EXPECT_EQ(world.status(1).reachable, std::vector<NodeId>{n1}) << "its hello is refused, and nobody dials it";
  EXPECT_GT(world.counter(NodeCounter::hellos_refused, 1), 0U);
  ASSERT_TRUE(put("while it runs"));
  // The lost node may return under its old id once no group counts its old disk.
  wipe(3);
  EXPECT_EQ(change({.kind = MemberChange::Kind::add, .member = self(3)}).error().code, Code::invalid);
  for (const NodeId lost : {n2, n3})
    ASSERT_TRUE(change({.kind = MemberChange::Kind::forget, .node = lost}).has_value());
  const auto grown = change({.kind = MemberChange::Kind::add, .member = self(3)});
  ASSERT_TRUE(grown.has_value()) << grown.error().detail;
  ASSERT_TRUE(join(3, *grown).has_value());
  ASSERT_TRUE(world.pass_until([&] { return voters(system) == std::vector<NodeId>{n1, n3}; }));
}

// The two lost nodes are a majority of the old group: they find each other, elect a leader and
// commit. The survivor must not accept anything from them, although they know its address, and they
// must not disturb the new group.
TEST_F(Loss, TheOldGroupAndTheNewOneDoNotTouchEachOther) {
  ASSERT_TRUE(put("before"));
  lose_two();
  MUST(world.start(2));
  MUST(world.start(3));
  ASSERT_TRUE(world.pass_until(
      [&] { return replica(bank, 2)->role == ReplicaRole::leader || replica(bank, 3)->role == ReplicaRole::leader; }));
  ASSERT_TRUE(put("new", 1));
  EXPECT_EQ(leader(bank), n1) << "of the higher term";
  EXPECT_EQ(voters(bank), std::vector<NodeId>{n1});
  EXPECT_EQ(read("new").value.to_string(), "value of new");
}

TEST_F(Loss, AnInterruptedRecoveryGoesOn) {
  ASSERT_TRUE(put("before"));
  world.kill(2);
  world.kill(3);
  world.pass(seconds(3));
  // `_system` is recovered, but the node dies before the map says so.
  topology::AcceptedLoss loss{.epoch = catalog(1).epoch, .lost = {n2, n3}, .survivors = {{bank, n1}, {system, n1}}};
  world.node(1).recover(loss, [](const Result<topology::Catalog>&) {});
  ASSERT_TRUE(
      world.pass_until([&] { return world.counter(NodeCounter::refoundings) == 1; }, std::chrono::milliseconds(100)));
  world.kill(1);
  MUST(world.start(1));
  ASSERT_TRUE(world.pass_until([&] { return leader(system) == n1; }));
  EXPECT_EQ(catalog(1).epoch, loss.epoch);
  EXPECT_EQ(replica(system, 1)->counters.at(Counter::refounded), 1U);
  const auto map = recover(loss);
  ASSERT_TRUE(map.has_value()) << map.error().detail;
  EXPECT_EQ(map->partition(system)->refounded, 1U) << "once";
  EXPECT_EQ(replica(system, 1)->counters.at(Counter::refounded), 1U) << "not founded once more";
  ASSERT_TRUE(world.pass_until([&] { return leader(bank) == n1; }));
  EXPECT_EQ(read("before").value.to_string(), "value of before");
}

TEST_F(Loss, IsRecordedAlthoughTheSurvivorsLogEndsWithAChangeOfTheMap) {
  ASSERT_TRUE(world.pass_until([&] { return leader(system) == n1; }));
  for (const std::uint32_t n : {2U, 3U}) world.cut(1, n);
  world.node(1).create_keyspace({.name = "late", .mode = Mode::cp, .partitions = 1},
                                [](const Result<topology::Catalog>&) {});
  world.pass(seconds(10));
  ASSERT_EQ(catalog(1).find("late"), nullptr);
  world.kill(2);
  world.kill(3);
  const auto first = recover({.epoch = {}, .lost = {n2, n3}, .survivors = {{bank, n1}, {system, n1}}});
  ASSERT_FALSE(first) << "the plan knows nothing of the new keyspace";
  EXPECT_FALSE(took_no_effect(first.error().code));
  EXPECT_EQ(catalog(1).member(n2)->state, topology::MemberState::lost);
  const PartitionId late = world.partition_of(catalog(1), "late");
  MUST(recover({.epoch = {}, .lost = {n2, n3}, .survivors = {{late, n1}}}));
  EXPECT_TRUE(world.pass_until([&] { return leader(late) == n1 && leader(bank) == n1; }));
}

// Power fails at the moment when the map records the loss. The next start must recover the groups
// from the same logs.
TEST_F(Loss, APowerLossRightAfterTheMapLosesNothing) {
  ASSERT_TRUE(put("before"));
  world.pass(seconds(1));
  world.kill(2);
  world.kill(3);
  world.pass(seconds(3));
  const topology::AcceptedLoss loss{
      .epoch = catalog(1).epoch, .lost = {n2, n3}, .survivors = {{bank, n1}, {system, n1}}};
  world.node(1).recover(loss, [](const Result<topology::Catalog>&) {});
  ASSERT_TRUE(world.pass_until([&] { return catalog(1).epoch > loss.epoch; }));
  world.lose_power(1);
  MUST(world.start(1));
  ASSERT_TRUE(world.pass_until([&] { return leader(bank) == n1 && voters(bank) == std::vector<NodeId>{n1}; }));
  EXPECT_EQ(read("before").value.to_string(), "value of before");
  EXPECT_EQ(read("before").receipt.refounded, 1U);
}

// A node that has lost durable records does not know whether it has already recovered the group,
// nor what it has promised since. It must not be the survivor.
TEST_F(Loss, WhoHasForgottenIsNoSurvivor) {
  ASSERT_TRUE(put("before"));
  world.kill(2);
  world.kill(3);
  world.kill(1);
  env::WriteBatch mark;
  mark.put(env::Table::meta, data_loss_key(), wire::encode_u64(1));
  MUST(world.seat(1).store.apply(mark));
  MUST(world.start(1));
  world.pass(seconds(3));
  const auto refused = recover({.epoch = {}, .lost = {n2, n3}, .survivors = {{bank, n1}, {system, n1}}});
  ASSERT_FALSE(refused.has_value());
  EXPECT_THAT(refused.error().detail, testing::HasSubstr("has lost durable writes"));
  EXPECT_EQ(world.counter(NodeCounter::refoundings), 0U);
}

// Two of four copies are lost. The group continues from one of the two survivors; the other must
// discard its old log and join as a new replica.
TEST_F(Loss, AnotherSurvivorBeginsAnew) {
  auto map = change({.kind = MemberChange::Kind::add, .member = self(4)});
  ASSERT_TRUE(map.has_value());
  ASSERT_TRUE(join(4, *map).has_value());
  const auto told = std::make_shared<std::optional<Result<topology::Catalog>>>();
  world.node(1).alter_keyspace({.name = "bank", .read = {}, .write = {}, .copies = 4},
                               [told](Result<topology::Catalog> result) { *told = std::move(result); });
  ASSERT_TRUE(world.pass_until([&] { return voters(bank).size() == 4 && voters(system).size() == 4; }));
  ASSERT_TRUE(put("before"));
  world.pass(seconds(1));
  world.kill(3);
  world.kill(4);
  world.pass(seconds(3));
  map = recover({.epoch = {}, .lost = {n3, n4}, .survivors = {{bank, n1}, {system, n1}}});
  ASSERT_TRUE(map.has_value()) << map.error().detail;
  ASSERT_TRUE(world.pass_until([&] { return voters(bank) == std::vector<NodeId>{n1, n2}; }));
  ASSERT_TRUE(world.pass_until([&] { return voters(system) == std::vector<NodeId>{n1, n2}; }));
  EXPECT_TRUE(has_meta(2, bank, "learner"));
  EXPECT_FALSE(has_meta(2, bank, "create"));
  EXPECT_FALSE(has_meta(1, bank, "learner"));
  ASSERT_TRUE(put("after", 2));
  EXPECT_EQ(read("before", 2).value.to_string(), "value of before");
  EXPECT_EQ(read("before", 2).receipt.refounded, 1U);
  for (const std::uint32_t n : {1U, 2U}) {
    world.kill(n);
    MUST(world.start(n));
    ASSERT_TRUE(world.pass_until([&] { return leader(bank) != NodeId() && leader(system) != NodeId(); }));
    // Each has received the other's messages: what came to the wrong group was passed on.
    world.pass(seconds(2));
    EXPECT_TRUE(put("once more", n)) << "neither the one nor the other begins again at each start";
  }
  EXPECT_EQ(read("after", 1).value.to_string(), "value of after");
}

// n3 is leaving, and n4, which the map names in its place, has nothing yet.
TEST_F(Loss, AVoterThatTheMapHasReplacedIsASurvivor) {
  ASSERT_TRUE(change({.kind = MemberChange::Kind::add, .member = self(4)}).has_value());
  ASSERT_TRUE(put("before"));
  auto map = change({.kind = MemberChange::Kind::remove, .node = n3});
  ASSERT_TRUE(map.has_value()) << map.error().detail;
  ASSERT_EQ(map->partition(bank)->owners, (std::vector<NodeId>{n1, n2, n4}));
  ASSERT_TRUE(world.pass_until([&] { return catalog(3).epoch == map->epoch; }));
  world.pass(seconds(1));
  world.kill(1);
  world.kill(2);
  world.pass(seconds(3));
  map = recover({.epoch = {}, .lost = {n1, n2}, .survivors = {{bank, n3}, {system, n3}}}, 3);
  ASSERT_TRUE(map.has_value()) << map.error().detail;
  ASSERT_TRUE(world.pass_until([&] { return leader(bank) == n3; }));
  EXPECT_EQ(read("before", 3).value.to_string(), "value of before");
  ASSERT_TRUE(join(4, *map).has_value());
  ASSERT_TRUE(world.pass_until([&] { return voters(bank) == std::vector<NodeId>{n3, n4}; }));
  ASSERT_TRUE(world.pass_until([&] { return voters(system) == std::vector<NodeId>{n3, n4}; }));
}

// Two of four copies are lost, and the chosen survivor's own copy is damaged, so it cannot recover
// the group. The other survivor holds the only good copy and must keep it.
TEST_F(Loss, AFailingSurvivorCostsNoOtherItsCopy) {
  const auto grown = change({.kind = MemberChange::Kind::add, .member = self(4)});
  ASSERT_TRUE(grown.has_value());
  ASSERT_TRUE(join(4, *grown).has_value());
  ASSERT_TRUE(alter_keyspace({.name = "bank", .read = {}, .write = {}, .copies = 4}).has_value());
  ASSERT_TRUE(world.pass_until([&] { return voters(bank).size() == 4 && voters(system).size() == 4; }));
  ASSERT_TRUE(put("before"));
  world.pass(seconds(1));
  world.kill(3);
  world.kill(4);
  world.pass(seconds(3));
  const std::string entry = wire::log_key(bank, Generation(1), replica(bank, 2)->last);
  ASSERT_TRUE(MUST(world.seat(2).store.get(env::Table::log, entry)).has_value());
  world.seat(2).store.poke(env::Table::log, entry, Bytes("damaged"));
  auto map = recover({.epoch = {}, .lost = {n3, n4}, .survivors = {{bank, n2}, {system, n1}}});
  ASSERT_TRUE(map.has_value()) << map.error().detail;
  ASSERT_TRUE(world.pass_until([&] { return world.counter(NodeCounter::refoundings_failed, 2) > 0; }));
  world.pass(seconds(10));
  for (int life = 0; life < 2; ++life) {
    EXPECT_TRUE(has_meta(1, bank, "create"));
    EXPECT_FALSE(has_meta(1, bank, "tombstone"));
    ASSERT_TRUE(replica(bank, 1).has_value());
    EXPECT_EQ(replica(bank, 1)->role, ReplicaRole::superseded);
    EXPECT_EQ(replica(bank, 1)->counters.at(Counter::awaits_successor), 1U);
    EXPECT_EQ(replica(bank, 1)->counters.at(Counter::superseded), 1U) << "for programs of the first release";
    EXPECT_FALSE(replica(bank, 1)->voters.empty()) << "it can be counted";
    EXPECT_NE(read("before").code, Code::ok) << "and serves nothing";
    world.kill(1);
    MUST(world.start(1));
    // n1 may have transferred its leadership before and may have to get it back, so the second time
    // takes longer.
    ASSERT_TRUE(world.pass_until([&] { return leader(system) == n1 && replica(bank, 1).has_value(); }, seconds(40)));
  }
  map = recover({.epoch = {}, .lost = {n3, n4}, .survivors = {{bank, n1}}});
  ASSERT_TRUE(map.has_value()) << map.error().detail;
  ASSERT_TRUE(world.pass_until([&] { return voters(bank) == std::vector<NodeId>{n1, n2}; }));
  EXPECT_EQ(read("before").value.to_string(), "value of before");
  EXPECT_EQ(read("before").receipt.refounded, 2U);
  EXPECT_TRUE(has_meta(2, bank, "learner"));
}

// Two of four copies are lost. The second survivor must begin anew, but its disk cannot read a
// record that this takes. If only the removal of its old copy were stored, it would stay out of the
// group until the next map.
TEST_F(Loss, WhoCannotBeginAnewKeepsItsCopyAndTriesAgain) {
  const auto grown = change({.kind = MemberChange::Kind::add, .member = self(4)});
  ASSERT_TRUE(grown.has_value());
  ASSERT_TRUE(join(4, *grown).has_value());
  ASSERT_TRUE(alter_keyspace({.name = "bank", .read = {}, .write = {}, .copies = 4}).has_value());
  ASSERT_TRUE(world.pass_until([&] { return voters(bank).size() == 4 && voters(system).size() == 4; }));
  ASSERT_TRUE(put("before"));
  world.pass(seconds(1));
  world.kill(3);
  world.kill(4);
  world.pass(seconds(3));
  const std::string needed = wire::node_meta_key("forgot");
  world.seat(2).store.poke(env::Table::meta, needed, Bytes("damaged"));
  const auto map = recover({.epoch = {}, .lost = {n3, n4}, .survivors = {{bank, n1}, {system, n1}}});
  ASSERT_TRUE(map.has_value()) << map.error().detail;
  ASSERT_TRUE(world.pass_until([&] { return world.counter(NodeCounter::replicas_buried, 2) > 0; })) << "it tries";
  world.pass(seconds(5));
  EXPECT_TRUE(has_meta(2, bank, "create"));
  EXPECT_FALSE(has_meta(2, bank, "tombstone"));
  world.seat(2).store.poke(env::Table::meta, needed, std::nullopt);
  ASSERT_TRUE(world.pass_until([&] { return voters(bank) == std::vector<NodeId>{n1, n2}; }));
  EXPECT_TRUE(has_meta(2, bank, "learner"));
  EXPECT_EQ(read("before", 2).value.to_string(), "value of before");
}

// A node that was down returns with a newer map than the survivor had. That map belongs to a group
// that no longer exists, and must not undo the recovery.
TEST_F(Loss, AMapThatTheSurvivorHadNotHeardOfDoesNotUndoTheRecovery) {
  ASSERT_TRUE(put("before"));
  world.pass(seconds(1));
  for (const std::uint32_t n : {2U, 3U}) world.cut(1, n);
  for (const std::string name : {"unheard", "of", "here"}) {
    ASSERT_TRUE(world.pass_until([&] {
      return create_keyspace({.name = name, .mode = Mode::cp, .copies = 2, .partitions = 1}, 2).has_value() ||
             catalog(2).find(name) != nullptr;
    }));
  }
  const topology::Catalog theirs = catalog(2);
  ASSERT_GT(theirs.epoch.value(), catalog(1).epoch.value() + 2);
  world.pass(seconds(1));
  world.kill(2);
  world.kill(3);
  world.heal();
  world.pass(seconds(3));
  auto map = recover({.epoch = {}, .lost = {n3}, .survivors = {{bank, n1}, {system, n1}}});
  ASSERT_TRUE(map.has_value()) << map.error().detail;
  ASSERT_TRUE(world.pass_until([&] { return leader(bank) == n1; }));
  ASSERT_TRUE(put("after"));
  MUST(world.start(2));
  ASSERT_TRUE(world.pass_until([&] { return voters(bank) == std::vector<NodeId>{n1, n2}; }));
  ASSERT_TRUE(world.pass_until([&] { return voters(system) == std::vector<NodeId>{n1, n2}; }));
  for (const std::uint32_t n : {1U, 2U}) {
    EXPECT_EQ(catalog(n).partition(bank)->refounded, 1U);
    EXPECT_EQ(catalog(n).member(n3)->state, topology::MemberState::lost);
    EXPECT_EQ(catalog(n).find("unheard"), nullptr);
  }
  // The keyspaces created under the lost map are gone. New keyspaces must not be confused with
  // them.
  map = create_keyspace({.name = "new", .mode = Mode::cp, .copies = 2, .partitions = 1});
  ASSERT_TRUE(map.has_value()) << map.error().detail;
  EXPECT_GE(world.partition_of(*map, "new"), theirs.next_partition);
  EXPECT_TRUE(has_meta(2, world.partition_of(theirs, "unheard"), "tombstone"));
}

// A second survivor was down during the recovery and returns with the old map and the old log.
TEST_F(Loss, ASurvivorThatWasDownFollowsWhenItComesBack) {
  auto map = change({.kind = MemberChange::Kind::add, .member = self(4)});
  ASSERT_TRUE(map.has_value());
  ASSERT_TRUE(join(4, *map).has_value());
  ASSERT_TRUE(world.pass_until([&] { return voters(system).size() == 4; }));
  ASSERT_TRUE(put("before"));
  world.pass(seconds(1));
  for (const std::uint32_t n : {2U, 3U, 4U}) world.kill(n);
  world.pass(seconds(3));
  map = recover({.epoch = {}, .lost = {n3, n4}, .survivors = {{bank, n1}, {system, n1}}});
  ASSERT_TRUE(map.has_value()) << map.error().detail;
  ASSERT_TRUE(world.pass_until([&] { return leader(bank) == n1; }));
  ASSERT_TRUE(put("after"));
  MUST(world.start(2));
  ASSERT_TRUE(world.pass_until([&] { return voters(bank) == std::vector<NodeId>{n1, n2}; }));
  ASSERT_TRUE(world.pass_until([&] { return voters(system) == std::vector<NodeId>{n1, n2}; }));
  EXPECT_TRUE(has_meta(2, bank, "learner"));
  EXPECT_EQ(read("after", 2).value.to_string(), "value of after");
}

class SixSeats : public Loss {
 protected:
  SixSeats() : Loss(6, 5) {}
};

// `_system` has at most five voters. The sixth node is a learner, which no candidate ever asks for
// a vote, but it can still be the survivor.
TEST_F(SixSeats, ALearnerThatIsLeftAloneIsASurvivor) {
  const NodeId n6{6};
  const auto grown = change({.kind = MemberChange::Kind::add, .member = self(6)});
  ASSERT_TRUE(grown.has_value()) << grown.error().detail;
  ASSERT_TRUE(join(6, *grown).has_value());
  ASSERT_TRUE(world.pass_until([&] {
    const auto held = replica(system, 6);
    return held && held->leader != NodeId() && held->applied == replica(system, leader(system).value())->applied &&
           catalog(6).epoch == catalog(1).epoch;
  }));
  world.pass(seconds(1));
  ASSERT_EQ(voters(system), (std::vector<NodeId>{n1, n2, n3, n4, n5})) << "n6 is a learner";
  for (std::uint32_t n = 1; n <= 5; ++n) world.kill(n);
  world.pass(seconds(3));
  EXPECT_EQ(replica(system, 6)->leader, NodeId()) << "it does not believe in a dead leader";
  const auto map = recover({.epoch = {}, .lost = {n1, n2, n3, n4, n5}, .survivors = {{system, n6}}}, 6);
  ASSERT_TRUE(map.has_value()) << map.error().detail;
  ASSERT_TRUE(world.pass_until([&] { return voters(system) == std::vector<NodeId>{n6}; }));
}

}  // namespace
}  // namespace rift::node
