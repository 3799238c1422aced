#include "cli/data/txn_text.h"

#include <chrono>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace rift::cli {
namespace {

using testing::HasSubstr;

std::string refusal(const std::vector<Statement>& statements) {
  const auto txn = parse_txn(statements);
  EXPECT_FALSE(txn.has_value());
  return txn ? "" : txn.error().detail;
}

TEST(TxnText, ReadsConditionsOnNumbers) {
  using Kind = Condition::Kind;
  EXPECT_EQ(MUST(parse_txn({{"if a < -1"}, {"if a <= 2"}, {"if a > 3"}, {"if a >= 4"}})).compares,
            (std::vector<Compare>{{Bytes("a"), number_condition(Kind::less_than, -1)},
                                  {Bytes("a"), number_condition(Kind::at_most, 2)},
                                  {Bytes("a"), number_condition(Kind::greater_than, 3)},
                                  {Bytes("a"), number_condition(Kind::at_least, 4)}}));
  for (const char* wrong : {"if a >= 1.5", "if a >= ten", "if a >= 9223372036854775808", "if a >=", "if a => 1"})
    EXPECT_FALSE(parse_txn({{wrong}}).has_value()) << wrong;
}

TEST(TxnText, ReadsConditionsAndSteps) {
  const TxnRequest txn = MUST(parse_txn({{"# moves money"},
                                         {""},
                                         {"if a = \"two words\"\r"},
                                         {"\tif b version 7"},
                                         {"then put a \"say \\\"x\\\"\" ttl 10s"},
                                         {"then incr n -2"},
                                         {"else get a"}}));
  ASSERT_EQ(txn.compares.size(), 2U);
  EXPECT_EQ(txn.compares[0].condition.value, Bytes("two words"));
  EXPECT_EQ(txn.compares[1].condition.version, 7U);
  EXPECT_EQ(txn.then_steps,
            (std::vector<Step>{
                {.verb = Verb::put, .key = Bytes("a"), .value = Bytes("say \"x\""), .ttl = std::chrono::seconds(10)},
                {.verb = Verb::increment, .key = Bytes("n"), .delta = -2}}));
  EXPECT_EQ(txn.else_steps, (std::vector<Step>{{.verb = Verb::get, .key = Bytes("a")}}));
}

TEST(TxnText, KeepsBackslashesThatEscapeNothing) {
  const TxnRequest txn = MUST(parse_txn({{"then put path \"C:\\temp\\new folder\""}, {"then put two \"a\\\\b\""}}));
  EXPECT_EQ(txn.then_steps.at(0).value, Bytes("C:\\temp\\new folder"));
  EXPECT_EQ(txn.then_steps.at(1).value, Bytes("a\\b"));
}

TEST(TxnText, RefusesATextWithoutAStatement) {
  EXPECT_THAT(refusal({}), HasSubstr("has no statements"));
  EXPECT_THAT(refusal({{""}, {"# nothing"}}), HasSubstr("has no statements"));
}

TEST(TxnText, NamesThePlaceAndTheCause) {
  EXPECT_THAT(refusal({{"then get a"}, {"then put a", "moves.txt:2"}}),
              HasSubstr("moves.txt:2: 'then put a': the operation must be"));
  EXPECT_THAT(refusal({{"then put a 1 ttl 10", "moves.txt:1"}}),
              HasSubstr("moves.txt:1: 'then put a 1 ttl 10': '10' is no"));
  EXPECT_THAT(refusal({{"then put a 1 ttl 0s"}}), HasSubstr("'then put a 1 ttl 0s': 0s is too short"));
  EXPECT_THAT(refusal({{"then incr n 1 ttl 0ms"}}), HasSubstr("0ms is too short"));
  EXPECT_THAT(refusal({{"when a = 1"}}), testing::StartsWith("'when a = 1': a statement must begin with if"));
  EXPECT_THAT(refusal({{"then put a \"x"}}), HasSubstr("a quote is not closed"));
}

}  // namespace
}  // namespace rift::cli
