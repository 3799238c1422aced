#include "backup/live_records.h"

#include <set>

#include <gtest/gtest.h>

namespace rift::backup {
namespace {

// Three owners of one key, which is on the second page. The damaged ones cannot read that.
struct DamagedOwners final : Nodes {
  Time now() override { return {}; }
  void wait(Duration) override {}
  std::shared_ptr<const topology::Catalog> catalog() override {
    auto map = std::make_shared<topology::Catalog>();
    for (const NodeId owner : owners) map->members[owner].node = owner;
    return map;
  }
  Result<topology::Catalog> catalog_of(const topology::Member&) override { return *catalog(); }
  Result<DumpPage> dump(const topology::Member& member, const DumpRequest& request) override {
    if (request.cursor.empty()) return DumpPage{.next = "2"};
    if (damaged.contains(member.node)) return fail(Code::corruption, "a damaged record");
    return DumpPage{.records = {{.item = {.key = "k", .found = true, .value = "v"}}}};
  }
  Result<std::vector<Response>> execute(std::vector<caller::Operation>) override { return fail(Code::unsupported, ""); }

  std::vector<NodeId> owners = {NodeId(1), NodeId(2), NodeId(3)};
  std::set<NodeId> damaged = {NodeId(1)};
};

TEST(LiveRecords, AMinorityOfTheOwnersMayFailHalfWay) {
  DamagedOwners nodes;
  topology::Keyspace keyspace;
  keyspace.mode = Mode::ap;
  keyspace.partitions.emplace_back().owners = nodes.owners;
  const LiveRecords live = MUST(read_live(nodes, keyspace, keyspace.partitions[0]));
  EXPECT_EQ(MUST(live.records()).value_or(Record()).item.value, Bytes("v"));
  EXPECT_FALSE(MUST(live.records()));
  EXPECT_EQ(live.unread(), std::vector{NodeId(1)});
  nodes.damaged.insert(NodeId(3));
  EXPECT_FALSE(MUST(read_live(nodes, keyspace, keyspace.partitions[0])).records());
}

TEST(LiveRecords, AMovingPartitionNeedsItsNextOwnersToo) {
  DamagedOwners nodes;
  topology::Keyspace keyspace;
  keyspace.mode = Mode::ap;
  topology::Partition& moving = keyspace.partitions.emplace_back();
  moving.owners = {NodeId(2)};
  moving.next_owners = {NodeId(1)};
  EXPECT_FALSE(MUST(read_live(nodes, keyspace, moving)).records());
}

}  // namespace
}  // namespace rift::backup
