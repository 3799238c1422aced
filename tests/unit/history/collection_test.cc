// How reads of sets and siblings are recorded.
#include <gtest/gtest.h>

#include "history/lines.h"
#include "history/record.h"

namespace rift::history {
namespace {

Response siblings() {
  Response response;
  response.found = true;
  response.value = Bytes("tea rice");
  response.collection.ensure().values = {Bytes("tea milk"), Bytes("tea rice")};
  return response;
}

TEST(RecordedCollection, HasEachWordOnce) {
  EXPECT_EQ(value_in(siblings()), "tea milk rice");
  EXPECT_FALSE(value_in(Response()).has_value());
}

TEST(RecordedCollection, KeepsItsSizeInAFile) {
  History history;
  Operation& read = history.operations.emplace_back();
  read.key = "cart";
  read.completion_index = 1;
  read.complete = Time(Duration(5));
  note_answer(read, siblings());
  const Operation again = MUST(read_history(write_history(history))).operations.at(0);
  EXPECT_EQ(again.value, "tea milk rice");
  EXPECT_TRUE(again.has_seen);
  EXPECT_EQ(again.seen, "2");
}

}  // namespace
}  // namespace rift::history
