#include "chaos/lab_host/feed.h"

#include <gtest/gtest.h>

#include <future>

namespace rift::chaos::lab {
namespace {

TEST(LabFeed, ASlowReaderGetsOnlyTheNewestScene) {
  Feed feed;
  Feed::Cursor cursor = 0;
  feed.publish("1");
  feed.publish("2");
  EXPECT_EQ(feed.next(cursor), "event: scene\ndata: 2\n\n");
  feed.publish("3");
  EXPECT_EQ(feed.next(cursor), "event: scene\ndata: 3\n\n");
}

TEST(LabFeed, ClosingEndsAReaderThatWaits) {
  Feed feed;
  Feed::Cursor cursor = 0;
  auto read = std::async(std::launch::async, [&] { return feed.next(cursor); });
  feed.close();
  EXPECT_EQ(read.get(), std::nullopt);
}

}  // namespace
}  // namespace rift::chaos::lab
