#include "client/diary.h"

#include <gtest/gtest.h>

#include "history/lines.h"
#include "tests/unit/cluster/folder.h"

namespace rift::client {
namespace {

TEST(Diary, RecordsNothingOfATransactionWithoutSteps) {
  const cluster::test::Folder folder;
  const auto diary = MUST(Diary::open(folder.path() + "/history"));
  caller::Operation operation;
  operation.verb = Verb::txn;
  bool is_answered = false;
  diary->follow(diary->new_writer(false), operation, [&](const Answer&) { is_answered = true; })(Answer());
  EXPECT_TRUE(is_answered);
  EXPECT_TRUE(MUST(history::read_history(folder.read("history"))).operations.empty());
}

}  // namespace
}  // namespace rift::client
