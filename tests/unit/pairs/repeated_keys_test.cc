#include "pairs/repeated_keys.h"

#include <set>

#include <gtest/gtest.h>

#include "base/rng.h"

namespace rift::pairs {
namespace {

TEST(RepeatedKeys, CountsAsASetDoesInAnyNumberOfPasses) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    Rng rng(seed);
    std::vector<std::string> keys(rng.below(1000));
    const std::uint64_t choices = std::uint64_t{1} << rng.below(20);
    std::set<std::string> seen;
    Repeats expected;
    for (std::size_t i = 0; i < keys.size(); ++i) {
      keys[i] = std::to_string(rng.below(choices));
      if (!seen.insert(keys[i]).second && expected.rows++ == 0) expected = {1, i + 1, keys[i]};
    }
    RepeatedKeys counter({.rows = keys.size(), .pass_rows_max = 200});
    while (counter.begin_pass()) {
      for (std::size_t i = 0; i < keys.size(); ++i) counter.add(keys[i], i + 1);
    }
    EXPECT_EQ(counter.repeats().rows, expected.rows) << seed;
    EXPECT_EQ(counter.repeats().first_line, expected.first_line) << seed;
    EXPECT_EQ(counter.repeats().first_key, expected.first_key) << seed;
  }
}

TEST(RepeatedKeys, EndsIfTheFileHasGrown) {
  RepeatedKeys counter({.rows = 1});
  ASSERT_TRUE(counter.begin_pass());
  for (std::uint64_t line = 1; line < 1000; ++line) counter.add(std::to_string(line), line);
  EXPECT_EQ(counter.repeats().rows, 0U);
}

}  // namespace
}  // namespace rift::pairs
