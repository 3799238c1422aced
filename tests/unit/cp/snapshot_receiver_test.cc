// The receiver of a snapshot, tested with single messages as a faulty or late sender would send
// them.
#include "snapshot_story.h"

namespace rift::cp {
namespace {

class Receiver : public Snapshots {
 protected:
  Receiver() {
    write(0, 50);
    group.expect_convergence();
    leader = group.elect();
    self = group.follower_of(leader);
    group.isolate(self);
  }
  void receive(const wire::CpMessage& message, env::Lane lane = env::Lane::bulk) {
    group.at(self).receive(leader, lane, wire::encode_message(message));
  }
  wire::SnapshotOffer offer(std::uint64_t id, LogIndex index) {
    const auto status = group.replica(self).status();
    return wire::SnapshotOffer{
        .term = status.term,
        .id = id,
        .meta = {
            .index = index, .term = status.term, .log_time = {}, .config = {LogIndex(1), {.voters = group.all()}}}};
  }
  // Takes what the receiver has sent since the last call.
  template <class M>
  std::vector<M> sent() {
    std::vector<M> found;
    for (const Outgoing& out : group.at(self).take_sent()) {
      const auto message = MUST(wire::decode<wire::CpMessage>(out.message));
      if (const auto* one = std::get_if<M>(&message)) found.push_back(*one);
    }
    return found;
  }
  template <class M>
  std::optional<M> first() {
    const std::vector<M> all = sent<M>();
    return all.empty() ? std::nullopt : std::optional(all.front());
  }
  std::optional<bool> installed() {
    const auto done = first<wire::SnapshotDone>();
    return done ? std::optional(done->installed) : std::nullopt;
  }
  wire::SnapshotChunk chunk(std::uint64_t id, std::uint64_t number, std::vector<wire::StateRecord> records, bool last) {
    std::uint64_t sum = 0;
    for (const auto& record : records) sum = add_to_sum(sum, record);
    return {.id = id, .number = number, .records = std::move(records), .sum = sum, .last = last};
  }

