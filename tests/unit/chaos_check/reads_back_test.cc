#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "build.h"
#include "chaos/check/sessions.h"

namespace rift::chaos::check {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

Operation seen(std::string key, std::uint64_t revision, Span span, std::uint64_t client, std::uint64_t index) {
  Operation op = read("v" + std::to_string(revision), span);
  op.key = std::move(key);
  op.version = revision == 0 ? "" : std::to_string(revision);
  if (revision == 0) op.value.reset();
  op.client = client;
  op.index = index;
  return op;
}

TEST(GoingBack, StaleReadsAreFineAsLongAsOneClientGoesForward) {
  EXPECT_THAT(
      find_reads_that_go_back(
          std::vector{seen("a", 5, {0, 1}, 1, 1), seen("a", 2, {2, 3}, 2, 2), seen("a", 5, {4, 5}, 2, 3)}, "bank"),
      IsEmpty());
}

TEST(GoingBack, OneClientSeesAnOlderValueLater) {
  EXPECT_THAT(find_reads_that_go_back(std::vector{seen("a", 5, {0, 1}, 1, 1), seen("a", 2, {2, 3}, 1, 2)}, "bank"),
              ElementsAre(2U));
}

// The key b changed at revision 3. A client that has seen revision 5 must not see b as it was
// before.
TEST(GoingBack, CountsOverAllKeysOfTheGroup) {
  EXPECT_THAT(find_reads_that_go_back(std::vector{seen("b", 3, {0, 1}, 2, 1), seen("a", 5, {0, 1}, 1, 2),
                                                  seen("b", 1, {2, 3}, 1, 3), seen("b", 0, {4, 5}, 1, 4)},
                                      "bank"),
              ElementsAre(3U, 4U));
}

TEST(GoingBack, OverlappingReadsMayComeInAnyOrder) {
  EXPECT_THAT(find_reads_that_go_back(std::vector{seen("a", 5, {0, 9}, 1, 1), seen("a", 2, {2, 3}, 1, 2)}, "bank"),
              IsEmpty());
}

// Compaction has removed the tombstone, so the answer names no revision.
TEST(GoingBack, AClientMayFindAKeyAbsentAfterItsDelete) {
  Operation gone = seen("a", 0, {4, 5}, 1, 3);
  Operation deletion = on("a", erase("7", {2, 3}));
  deletion.revision = 7;
  EXPECT_THAT(find_reads_that_go_back(std::vector{seen("a", 5, {0, 1}, 1, 1), deletion, gone}, "bank"), IsEmpty());
  EXPECT_THAT(find_reads_that_go_back(std::vector{seen("a", 5, {0, 1}, 1, 1), gone}, "bank"), ElementsAre(3U));
}

// Versions of an ap keyspace begin with a number, but it is not a revision.
TEST(GoingBack, SaysNothingAboutVersionsOfAnApKeyspace) {
  Operation newer = seen("a", 5, {0, 1}, 1, 1);
  Operation older = seen("a", 2, {2, 3}, 1, 2);
  newer.version = "18.1.7.5";
  older.version = "9.1.7.2";
  EXPECT_THAT(find_reads_that_go_back(std::vector{newer, older}, "bank"), IsEmpty());
}

TEST(GoingBack, RevisionsOfTwoPartitionsAreNotCompared) {
  const std::vector reads{seen("b", 3, {0, 1}, 2, 1), seen("a", 5, {0, 1}, 1, 2), seen("b", 1, {2, 3}, 1, 3),
                          seen("a", 4, {4, 5}, 1, 4)};
  EXPECT_THAT(find_reads_that_go_back(reads, "bank", Revisions::of_key), ElementsAre(4U));
}

}  // namespace
}  // namespace rift::chaos::check
