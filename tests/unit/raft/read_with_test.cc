// Raft::read_with() against its definition: no replica has committed beyond the index that it
// returns. Each seed stops a leader at a random message of a write or a membership change, with
// one other node, and lets the rest go on. After every message, every node asks every other.
#include "cluster.h"

namespace rift::raft::test {
namespace {

class StaleLeader {
 public:
  static constexpr std::uint32_t nodes = 6;

  StaleLeader(std::uint64_t seed, std::uint32_t voters) : cluster_(voters, seed, {}, nodes - voters), rng_(seed) {}

  // Returns how many reads were granted.
  int run() {
    cluster_.campaign(1);
    EXPECT_TRUE(rng_.chance(0.7) ? cluster_.change(1, any_config()).has_value()
                                 : cluster_.propose(1, {"x"}).has_value());
    cluster_.flush(1);
    // A phase ends with a commit or a new configuration. It lasts only a few messages.
    const auto phase = [&] { return std::pair(cluster_.raft(1).config_index(), cluster_.raft(1).commit()); };
    for (std::uint64_t phases = rng_.below(3); phases > 0; --phases) {
      for (const auto before = phase(); phase() == before && !cluster_.network.empty();) deliver();
    }
    while (!cluster_.network.empty() && rng_.chance(0.6)) deliver();
    cluster_.isolate(1);
    cluster_.isolate(any());
    for (int tries = 0; tries < 8; ++tries) {
      const auto id = static_cast<std::uint32_t>(rng_.between(2, nodes));
      cluster_.now += 2s;
      cluster_.tick(id);
      cluster_.flush(id);
      while (!cluster_.network.empty()) deliver();
    }
    return granted_;
  }

 private:
  std::uint32_t any() { return static_cast<std::uint32_t>(rng_.between(1, nodes)); }

  Config any_config() {
    std::set<NodeId> voters;
    for (const std::uint64_t count = rng_.between(2, 4); voters.size() < count;) voters.emplace(any());
    return {.voters = {voters.begin(), voters.end()}};
  }

  void deliver() {
    cluster_.deliver(0);
    for (std::uint32_t asked = 1; asked <= nodes; ++asked) {
      for (std::uint32_t asker = 1; asker <= nodes; ++asker) {
        const auto index = cluster_.raft(asked).read_with(NodeId(asker), cluster_.raft(asker).term());
        if (asker == asked || !index) continue;
        ++granted_;
        ASSERT_GE(index->value(), cluster_.committed().rbegin()->first.value()) << "n" << asker << " asks n" << asked;
      }
    }
  }

  Cluster cluster_;
  Rng rng_;
  int granted_ = 0;
};

TEST(RaftReadWith, NeverGrantsAStaleIndex) {
  int granted = 0;
  for (std::uint64_t seed = 1; seed <= 400 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    granted += StaleLeader(seed, seed % 4 == 0 ? 5 : 3).run();
  }
  EXPECT_GT(granted, 1000);
}

}  // namespace
}  // namespace rift::raft::test
