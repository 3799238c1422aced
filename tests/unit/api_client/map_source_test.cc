#include "client/map_source.h"

#include <gtest/gtest.h>

#include <set>

#include "topology/catalog.h"

namespace rift::client {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

topology::Catalog map_of(std::uint64_t cluster) {
  return MUST(topology::found({cluster, 0}, {{NodeId(1), "a:1", "a:2", {}}, {NodeId(2), "b:1", "b:2", {}}}));
}

struct Asking {
  Result<topology::Catalog> answer(Result<topology::Catalog> map) { return source.check(std::move(map), own, now); }
  Duration fail_everywhere(Code code, std::size_t addresses) {
    for (std::size_t i = 0; i < addresses; ++i) {
      source.next(own);
      now += milliseconds(100);
      EXPECT_FALSE(answer(fail(code, "")));
    }
    return source.next(own).deadline;
  }
  MapSource source{{"x:1", "y:1"}, ""};
  const topology::Catalog* own = nullptr;
  Time now = Time{} + std::chrono::hours(1);
};

TEST(MapSource, AsksTheEndpointsAndTheMembersInTurn) {
  const topology::Catalog own = map_of(1);
  const std::string first = own.member(NodeId(1))->client_address;
  const std::string second = own.member(NodeId(2))->client_address;
  MapSource source({"x:1", first}, "");
  std::set<std::string> asked;
  for (int i = 0; i < 3; ++i) asked.insert(source.next(&own).address);
  EXPECT_EQ(asked, (std::set<std::string>{"x:1", first, second}));
  MapSource pinned({"x:1"}, "z:1");
  for (int i = 0; i < 3; ++i) EXPECT_EQ(pinned.next(&own).address, "z:1");
}

TEST(MapSource, TakesOnlyAddressesFromAnExpelledNode) {
  MapSource source({"x:1"}, "");
  EXPECT_FALSE(source.check_expelled(map_of(1)));
  std::set<std::string> asked;
  for (int i = 0; i < 3; ++i) asked.insert(source.next(nullptr).address);
  EXPECT_TRUE(asked.contains(map_of(1).member(NodeId(2))->client_address));
  EXPECT_TRUE(MapSource({}, "x:1").check_expelled(map_of(1)));
}

TEST(MapSource, WaitsLongerWhenNoAddressHasAnswered) {
  Asking w;
  const Duration first = w.source.next(nullptr).deadline;
  EXPECT_EQ(w.fail_everywhere(Code::timeout, 2), 2 * first);
  for (int i = 0; i < 9; ++i) w.fail_everywhere(Code::timeout, 2);
  EXPECT_EQ(w.source.next(nullptr).deadline, 4 * first);
  EXPECT_TRUE(w.answer(map_of(1)));
  EXPECT_EQ(w.source.next(nullptr).deadline, first);
}

TEST(MapSource, RefusesAClusterThatIsNotFounded) {
  Asking w;
  w.source.next(nullptr);
  const auto map = w.answer(topology::Catalog());
  ASSERT_FALSE(map);
  EXPECT_EQ(map.error().code, Code::not_ready);
}

TEST(MapSource, TakesAnotherClusterOnlyOnceItsOwnIsGone) {
  const topology::Catalog own = map_of(1);
  Asking w;
  w.own = &own;
  w.source.next(&own);
  EXPECT_FALSE(w.answer(map_of(2))) << "the node may only have taken over an address";
  EXPECT_TRUE(w.answer(map_of(1)));
  for (int i = 0; i < 8; ++i) w.fail_everywhere(Code::unreachable, 4);
  w.now += seconds(1);
  w.source.next(&own);
  EXPECT_TRUE(w.answer(map_of(2)));
}

}  // namespace
}  // namespace rift::client
