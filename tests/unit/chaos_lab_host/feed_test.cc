#include "chaos/lab_host/feed.h"

#include <gtest/gtest.h>

#include <future>

namespace rift::chaos::lab {
namespace {

TEST(LabFeed, AReaderSkipsScenesButNoChangeOfState) {
  Feed feed;
  Feed::Cursor cursor;
  feed.publish("1", "older");
  feed.publish("2", "calm");
  EXPECT_EQ(feed.next(cursor), "id: 2\nevent: state\ndata: calm\n\nevent: scene\ndata: 2\n\n");
  feed.publish("3", "calm");
  EXPECT_EQ(feed.next(cursor), "event: scene\ndata: 3\n\n");
  feed.publish("4", "cut");
  feed.publish("5", "healed");
  const std::string missed =
      "id: 3\nevent: state\ndata: cut\n\nid: 4\nevent: state\ndata: healed\n\nevent: scene\ndata: 5\n\n";
  EXPECT_EQ(feed.next(cursor), missed);
  Feed::Cursor reconnected{.event = 2};
  EXPECT_EQ(feed.next(reconnected), missed);
}

TEST(LabFeed, ClosingEndsAReaderThatWaits) {
  Feed feed;
  Feed::Cursor cursor;
  auto read = std::async(std::launch::async, [&] { return feed.next(cursor); });
  feed.close();
  EXPECT_EQ(read.get(), std::nullopt);
}

}  // namespace
}  // namespace rift::chaos::lab
