#include "history/text.h"

#include <gtest/gtest.h>

namespace rift::history {
namespace {

TEST(Text, TakesEightBytesAndSharesItsCharacters) {
  EXPECT_EQ(sizeof(Text), 8U);
  const Text first("a value that is longer than a short string");
  const Text copy = first;
  EXPECT_EQ(copy.view().data(), first.view().data());
  EXPECT_EQ(copy, first);
}

TEST(Text, OutlivesTheOneItWasCopiedFrom) {
  Text copy;
  {
    const Text first("tea");
    copy = first;
  }
  EXPECT_EQ(copy, "tea");
  Text moved = std::move(copy);
  moved = Text(moved);
  EXPECT_EQ(moved, "tea");
}

TEST(Text, TellsTheEmptyTextFromBytesOfZero) {
  const std::string_view zeros("\0\0", 2);
  EXPECT_TRUE(Text("").empty());
  EXPECT_EQ(Text(zeros).size(), 2U);
  EXPECT_NE(Text(zeros), Text());
  EXPECT_LT(Text("a"), Text("b"));
}

TEST(TextPool, GivesEqualTextsTheSameMemory) {
  TextPool pool;
  EXPECT_EQ(pool.share("k1").view().data(), pool.share(std::string("k") + "1").view().data());
  EXPECT_NE(pool.share("k1").view().data(), pool.share("k2").view().data());
  EXPECT_TRUE(pool.share("").empty());
}

TEST(OptionalText, TellsAnEmptyTextFromNone) {
  static_assert(sizeof(OptionalText) == sizeof(Text));
  OptionalText text;
  EXPECT_EQ(text, std::nullopt);
  EXPECT_EQ(OptionalText(text).value_or("other"), "other");
  text.emplace();
  EXPECT_NE(text, std::nullopt);
  EXPECT_EQ(text, "");
  *text = "tea";
  const OptionalText copy = text;
  text.reset();
  EXPECT_FALSE(text.has_value());
  EXPECT_EQ(copy, "tea");
}

}  // namespace
}  // namespace rift::history
