// The flags that `rift watch` prints when it ends. A user who starts again with them must see every
// event once.
#include "cli/data/watch_printer.h"

#include <fcntl.h>
#include <unistd.h>

#include <cstdio>

#include <gtest/gtest.h>

namespace rift::cli {
namespace {

const std::vector<PartitionId> both = {PartitionId(17), PartitionId(18)};

caller::WatchBatch batch(std::uint32_t partition, std::vector<std::uint64_t> revisions, std::uint64_t up_to) {
  caller::WatchBatch batch{.partition = PartitionId(partition), .revision = Revision(up_to)};
  for (const std::uint64_t revision : revisions) {
    Event event;
    event.revision = Revision(revision);
    event.key = "k";
    batch.events.push_back(std::move(event));
  }
  return batch;
}

// Discards the events that are printed.
class WatchPrinterTest : public testing::Test {
 protected:
  void SetUp() override { testing::internal::CaptureStdout(); }
  void TearDown() override { testing::internal::GetCapturedStdout(); }
};

TEST_F(WatchPrinterTest, KeepsThePlaceOfAQuietPartitionThatTheWishNamed) {
  caller::WatchRange range{.keyspace = "bank"};
  range.resume = {{PartitionId(17), Revision(42)}, {PartitionId(18), Revision(9)}};
  WatchPrinter told(Console(Format::text), 0, range);
  told.take(batch(17, {43, 45}, 45));
  EXPECT_EQ(told.resume(both).flags, " --resume 17:45 --resume 18:9");
  EXPECT_TRUE(told.resume(both).unknown.empty());
}

TEST_F(WatchPrinterTest, AQuietPartitionOfAWatchFromARevisionBeginsThereAgain) {
  WatchPrinter told(Console(Format::text), 0, {.keyspace = "bank", .from = Revision(5)});
  told.take(batch(17, {6}, 6));
  EXPECT_EQ(told.resume(both).flags, " --resume 17:6 --resume 18:4");
  WatchPrinter whole(Console(Format::text), 0, {.keyspace = "bank", .from = Revision(1)});
  EXPECT_EQ(whole.resume(both).flags, " --resume 17:0 --resume 18:0");
}

TEST_F(WatchPrinterTest, AQuietPartitionOfAWatchFromNowOnIsNamedUntilItHasAnswered) {
  WatchPrinter told(Console(Format::text), 0, {.keyspace = "bank"});
  told.take(batch(17, {}, 7));
  EXPECT_EQ(told.resume(both).flags, " --resume 17:7");
  EXPECT_EQ(told.resume(both).unknown, std::vector{PartitionId(18)});
  told.take(batch(18, {}, 3));
  EXPECT_EQ(told.resume(both).flags, " --resume 17:7 --resume 18:3");
  EXPECT_TRUE(told.resume(both).unknown.empty());
}

TEST_F(WatchPrinterTest, APartitionThatTheWishDidNotNameBesideOthersIsToldFromItsBeginning) {
  caller::WatchRange range{.keyspace = "bank"};
  range.resume = {{PartitionId(17), Revision(42)}};
  WatchPrinter told(Console(Format::text), 0, range);
  EXPECT_EQ(told.resume(both).flags, " --resume 17:42 --resume 18:0");
  EXPECT_TRUE(told.resume(both).unknown.empty());
  range.from = Revision(5);
  EXPECT_EQ(WatchPrinter(Console(Format::text), 0, range).resume(both).flags, " --resume 17:42 --resume 18:4");
}

TEST_F(WatchPrinterTest, WhatComesAfterTheLastThatIsShownMovesNoPlace) {
  caller::WatchRange range{.keyspace = "bank"};
  range.resume = {{PartitionId(18), Revision(9)}};
  WatchPrinter told(Console(Format::text), 1, range);
  told.take(batch(17, {5, 6}, 6));
  EXPECT_TRUE(told.is_over());
  told.take(batch(18, {10}, 10));
  told.take(batch(17, {}, 8));
  told.take(batch(18, {}, 12));
  EXPECT_EQ(told.resume(both).flags, " --resume 17:5 --resume 18:9");
  WatchPrinter fresh(Console(Format::text), 1, {.keyspace = "bank"});
  fresh.take(batch(17, {5}, 6));
  fresh.take(batch(18, {10}, 10));
  EXPECT_EQ(fresh.resume(both).flags, " --resume 17:6 --resume 18:9") << "and not 18:0, which would tell everything";
}

TEST_F(WatchPrinterTest, ARevisionThatIsShownInPartComesAgain) {
  WatchPrinter told(Console(Format::text), 2, {.keyspace = "bank"});
  told.take(batch(17, {5, 6, 6}, 6));
  EXPECT_EQ(told.resume({PartitionId(17)}).flags, " --resume 17:5");
}

// Each partition has revisions of its own: from revision 1001 on, 18 would show nothing for long.
TEST_F(WatchPrinterTest, CompactedHistoryMovesThePlaceOfItsOwnPartitionOnly) {
  WatchPrinter told(Console(Format::text), 0, {.keyspace = "bank", .from = Revision(1)});
  told.take(batch(18, {1, 2}, 50));
  Response gone = refuse({}, Code::compacted, "gone");
  gone.results.emplace().compacted = Revision(1000);
  gone.results->partition = PartitionId(17);
  told.end(std::move(gone));
  EXPECT_EQ(told.resume(both).flags, " --resume 17:1000 --resume 18:50");
}

// While this object lives, stdout is a full disk.
class FullOutput {
 public:
  FullOutput() : before_(::dup(STDOUT_FILENO)) {
    std::fflush(stdout);
    const int full = ::open("/dev/full", O_WRONLY);
    ::dup2(full, STDOUT_FILENO);
    ::close(full);
  }
  ~FullOutput() {
    ::dup2(before_, STDOUT_FILENO);
    ::close(before_);
  }
  FullOutput(const FullOutput&) = delete;
  FullOutput& operator=(const FullOutput&) = delete;

 private:
  int before_;
};

TEST_F(WatchPrinterTest, NamesNoPlaceBehindAnEventThatDidNotArrive) {
  for (const Format format : {Format::text, Format::json}) {
    WatchPrinter told(Console(format), 70, {.keyspace = "bank"});
    told.take(batch(17, {4, 5}, 5));
    {
      const FullOutput full;
      told.take(batch(17, {6, 7}, 7));
    }
    EXPECT_TRUE(told.is_over());
    EXPECT_EQ(told.lost(), "No space left on device");
    told.take(batch(17, {8}, 8));
    told.take(batch(18, {10}, 10));
    EXPECT_EQ(told.resume(both).flags, " --resume 17:5 --resume 18:9");
  }
  WatchPrinter first(Console(Format::text), 0, {.keyspace = "bank"});
  const FullOutput full;
  first.take(batch(17, {6}, 6));
  EXPECT_EQ(first.resume({PartitionId(17)}).flags, " --resume 17:5") << "though nothing was known before";
}

TEST_F(WatchPrinterTest, KeepsThePlaceOfAPartitionWhoseFirstProgressDidNotArrive) {
  WatchPrinter told(Console(Format::json), 0, {.keyspace = "bank"});
  const FullOutput full;
  told.take(batch(17, {}, 7));
  EXPECT_TRUE(told.lost().has_value());
  EXPECT_EQ(told.resume({PartitionId(17)}).flags, " --resume 17:7");
  EXPECT_TRUE(told.resume({PartitionId(17)}).unknown.empty());
}

}  // namespace
}  // namespace rift::cli
