// The requests that workloads send to keyspaces that merge.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chaos/load/workload.h"

namespace rift::chaos::load {
namespace {

using topology::Merge;

class MergingLoad : public testing::Test {
 protected:
  Action write(Merge merge) {
    const Clients clients{.keyspace = "ks", .mode = Mode::ap, .merge = merge, .write_share = 1};
    return next_action(*workload_of(merge), clients, client_, Time(), false);
  }
  Client client_{.id = 7, .node = NodeId(1), .rng = Rng(1)};
};

TEST_F(MergingLoad, AddsToASetWithoutReadingIt) {
  const Action action = write(Merge::set);
  EXPECT_EQ(action.record.kind, history::Kind::add);
  EXPECT_EQ(action.request.verb, Verb::add);
  EXPECT_THAT(action.request.operands->elements, testing::ElementsAre(Bytes(action.record.value->view())));
}

TEST_F(MergingLoad, UnitesSiblingsAndHandsTheContextBack) {
  Action action = write(Merge::siblings);
  ASSERT_EQ(action.request.verb, Verb::get);
  Response read;
  read.found = true;
  read.collection.ensure() = {.values = {Bytes("tea milk"), Bytes("tea rice")}, .context = Bytes("seen")};
  const auto put = action.next(read, action.record);
  ASSERT_TRUE(put.has_value());
  EXPECT_EQ(put->value.view(), "tea milk rice " + action.record.value->str());
  EXPECT_EQ(put->operands->context.view(), "seen");
  EXPECT_FALSE(action.next(Response(), action.record).has_value());
}

TEST_F(MergingLoad, GivesEachIncrementItsOwnRequestId) {
  const Action first = write(Merge::counter), second = write(Merge::counter);
  EXPECT_EQ(first.request.verb, Verb::increment);
  EXPECT_NE(first.request.request_id, "");
  EXPECT_NE(first.request.request_id, second.request.request_id);
}

}  // namespace
}  // namespace rift::chaos::load
