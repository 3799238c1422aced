#include "transport/packer.h"

#include <grpcpp/support/byte_buffer.h>
#include <gtest/gtest.h>

#include "base/limits.h"
#include "transport/codec.h"

namespace rift::transport {
namespace {

// A lane whose peer reads every message at once, and echoes the empty ones a moment later.
struct PackedLane {
  explicit PackedLane(bool is_paced) {
    queue.open();
    packer.restart(is_paced);
  }
  // Carries messages until there is none. Returns how many there were.
  int carry() {
    int messages = 0;
    for (; auto message = packer.next(now); ++messages) {
      if (message->Length() == 0) ++beats;
      for (Bytes& frame : MUST(reader.read(*message))) received.push_back(std::move(frame));
    }
    return messages;
  }
  void echo() {
    now += std::chrono::milliseconds(1);
    packer.echoed(now);
  }

  LaneQueue queue{NodeId(2), env::Lane::data};
  Packer packer{queue};
  FrameReader reader;
  Time now{std::chrono::seconds(1)};
  std::vector<Bytes> received;
  int beats = 0;
};

TEST(Packer, PacksManySmallFramesIntoOneMessage) {
  PackedLane lane(false);
  const std::vector<Bytes> frames{Bytes("a"), Bytes("b"), Bytes("c")};
  for (const Bytes& frame : frames) lane.queue.push(frame);
  EXPECT_EQ(lane.carry(), 1);
  EXPECT_EQ(lane.received, frames);
  EXPECT_EQ(lane.carry(), 0);
}

TEST(Packer, SendsAnEmptyMessageBeforeAllFrames) {
  PackedLane lane(false);
  lane.queue.push(Bytes("a"));
  lane.packer.beat();
  EXPECT_EQ(lane.packer.next(lane.now).value().Length(), 0u);
  EXPECT_EQ(lane.carry(), 1);
  EXPECT_EQ(lane.received.size(), 1u);
}

TEST(Packer, SendsALargeFrameInPartsAndWaitsForEchoes) {
  PackedLane lane(true);
  const std::vector<Bytes> frames{Bytes(std::string(limits::mebi, 'x')), Bytes("next")};
  for (const Bytes& frame : frames) lane.queue.push(frame);
  EXPECT_GT(lane.carry(), 1);
  EXPECT_TRUE(lane.received.empty()) << "the peer has echoed nothing yet";
  for (int i = 0; i < 1000 && lane.received.size() < 2; ++i) {
    lane.echo();
    lane.carry();
  }
  EXPECT_EQ(lane.received, frames);
  EXPECT_GT(lane.beats, 1);
}

TEST(Packer, ForgetsTheRestOfAFrameWithItsConnection) {
  PackedLane lane(true);
  lane.queue.push(Bytes(std::string(limits::mebi, 'x')));
  lane.carry();
  lane.packer.restart(true);
  lane.reader = {};
  lane.queue.push(Bytes("next"));
  lane.carry();
  EXPECT_EQ(lane.received, std::vector<Bytes>{Bytes("next")});
}

}  // namespace
}  // namespace rift::transport