  NodeId leader;
  NodeId self;
};

TEST_F(Receiver, AnOlderStateThanItsOwnIsNotWanted) {
  receive(offer(1, group.replica(self).status().commit), env::Lane::data);
  const auto done = sent<wire::SnapshotDone>();
  ASSERT_EQ(done.size(), 1U);
  EXPECT_FALSE(done.front().installed);
}

TEST_F(Receiver, ADeposedLeadersOfferIsIgnored) {
  auto old = offer(1, LogIndex(1000));
  old.term = Term(old.term.value() - 1);
  receive(old, env::Lane::data);
  EXPECT_TRUE(sent<wire::SnapshotPull>().empty());
}

TEST_F(Receiver, ChunksCountInTheirOrderAndOfItsTransferOnly) {
  receive(offer(1, LogIndex(1000)), env::Lane::data);
  ASSERT_EQ(first<wire::SnapshotPull>(), (wire::SnapshotPull{.id = 1, .number = 1}));
  const std::size_t records = group.at(self).store().size(env::Table::state_cp);
  receive(chunk(2, 1, {{.key = "dx", .value = "of another transfer"}}, false));
  EXPECT_TRUE(sent<wire::SnapshotPull>().empty());
  EXPECT_EQ(group.at(self).store().size(env::Table::state_cp), records);
  receive(chunk(1, 1, {{.key = "dx", .value = "x"}}, false));
  EXPECT_EQ(first<wire::SnapshotPull>(), (wire::SnapshotPull{.id = 1, .number = 2}));
  receive(chunk(1, 1, {{.key = "dx", .value = "x"}}, false));  // repeated
  EXPECT_TRUE(sent<wire::SnapshotPull>().empty());
}

// Chunks may arrive in any order and more than once. Together they must give one state.
TEST_F(Receiver, ChunksThatOvertakeOthersWaitForThem) {
  wire::AppliedRecord applied = group.replica(self).applied();
  applied.index = LogIndex(1000);
  const std::vector<wire::StateRecord> records = {
      {.key = "a", .value = wire::encode(applied)}, {.key = "dx", .value = "x"}, {.key = "dy", .value = "y"}};
  std::vector<wire::SnapshotChunk> chunks;
  std::uint64_t sum = 0;
  for (const wire::StateRecord& record : records) {
    sum = add_to_sum(sum, record);
    chunks.push_back({.id = 1, .number = chunks.size() + 1, .records = {record}, .sum = sum, .last = false});
  }
  chunks.back().last = true;
  receive(offer(1, LogIndex(1000)), env::Lane::data);
  for (const std::size_t i : {2U, 1U, 2U}) receive(chunks[i]);
  EXPECT_EQ(installed(), std::nullopt);
  receive(chunks[0]);
  EXPECT_EQ(group.replica(self).applied().index, LogIndex(1000));
}

// An older sender sends a chunk for every request. So the receiver must not ask for more before its
// disk has the previous chunks.
TEST_F(Receiver, AsksForMoreWhenWhatItHasIsOnItsDisk) {
  receive(offer(1, LogIndex(1000)), env::Lane::data);
  group.at(self).settle();
  sent<wire::SnapshotPull>();
  receive(chunk(1, 1, {{.key = "dx", .value = std::string(400, 'x')}}, false));
  EXPECT_TRUE(sent<wire::SnapshotPull>().empty());
  group.at(self).settle();
  EXPECT_EQ(sent<wire::SnapshotPull>(),
            (std::vector<wire::SnapshotPull>{{.id = 1, .number = 2}, {.id = 1, .number = 2, .durable = true}}));
}

// A faulty sender sends chunks that were not requested. The receiver must limit what it keeps, and
// be able to ask again for what it has dropped.
TEST_F(Receiver, WhatWaitsIsBounded) {
  receive(offer(1, LogIndex(1000)), env::Lane::data);
  for (std::uint64_t number = 2; number < 20; ++number)
    receive(chunk(1, number, {{.key = "dx", .value = std::string(limits::value_bytes_max, 'x')}}, false));
  const std::uint64_t before = group.at(self).store().applied();
  wire::SnapshotChunk first_one = chunk(1, 1, {}, false);
  receive(first_one);
  const auto pull = first<wire::SnapshotPull>();
  EXPECT_LE(group.at(self).store().applied() - before, 2U);
  EXPECT_TRUE(!pull || pull->number <= 3) << "a megabyte and the next one at most";
}

TEST_F(Receiver, TheSameOfferAgainResumes) {
  receive(offer(1, LogIndex(1000)), env::Lane::data);
  receive(chunk(1, 1, {{.key = "dx", .value = "x"}}, false));
  sent<wire::SnapshotPull>();
  receive(offer(1, LogIndex(1000)), env::Lane::data);
  EXPECT_EQ(first<wire::SnapshotPull>(), (wire::SnapshotPull{.id = 1, .number = 2}));
  receive(offer(3, LogIndex(1001)), env::Lane::data);  // a newer snapshot starts from the beginning
  EXPECT_EQ(first<wire::SnapshotPull>(), (wire::SnapshotPull{.id = 3, .number = 1}));
}

// An offer at the largest index or term. Accepting it would leave no index for the next entry, or
// no term for the next election.
TEST_F(Receiver, AnOfferOfAnAbsurdPlaceIsDropped) {
  auto far = offer(1, LogIndex(~std::uint64_t{0}));
  receive(far, env::Lane::data);
  far = offer(1, LogIndex(1000));
  far.term = Term(~std::uint64_t{0});
  receive(far, env::Lane::data);
  EXPECT_EQ(first<wire::SnapshotPull>(), std::nullopt);
  receive(offer(1, LogIndex(1000)), env::Lane::data);  // a valid offer is accepted afterwards
  EXPECT_EQ(first<wire::SnapshotPull>(), (wire::SnapshotPull{.id = 1, .number = 1}));
}

// The sender is at another position and answers none of the requests. After a while the receiver
// must start from the beginning.
TEST_F(Receiver, WhoAsksInVainBeginsAnew) {
  receive(offer(1, LogIndex(1000)), env::Lane::data);
  receive(chunk(1, 1, {{.key = "dx", .value = "x"}}, false));
  sent<wire::SnapshotPull>();
  group.at(self).advance(1s);
  auto pulls = sent<wire::SnapshotPull>();
  ASSERT_FALSE(pulls.empty());
  EXPECT_EQ(pulls.front(), (wire::SnapshotPull{.id = 1, .number = 2})) << "all that an older sender reads";
  EXPECT_EQ(pulls.at(1), (wire::SnapshotPull{.id = 1, .number = 2, .again = true}));
  group.at(self).advance(10s);
  pulls = sent<wire::SnapshotPull>();
  ASSERT_FALSE(pulls.empty());
  EXPECT_EQ(pulls.back().number, 1U);
}

TEST_F(Receiver, AFlippedByteIsFoundByTheSum) {
  const auto before = group.replica(self).applied();
  receive(offer(1, LogIndex(1000)), env::Lane::data);
  wire::AppliedRecord applied = before;
  applied.index = LogIndex(1000);
  auto damaged = chunk(1, 1, {{.key = "a", .value = wire::encode(applied)}, {.key = "dx", .value = "x"}}, true);
  auto sound = damaged;
  damaged.records.back().value = "y";
  receive(damaged);
  EXPECT_EQ(installed(), false);
  EXPECT_EQ(group.replica(self).applied(), before);
  receive(offer(2, LogIndex(1000)), env::Lane::data);
  sound.id = 2;
  receive(sound);
  EXPECT_EQ(group.replica(self).applied().index, LogIndex(1000));  // only the one byte was wrong
}

// Records from an interrupted transfer must not appear in the state of the next one.
TEST_F(Receiver, NothingOfABrokenOffTransferStays) {
  receive(offer(1, LogIndex(1000)), env::Lane::data);
  wire::CpValue ghost;
  ghost.value = "ghost";
  receive(chunk(1, 1, {{.key = "dghost", .value = wire::encode(ghost)}}, false));
  receive(offer(2, LogIndex(1000)), env::Lane::data);
  wire::AppliedRecord applied = group.replica(self).applied();
  applied.index = LogIndex(1000);
  receive(chunk(2, 1, {{.key = "a", .value = wire::encode(applied)}}, true));
  ASSERT_EQ(group.replica(self).applied().index, LogIndex(1000));
  EXPECT_EQ(group.read(self, "ghost", Level::one), "<absent>");
}

TEST_F(Receiver, ADamagedOrUnreadableSnapshotChangesNothing) {
  const auto before = group.replica(self).applied();
  receive(offer(1, LogIndex(1000)), env::Lane::data);
  auto damaged = chunk(1, 1, {{.key = "dx", .value = "x"}}, true);
  damaged.records.front().value = "y";
  receive(damaged);
  EXPECT_EQ(installed(), false);
  receive(offer(2, LogIndex(1000)), env::Lane::data);
  receive(chunk(2, 1, {{.key = "a", .value = "no applied record"}}, true));
  EXPECT_EQ(installed(), false);
  receive(offer(3, LogIndex(1000)), env::Lane::data);
  wire::AppliedRecord other = before;
  other.index = LogIndex(999);
  // This is not the state that was offered.
  receive(chunk(3, 1, {{.key = "a", .value = wire::encode(other)}}, true));
  EXPECT_EQ(installed(), false);
  EXPECT_EQ(group.replica(self).applied(), before);
  EXPECT_TRUE(group.at(self).running());
  EXPECT_EQ(counter(self, Counter::snapshots_damaged), 3U);
  group.at(self).advance(1s);
  EXPECT_EQ(leftovers(self), 0U);
  group.rejoin();
  write(50, 60);
  group.expect_convergence();
}

}  // namespace
}  // namespace rift::cp
