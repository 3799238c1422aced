#include "redis/parser.h"

#include <gmock/gmock.h>

#include "redis/limits.h"
#include "redis/value.h"
#include "redis/words.h"

namespace rift::redis {
namespace {

using testing::HasSubstr;
using namespace std::string_literals;

Result<std::vector<Words>> parse(ByteView bytes, std::size_t piece) {
  Parser parser;
  std::vector<Words> commands;
  for (std::size_t at = 0; at < bytes.size(); at += piece) {
    parser.add(bytes.substr(at, piece));
    while (auto words = TRY(parser.next())) commands.push_back(std::move(*words));
  }
  return commands;
}

TEST(Parser, FindsTheSameCommandsWhereverTheBytesAreCut) {
  const std::string bytes =
      "*3\r\n$3\r\nSET\r\n$0\r\n\r\n$4\r\na\r\n\0\r\n\r\n*0\r\nset  \"a b\\x41\\n\" 'it\\'s'\r\nping\n"s;
  const std::vector<Words> expected = {{"SET", "", "a\r\n\0"s}, {"set", "a bA\n", "it's"}, {"ping"}};
  for (std::size_t piece = 1; piece <= bytes.size(); ++piece) EXPECT_EQ(MUST(parse(bytes, piece)), expected) << piece;
}

TEST(Parser, RefusesBeforeItHoldsTooMuch) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"*99999999\r\n", "arguments"},
      {"*1\r\n$9999999999\r\n", "bytes"},
      {"*1\r\n$-1\r\n", "invalid bulk length"},
      {"*1\r\n:1\r\n", "expected '$'"},
      {"*1\r\n$1\r\nab\r\n", "longer"},
      {"*" + std::string(30, '1'), "invalid multibulk length"},
      {std::string(inline_bytes_max + 1, 'x'), "too big"},
      {"get \"k\n", "unbalanced"},
      {"POST / HTTP/1.1\r\nHost: x\r\n\r\nflushdb\r\n", "not HTTP"}};
  for (const auto& [bytes, why] : cases) EXPECT_THAT(parse(bytes, 7).error().detail, HasSubstr(why));
}

TEST(Patterns, MatchAsGlobsDoAndQuickly) {
  EXPECT_TRUE(matches("h?l*o", "hello"));
  EXPECT_TRUE(matches("[a-c][^x]\\*", "by*"));
  EXPECT_TRUE(matches("**", ""));
  EXPECT_FALSE(matches("[^a-c]", "b"));
  EXPECT_FALSE(matches("a[", "ab"));
  std::string stars;
  while (stars.size() + 2 < pattern_bytes_max) stars += "a*";
  EXPECT_FALSE(matches(stars + "b", std::string(limits::key_bytes_max, 'a')));
}

// These bytes are on users' disks.
TEST(Values, KeepTheirStoredForm) {
  const std::vector<std::pair<Value, std::string>> cases = {
      {{Type::string, "plain"}, "plain"},
      {{Type::zset, {}, false}, "\xffRIFTZ (Redis zset)"},
      {{Type::string, "\xffRIFTl"}, "\xffRIFTb\xffRIFTl"},
      {{.type = Type::hash, .rows = {{"f", "v"}}}, "\xffRIFTh\0\0\0\1f\0\0\0\1v"s},
      {{.type = Type::set, .rows = {{""}, {"b"}}}, "\xffRIFTs\0\0\0\0\0\0\0\1b"s},
      {{.type = Type::list, .rows = {{"", "y"}, {"", "x"}}}, "\xffRIFTl\0\0\0\1y\0\0\0\1x"s},
      {{.type = Type::zset, .rows = {{"a\xbf\xf0\0\0\0\0\0\0m"s}, {"mm", "\xbf\xf0\0\0\0\0\0\0"s}}},
       "\xffRIFTz\0\0\0\1m\x3f\xf0\0\0\0\0\0\0"s}};
  for (const auto& [value, stored] : cases) {
    EXPECT_EQ(encode_value(value).view(), stored);
    EXPECT_TRUE(decode_value(stored) == value) << stored;
  }
  for (const std::string& foreign : {"\xffRIFTh\0\0\0\1f"s, "\xffRIFTl"s, "\xffRIFTq"s, "\xffRIFTl\0\0\0\7x"s})
    EXPECT_TRUE(decode_value(foreign) == (Value{Type::string, foreign}));
}

}  // namespace
}  // namespace rift::redis
