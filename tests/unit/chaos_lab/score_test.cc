#include "chaos/lab/course/score.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "chaos/experiment/file.h"

namespace rift::chaos::lab {
namespace {
namespace score_test {

using nlohmann::json;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

// The same mode and levels for accounts, stock, sessions, carts and driver positions.
json all_with(const std::string& mode, const std::string& read, const std::string& write) {
  const json offered = json::parse(use_cases_json());
  json choices;
  for (const json& one : offered.at("cases")) {
    choices.push_back({{"name", one.at("name")},
                       {"mode", mode},
                       {"read", read},
                       {"write", write},
                       {"merge", one.at("merges").back()}});
  }
  return choices;
}

json advised(const std::string& merge_of_carts) {
  json choices = all_with("ap", "one", "one");
  for (const std::size_t i : {0U, 1U}) choices[i] = all_with("cp", "majority", "majority")[i];
  choices[3]["merge"] = merge_of_carts;
  return choices;
}

Result<std::string> score_text(const std::string& text) { return score_json(TRY(Body::parse(text))); }
Result<std::string> submit(const json& choices) { return score_text(json{{"choices", choices}}.dump()); }

std::vector<int> points_of(const json& choices) {
  const json score = json::parse(MUST(submit(choices)));
  std::vector<int> points;
  for (const json& one : score.at("cases")) points.push_back(one.at("points"));
  return points;
}

TEST(LabScore, TheAdviceEarnsFullMarks) {
  for (const char* merge : {"siblings", "set"}) {
    const json score = json::parse(MUST(submit(advised(merge))));
    EXPECT_EQ(score.at("points"), 10) << score.dump(1);
    EXPECT_EQ(score.at("points_max"), 10);
    EXPECT_TRUE(experiment::parse_experiment(score.at("experiment"), "saved").has_value());
  }
}

TEST(LabScore, LastWriteWinsLosesItems) { EXPECT_THAT(points_of(advised("lww")), ElementsAre(2, 2, 2, 1, 2)); }

TEST(LabScore, CpEverywhereRefusesTheSmallerSide) {
  EXPECT_THAT(points_of(all_with("cp", "majority", "majority")), ElementsAre(2, 2, 0, 1, 0));
  EXPECT_THAT(points_of(all_with("cp", "one", "one")), ElementsAre(2, 2, 1, 1, 1));
}

TEST(LabScore, ApEverywhereBreaksAccountsAndStockAtEveryLevel) {
  EXPECT_THAT(points_of(all_with("ap", "one", "one")), ElementsAre(1, 1, 2, 2, 2));
  EXPECT_THAT(points_of(all_with("ap", "majority", "majority")), ElementsAre(1, 1, 0, 1, 0));
  EXPECT_THAT(points_of(all_with("ap", "all", "all")), ElementsAre(0, 0, 0, 1, 0));
}

TEST(LabScore, RefusesMalformedBodies) {
  const std::string nested = std::string(2000, '[') + std::string(2000, ']');
  for (const std::string& body :
       std::vector<std::string>{"", "{", "null", "[]", "{}", "\"\xff\"", "1e999", R"({"choices": 5})",
                                R"({"choices": []})", R"({"choices": [1, null, "stock", [], {}]})",
                                R"({"choices": [1, 2, 3, 4, {"name": )" + nested + "}]}", std::string(100'000, '[')}) {
    const auto score = score_text(body);
    ASSERT_FALSE(score.has_value()) << body;
    EXPECT_EQ(score.error().code, Code::invalid);
  }
}

TEST(LabScore, RefusesWordsThatItDidNotOffer) {
  for (const char* field : {"name", "mode", "read", "write", "merge"}) {
    for (const json& value : {json(), json(7), json::array({"one"}), json("stock"), json("set"), json("any"),
                              json("one\"\ncopies = 1 #")}) {
      json choices = advised("set");
      choices[2][field] = value;
      const auto score = submit(choices);
      ASSERT_FALSE(score.has_value()) << choices;
      EXPECT_THAT(score.error().detail, HasSubstr("sessions"));
    }
  }
}

}  // namespace score_test
}  // namespace
}  // namespace rift::chaos::lab
