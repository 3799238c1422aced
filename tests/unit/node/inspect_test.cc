// What a Node reports about itself: its own copy of a keyspace page by page, and its status.
#include <gtest/gtest.h>

#include <set>

#include "base/limits.h"
#include "tests/kit/node_ids.h"
#include "tests/unit/node/node_world.h"

namespace rift::node {
namespace {

struct Shelves : NodeWorld {
  Shelves() {
    topology::Catalog catalog = first_catalog(1);
    add(catalog, "bank", Mode::cp, {{n1}, {n1}, {n1}});
    add(catalog, "carts", Mode::ap, {{n1}, {n1}, {n1}});
    add(catalog, "empty", Mode::ap, {{n1}, {n1}});
    found(catalog);
  }
  void fill(const std::string& keyspace, int keys, const std::string& value = "v") {
    std::vector<RequestId> ids;
    ids.reserve(static_cast<std::size_t>(keys));
    for (int i = 0; i < keys; ++i) ids.push_back(submit(in(keyspace, kit::put(key(i), value))));
    for (const RequestId id : ids) {
      std::optional<Response> response;
      ASSERT_TRUE(pass_until([&] { return (response = take_reply(id)).has_value(); }));
      ASSERT_EQ(response->code, Code::ok) << describe(*response);
    }
  }
  static std::string key(int i) { return "key" + std::to_string(10'000 + i); }
  Result<InspectPage> page(const std::string& keyspace, const std::string& cursor, std::uint32_t keys_max) {
    std::optional<Result<InspectPage>> told;
    node().inspect(keyspace, cursor, keys_max, [&told](Result<InspectPage> result) { told = std::move(result); });
    return *told;
  }
  std::vector<InspectPage> pages(const std::string& keyspace, std::uint32_t keys_max) {
    std::vector<InspectPage> list;
    std::string cursor;
    do {
      list.push_back(MUST(page(keyspace, cursor, keys_max)));
      cursor = list.back().next;
    } while (!cursor.empty() && list.size() < 10'000);
    return list;
  }
};

TEST(Inspect, EveryKeyIsOnOnePageWhateverItsSize) {
  Shelves world;
  for (const std::string keyspace : {"bank", "carts"}) {
    world.fill(keyspace, 40);
    for (const std::uint32_t size : {1u, 7u, 40u, 1000u}) {
      std::multiset<std::string> seen;
      std::set<PartitionId> partitions;
      for (const InspectPage& page : world.pages(keyspace, size)) {
        EXPECT_LE(page.keys.size(), size);
        for (const InspectedKey& key : page.keys) {
          seen.insert(key.key);
          partitions.insert(key.partition);
          EXPECT_FALSE(key.deleted);
          EXPECT_NE(key.value_hash, 0u);
        }
      }
      std::multiset<std::string> expected;
      for (int i = 0; i < 40; ++i) expected.insert(Shelves::key(i));
      EXPECT_EQ(seen, expected) << keyspace << " by " << size;
      EXPECT_EQ(partitions.size(), 3u);
    }
  }
}

TEST(Inspect, ShowsVersionsAndDeletions) {
  Shelves world;
  world.call(in("bank", kit::put("a", "1")));
  world.call(in("bank", kit::put("a", "2")));
  world.call(in("carts", kit::put("a", "1")));
  world.call(in("carts", kit::del("a")));
  const auto cp = MUST(world.page("bank", "", 10)).keys;
  ASSERT_EQ(cp.size(), 1u);
  EXPECT_EQ(cp[0].version.version, 2u);
  EXPECT_LT(cp[0].version.create_revision, cp[0].version.modify_revision);
  const auto ap = MUST(world.page("carts", "", 10)).keys;
  ASSERT_EQ(ap.size(), 1u);
  EXPECT_TRUE(ap[0].deleted);
  EXPECT_EQ(ap[0].version.dot_node, n1);
  EXPECT_EQ(ap[0].version.dot_sequence, 2u);
}

TEST(Inspect, APageHasAtLeastOneKeyAndAtMostTheLimit) {
  Shelves world;
  world.fill("carts", static_cast<int>(limits::scan_page_keys_max) + 100);
  EXPECT_EQ(MUST(world.page("carts", "", 0)).keys.size(), 1u);
  const auto full = MUST(world.page("carts", "", 1'000'000));
  EXPECT_EQ(full.keys.size(), limits::scan_page_keys_max);
  EXPECT_FALSE(full.next.empty());
  EXPECT_EQ(MUST(world.page("carts", full.next, 1'000'000)).keys.size(), 100u);
}

TEST(Inspect, APageIsBoundedInBytes) {
  Shelves world;
  const std::size_t value_bytes = 300 * limits::kibi;
  world.fill("carts", 12, std::string(value_bytes, 'v'));
  const auto pages = world.pages("carts", 1000);
  EXPECT_GE(pages.size(), 3u);
  std::size_t keys = 0;
  for (const InspectPage& page : pages) {
    EXPECT_LE(page.keys.size() * value_bytes, limits::scan_page_bytes_max + value_bytes + 1000);
    keys += page.keys.size();
  }
  EXPECT_EQ(keys, 12u);
}

TEST(Inspect, TakesAnyCursor) {
  Shelves world;
  world.fill("carts", 5);
  EXPECT_TRUE(MUST(world.page("carts", std::string(40, '\xff'), 10)).keys.empty());
  EXPECT_EQ(MUST(world.page("carts", std::string(1, '\0'), 10)).keys.size(), 5u);
  EXPECT_TRUE(MUST(world.page("empty", "", 10)).keys.empty());
  EXPECT_TRUE(MUST(world.page("empty", "", 10)).next.empty());
}

TEST(Inspect, RefusesWhatIsNotThere) {
  Shelves world;
  EXPECT_EQ(world.page("nobody", "", 10).error().code, Code::unknown_keyspace);
  NodeWorld unfounded;
  std::optional<Result<InspectPage>> told;
  unfounded.node().inspect("bank", "", 10, [&told](Result<InspectPage> result) { told = std::move(result); });
  ASSERT_TRUE(told && !told->has_value());
  EXPECT_EQ(told->error().code, Code::not_ready);
}

TEST(Status, CountsWhatIsOpenAndWhatWasDropped) {
  Shelves world;
  const NodeStatus status = world.status();
  EXPECT_TRUE(status.ready);
  EXPECT_EQ(status.epoch, MapEpoch(4));
  EXPECT_EQ(status.reachable, std::vector<NodeId>{n1});
  EXPECT_EQ(status.replicas.size(), 1u + 3 + 3 + 2);
  std::set<std::string> names;
  for (const ReplicaStatus& replica : status.replicas) names.insert(replica.name);
  EXPECT_EQ(names, (std::set<std::string>{"_system/0", "bank/0", "bank/1", "bank/2", "carts/0", "carts/1", "carts/2",
                                          "empty/0", "empty/1"}));
  for (const char* name :
       {"rounds", "syncs", "batches", "store_keys", "requests", "messages", "messages_dropped", "open_requests",
        "slow_rounds", "stopped_replicas", "cache_hits", "cache_misses", "frames_sent", "frames_refused", "timers"}) {
    EXPECT_TRUE(status.counters.by_name().contains(name)) << name;
  }
  world.seat().hold_disk = true;
  world.submit(in("carts", kit::put("a", "1")));
  world.pass(std::chrono::milliseconds(10));
  EXPECT_EQ(world.counter(NodeCounter::open_requests), 1u);
}

}  // namespace
}  // namespace rift::node
