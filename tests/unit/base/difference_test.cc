#include "base/difference.h"

#include <gtest/gtest.h>

namespace rift {
namespace {

TEST(FromDifference, LeavesOutOnlyALongCommonBeginning) {
  EXPECT_EQ(from_difference("tea, milk", "tea, eggs"), "tea, milk");
  EXPECT_EQ(from_difference("tea, bread, rice, salt, milk", "tea, bread, rice, salt, eggs"), "..., salt, milk");
  EXPECT_EQ(from_difference("tea, bread, rice, salt", "tea, bread, rice, salt, eggs"), "...ce, salt");
}

TEST(FromDifference, CutsNoCharacterInTwo) {
  EXPECT_EQ(from_difference("0123456789 é1234567a", "0123456789 é1234567b"), "...1234567a");
}

}  // namespace
}  // namespace rift
