#include "kv/reply_budget.h"

#include <gtest/gtest.h>

namespace rift {
namespace {

using limits::mebi;

struct WaitingClient {
  WaitingClient(ReplyBudget& budget, std::size_t bytes) : reader(budget, [] {}), place(budget.hold(bytes)) {
    reader.set_unsent(bytes);
  }
  ReplyBudget::Reader reader;
  AnswerReservation place;
};

struct BudgetOfReplies : testing::Test {
  void sweep(std::int64_t times) {
    while (times-- > 0) budget.sweep();
  }
  ReplyBudget budget{16 * mebi};
};

TEST_F(BudgetOfReplies, LargeRepliesLeaveRoomForSmallOnes) {
  EXPECT_EQ(budget.room(), 14 * mebi);
  const auto large = budget.hold(14 * mebi);
  EXPECT_EQ(budget.room(), ReplyBudget::small_bytes);
  const auto small = budget.hold(3 * mebi);
  EXPECT_EQ(budget.room(), ReplyBudget::tiny_bytes);
}

TEST_F(BudgetOfReplies, DropsTheSlowestFirstAndOnlyUntilHalfIsFree) {
  WaitingClient later(budget, 4 * mebi);
  const WaitingClient slowest(budget, 4 * mebi);
  sweep(5);
  later.reader.note_progress();
  sweep(1000);
  EXPECT_FALSE(slowest.reader.is_too_slow());
  const WaitingClient newest(budget, 3 * mebi);
  sweep(1);
  EXPECT_TRUE(slowest.reader.is_too_slow());
  EXPECT_FALSE(later.reader.is_too_slow());
  EXPECT_FALSE(newest.reader.is_too_slow());
}

TEST_F(BudgetOfReplies, KeepsAClientThatReads) {
  WaitingClient client(budget, 15 * mebi);
  for (int i = 0; i < 5; ++i) {
    sweep(ReplyBudget::patience_sweeps);
    EXPECT_FALSE(client.reader.is_too_slow());
    client.reader.note_progress();
  }
}

TEST_F(BudgetOfReplies, WaitsLongerForTheResultOfAWrite) {
  WaitingClient client(budget, 15 * mebi);
  client.reader.note_write_result();
  sweep(ReplyBudget::write_patience_sweeps);
  EXPECT_FALSE(client.reader.is_too_slow());
  sweep(1);
  EXPECT_TRUE(client.reader.is_too_slow());
}

TEST_F(BudgetOfReplies, HasNoPatienceBeyondItsLimit) {
  WaitingClient writer(budget, 10 * mebi);
  writer.reader.note_write_result();
  const WaitingClient other(budget, 10 * mebi);
  sweep(2);
  EXPECT_TRUE(other.reader.is_too_slow());
  EXPECT_FALSE(writer.reader.is_too_slow());
}

}  // namespace
}  // namespace rift
