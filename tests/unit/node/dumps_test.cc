// Dumps, and keyspaces that are being restored.
#include <gtest/gtest.h>

#include "tests/kit/node_ids.h"
#include "tests/kit/requests.h"
#include "tests/unit/node/node_world.h"

namespace rift::node {
namespace {

struct DumpedNode : NodeWorld {
  DumpedNode() {
    topology::Catalog catalog = first_catalog(1);
    for (const char* name : {"bank", "secrets", "copy"}) add(catalog, name, Mode::cp, {{n1}});
    catalog.keyspaces.at("copy").is_restoring = true;
    found(catalog);
    bank = partition_of(catalog, "bank");
    secrets = partition_of(catalog, "secrets");
  }
  Result<DumpPage> dump(const DumpRequest& request) {
    Result<DumpPage> page;
    node().dump(request, [&](Result<DumpPage> answer) { page = std::move(answer); });
    return page;
  }
  // One key more than a page holds.
  void fill(const std::string& keyspace) {
    for (int i = 1000; i < 2000; ++i) submit(in(keyspace, kit::put(std::to_string(i), "old")));
    call(in(keyspace, kit::put("2000", "old")));
  }
  PartitionId bank, secrets;
};

TEST(Dumps, LaterPagesSeeNoLaterWrite) {
  DumpedNode world;
  world.fill("bank");
  const Revision revision = world.call(in("bank", kit::del("1000"))).version.modify_revision;
  const DumpPage first = MUST(world.dump({.keyspace = "bank", .partition = world.bank}));
  EXPECT_EQ(first.records.size(), 999U);
  for (const char* key : {"2000", "3000"})
    ASSERT_EQ(world.call(in("bank", kit::put(key, "new"))).outcome, Outcome::done);
  const DumpPage second =
      MUST(world.dump({.keyspace = "bank", .partition = world.bank, .dump = first.dump, .cursor = first.next}));
  ASSERT_EQ(second.records.size(), 1U);
  EXPECT_EQ(second.records[0].item.value.view(), "old");
  EXPECT_EQ(second.revision, revision);
  EXPECT_EQ(second.next, "");
}

TEST(Dumps, ReadOnlyTheKeyspaceThatTheyName) {
  DumpedNode world;
  world.fill("secrets");
  const DumpPage other = MUST(world.dump({.keyspace = "secrets", .partition = world.secrets}));
  EXPECT_FALSE(world.dump({.keyspace = "bank", .partition = world.secrets}));
  EXPECT_FALSE(world.dump({.keyspace = "bank", .partition = world.bank, .dump = other.dump}));
  EXPECT_TRUE(MUST(world.dump({.keyspace = "bank", .partition = world.bank, .cursor = other.next.substr(0, 5)}))
                  .records.empty());
}

TEST(Dumps, AreFewAndEndWhenNobodyReads) {
  DumpedNode world;
  for (const char* name : {"bank", "secrets"}) world.fill(name);
  const DumpRequest begin{.keyspace = "bank", .partition = world.bank};
  const DumpPage first = MUST(world.dump(begin));
  for (int i = 0; i < 7; ++i) MUST(world.dump(begin));
  EXPECT_EQ(world.dump(begin).error().code, Code::overloaded);
  EXPECT_TRUE(world.dump({.keyspace = "secrets", .partition = world.secrets}));
  world.pass(std::chrono::seconds(31));
  EXPECT_EQ(world.dump({.keyspace = "bank", .partition = world.bank, .dump = first.dump}).error().code,
            Code::compacted);
  EXPECT_TRUE(world.dump(begin));
}

TEST(Dumps, OfOneHolderAreKeptAndReleasedTogether) {
  DumpedNode world;
  world.fill("bank");
  const auto act = [&](DumpAction action, std::uint64_t holder, std::uint64_t dump = 0) {
    return world.dump({.keyspace = "bank", .partition = world.bank, .dump = dump, .action = action, .holder = holder});
  };
  const DumpPage replaced = MUST(act(DumpAction::pin, 1));
  for (std::uint64_t holder = 2; holder <= 8; ++holder) MUST(act(DumpAction::pin, holder));
  const DumpPage pinned = MUST(act(DumpAction::pin, 1));
  EXPECT_TRUE(pinned.records.empty());
  EXPECT_FALSE(act(DumpAction::read, 0, replaced.dump));
  EXPECT_FALSE(act(DumpAction::pin, 9));
  MUST(act(DumpAction::release, 2));
  const DumpPage idle = MUST(act(DumpAction::pin, 9));
  world.pass(std::chrono::seconds(20));
  MUST(act(DumpAction::keep, 1));
  world.pass(std::chrono::seconds(20));
  EXPECT_TRUE(act(DumpAction::read, 0, pinned.dump));
  EXPECT_FALSE(act(DumpAction::read, 0, idle.dump));
}

TEST(Restoring, ClientsAndARestoreNeverWriteAtTheSameTime) {
  DumpedNode world;
  Request restored = in("copy", kit::put("key", "old"));
  restored.restores = true;
  EXPECT_EQ(world.call(in("copy", kit::get("key"))).code, Code::not_ready);
  EXPECT_EQ(world.call(restored).code, Code::ok);
  world.node().alter_keyspace({.name = "copy", .read = {}, .write = {}, .ends_restore = true},
                              [](auto changed) { EXPECT_TRUE(changed); });
  world.pass(std::chrono::seconds(1));
  EXPECT_EQ(world.call(in("copy", kit::put("key", "new"))).code, Code::ok);
  EXPECT_EQ(world.call(restored).code, Code::invalid);
}

}  // namespace
}  // namespace rift::node
