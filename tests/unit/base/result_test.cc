#include "base/result.h"

#include <gtest/gtest.h>

#include <memory>

namespace rift {
namespace {

Result<int> half(int number) {
  if (number % 2 != 0) return fail(Code::invalid, "odd");
  return number / 2;
}

Result<int> quarter(int number) {
  const int halved = TRY(half(number));
  return TRY(half(halved));
}

Result<void> check(int number) {
  TRY(half(number));
  return {};
}

Result<std::string> nested(int number) {
  TRY(check(number));
  return std::to_string(TRY(quarter(number)));
}

Result<std::unique_ptr<int>> make(int number) { return std::make_unique<int>(TRY(half(number))); }

TEST(Result, TryHandsTheValueOn) {
  EXPECT_EQ(quarter(8).value(), 2);
  EXPECT_EQ(nested(8).value(), "2");
}

TEST(Result, TryReturnsTheFirstErrorAsItIs) {
  EXPECT_EQ(quarter(6).error(), (Error{Code::invalid, "odd"}));
  EXPECT_EQ(nested(7).error(), (Error{Code::invalid, "odd"}));
  EXPECT_FALSE(check(1).has_value());
}

TEST(Result, TryMovesWhatCannotBeCopied) {
  const auto twice = [](int number) -> Result<int> {
    const std::unique_ptr<int> made = TRY(make(number));
    return *made * 2;
  };
  EXPECT_EQ(twice(8).value(), 8);
  EXPECT_FALSE(twice(7).has_value());
}

TEST(Result, DestroysEachValueOnce) {
  const auto value = std::make_shared<int>(1);
  const Result<std::shared_ptr<int>> good = value, bad = fail(Code::io, "full");
  for (const auto* before : {&good, &bad}) {
    for (const auto* after : {&good, &bad}) {
      auto copied = *before, moved = *before;
      copied = *after;
      moved = Result(*after);
      EXPECT_TRUE(copied == *after && moved == *after);
      EXPECT_EQ(value.use_count(), after == &good ? 4 : 2);
    }
  }
  EXPECT_EQ(value.use_count(), 2);
}

TEST(Result, AnErrorStaysAnErrorAfterAMove) {
  Result<int> first = half(3);
  const Result<long> second = std::move(first);
  EXPECT_EQ(second.error(), (Error{Code::invalid, "odd"}));
  EXPECT_FALSE(first.has_value());  // NOLINT(bugprone-use-after-move)
}

TEST(Result, ABoolIsAValueAndNeverTheOutcomeOfAnotherResult) {
  Result<bool> no = false;
  Result<bool> copy = no;
  no = true;
  EXPECT_FALSE(copy.value());
  EXPECT_EQ(Result<bool>(half(3)).error().detail, "odd");
}

// client/client.h has always returned a kind of tl::expected.
TEST(Result, ServesProgramsThatTreatItAsAnExpected) {
  using Expected = tl::expected<int, Error>;
  const Error odd{Code::invalid, "odd"};
  const auto describe = [](const Expected& one) { return one ? std::to_string(*one) : one.error().detail; };
  EXPECT_EQ(describe(half(4)) + describe(half(3)) + describe(fail(Code::io, "full")), "2oddfull");
  EXPECT_EQ(Result<int>(Expected(2)), 2);
  EXPECT_EQ(Result<void>(tl::make_unexpected(odd)).error(), odd);
  EXPECT_TRUE(half(3) == tl::unexpected<Error>(fail(Code::invalid, "odd")) && half(4) == Expected(2));
  const auto again = [](int number) -> Expected { return half(number); };
  EXPECT_EQ(half(8).and_then(again).value_or(0), 2);
  EXPECT_EQ(half(6).and_then(again).error(), odd);
  EXPECT_EQ(make(4).map([](std::unique_ptr<int> made) { return *made + 1; }).value(), 3);
  auto made = make(4);
  EXPECT_TRUE(made.map([](std::unique_ptr<int>& kept) { ++*kept; }) && **made == 3);
  EXPECT_EQ(check(2).transform([] { return 7; }).value(), 7);
  EXPECT_EQ(half(3).map_error([](const Error& error) { return error.detail; }).error(), "odd");
  EXPECT_EQ(half(3).or_else([](const Error&) { return Expected(1); }).value(), 1);
  EXPECT_THROW(half(3).value(), tl::bad_expected_access<Error>);
  EXPECT_EQ(Result<int>(tl::unexpect, odd).error(), odd);
  EXPECT_EQ(Result<std::string>(tl::in_place, 3U, 'x'), "xxx");
  EXPECT_EQ(MUST(half(4).map([](int number) { return number + 1; })), 3);
  const Result<long> wide = Expected(2);
  const tl::expected<long, Error> wider = half(4);
  EXPECT_EQ(*wide + *wider, 4);
  Result<int> retried = half(3);
  const Error& latest = retried.error();
  retried = fail(Code::io, "full");
  retried.or_else([](Error& error) { error.detail += " disk"; });
  EXPECT_EQ(latest.detail, "full disk");
  Result<int> left = half(3), right = half(3);
  right.emplace(5);
  left.swap(right);
  EXPECT_TRUE(left == 5 && right.error() == odd);
}

TEST(Result, MustAbortsOnAnError) {
  EXPECT_EQ(MUST(half(4)), 2);
  EXPECT_DEATH(MUST(half(3)), "has_value");
}

TEST(Assert, PrintsWhatDidNotHoldAndWhere) { EXPECT_DEATH(ASSERT(1 + 1 == 3), "1 \\+ 1 == 3.*result_test.cc"); }

}  // namespace
}  // namespace rift
