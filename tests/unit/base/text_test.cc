#include "base/text.h"

#include <gmock/gmock.h>

namespace rift {
namespace {

TEST(Text, ChangesTheCaseOfAsciiLettersOnly) {
  EXPECT_EQ(ascii_lower("@AZ[Ä"), "@az[Ä");
  EXPECT_EQ(ascii_upper("`az{ä"), "`AZ{ä");
}

TEST(Text, SplitsOutsideOfParentheses) {
  EXPECT_THAT(split_list(" n1,\towner(a, b) ,", ','), testing::ElementsAre("n1", "owner(a, b)", ""));
}

TEST(Text, ReadsOnlyWholeBytesOfHex) {
  EXPECT_EQ(to_hex("\x01\xff"), "01ff");
  EXPECT_EQ(from_hex("01Ff"), "\x01\xff");
  for (const char* text : {"f", "0x", "-1", " 1"}) EXPECT_FALSE(from_hex(text)) << text;
}

TEST(Text, CountsWithSeparatorsAndPlurals) {
  EXPECT_EQ(counted(1, "key"), "1 key");
  EXPECT_EQ(counted(1234567, "key"), "1,234,567 keys");
  EXPECT_EQ(counted(0, "entry", "entries"), "0 entries");
}

}  // namespace
}  // namespace rift
