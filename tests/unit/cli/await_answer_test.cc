#include "cli/common/await_answer.h"

#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace rift::cli {
namespace {

// Asks a cluster that gives these answers in turn, and waits for the answer 0. Returns the last
// answer or error.
std::string await_zero(const std::vector<Result<int>>& answers) {
  std::size_t asked = 0;
  const auto pause = [&](const Result<int>&) { return asked < answers.size(); };
  const auto result = await_answer([&] { return answers.at(asked++); }, [](int answer) { return answer == 0; }, pause);
  return result ? std::to_string(*result) : result.error().detail;
}

const Result<int> restarting = rift::fail(Code::unreachable, "no connection");
const Result<int> dropped = rift::fail(Code::unknown_keyspace, "no such keyspace");

TEST(AwaitAnswer, GoesOnWhileNoNodeAnswers) {
  EXPECT_EQ(await_zero({2, restarting, restarting, 1, 0}), "0");
  EXPECT_EQ(await_zero({2, 1}), "1") << "the time is over";
  EXPECT_EQ(await_zero({2, restarting}), "no connection") << "the time is over";
}

TEST(AwaitAnswer, EndsAtAnErrorThatWouldComeAgain) {
  EXPECT_EQ(await_zero({2, dropped, 0}), "no such keyspace");
  EXPECT_EQ(await_zero({restarting, 0}), "no connection") << "the address may be wrong";
}

}  // namespace
}  // namespace rift::cli
