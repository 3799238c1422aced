#include "node/loop/inbox.h"

#include <gtest/gtest.h>

namespace rift::node {
namespace {

Request request(std::uint64_t id) {
  Request request;
  request.id = RequestId(id);
  return request;
}

TEST(Inbox, KeepsTheOrderOfWhatARoundPutsBack) {
  InboxLoad load{.items_max = 10};
  Inbox<Request> inbox(load);
  for (std::uint64_t id = 1; id <= 3; ++id) inbox.add(request(id));
  auto taken = inbox.take();
  inbox.add(request(4));
  inbox.put_back(std::span(taken).subspan(1));
  taken = inbox.take();
  ASSERT_EQ(taken.size(), 3U);
  EXPECT_EQ(taken.front().id, RequestId(2));
  EXPECT_EQ(taken.back().id, RequestId(4));
}

TEST(Inbox, GivesItsShareOfTheLoadBack) {
  InboxLoad load{.items_max = 2};
  {
    Inbox<Request> inbox(load);
    inbox.add(request(1));
    EXPECT_FALSE(load.is_full());
    inbox.add(request(2));
    EXPECT_TRUE(load.is_full());
  }
  EXPECT_EQ(load.items, 0U);
  EXPECT_EQ(load.bytes, 0U);
}

}  // namespace
}  // namespace rift::node
