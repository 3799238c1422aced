// Three real nodes whose power, disks and clocks fail under load. A loss of power takes everything
// that a node has not synced, so what was acknowledged must have been on a majority of disks.
#include "tests/integration/load.h"

namespace rift::node_faults_test {
namespace {

using test::eventually;
using test::patience;
using test::Writer;

class NodeFaults : public ::testing::Test {
 protected:
  void start_writers() {
    for (const std::string keyspace : {"bank", "carts"}) {
      writers_.push_back(std::make_unique<Writer>(
          nodes_.client(), Writer::Options{.keyspace = keyspace, .prefix = "k", .level = Level::majority}));
    }
  }
  // Waits until both keyspaces have acknowledged `count` more writes.
  bool writes_go_on(std::size_t count = 50) {
    std::vector<std::size_t> wanted;
    for (const auto& writer : writers_) wanted.push_back(writer->count() + count);
    return eventually([&] { return writers_[0]->count() >= wanted[0] && writers_[1]->count() >= wanted[1]; });
  }
  void expect_every_acknowledged_write() {
    for (const auto& writer : writers_) writer->stop();
    const auto reader = nodes_.client();
    EXPECT_THAT(test::missing(*reader, "bank", writers_[0]->acknowledged()), testing::IsEmpty());
    EXPECT_THAT(test::missing(*reader, "carts", writers_[1]->acknowledged(), Level::majority), testing::IsEmpty());
  }

  test::Nodes nodes_{test::Nodes::Options{
      .node_faults = true, .seeded = {{.name = "bank", .mode = Mode::cp}, {.name = "carts", .mode = Mode::ap}}}};
  std::vector<std::unique_ptr<Writer>> writers_;  // of `bank` and of `carts`
};

TEST_F(NodeFaults, LossesOfPowerTakeNoAcknowledgedWrite) {
  start_writers();
  ASSERT_TRUE(writes_go_on());
  for (const NodeId id : nodes_.ids()) {
    const auto lost = nodes_.supervisor().lose_power({id});
    ASSERT_TRUE(lost) << lost.error().detail;
    ASSERT_TRUE(writes_go_on()) << "two of three nodes must go on without " << to_string(id);
    const auto started = nodes_.supervisor().start(id);
    ASSERT_TRUE(started) << started.error().detail;
    // Until then, the other two are no majority without the next one.
    ASSERT_THAT(admin::wait_until_connected(nodes_.addresses(), patience), testing::IsEmpty());
    ASSERT_TRUE(writes_go_on());
  }
  const auto lost = nodes_.supervisor().lose_power({NodeId(1), NodeId(2), NodeId(3)});
  ASSERT_TRUE(lost) << lost.error().detail;
  const auto started = nodes_.supervisor().start_all();
  ASSERT_TRUE(started) << started.error().detail;
  ASSERT_TRUE(writes_go_on());
  expect_every_acknowledged_write();
  // A store that had lost a durable batch would say so in its log.
  for (const NodeId id : nodes_.ids()) EXPECT_THAT(nodes_.log(id), testing::Not(testing::HasSubstr("engine.amnesia")));
}

TEST_F(NodeFaults, ALeaderWhoseSyncsFailIsReplaced) {
  start_writers();
  ASSERT_TRUE(writes_go_on());
  std::optional<NodeId> first;
  ASSERT_TRUE(eventually([&] { return (first = nodes_.leader("bank")).has_value(); }));
  ASSERT_TRUE(nodes_.supervisor().disturb_disk(*first, {.do_syncs_fail = true}));
  ASSERT_TRUE(eventually([&] { return nodes_.report(*first).state == cluster::NodeState::stopped; }));
  EXPECT_EQ(nodes_.report(*first).exit_text, "exit status 1");
  ASSERT_TRUE(writes_go_on());
  EXPECT_NE(nodes_.leader("bank"), first);
  EXPECT_FALSE(nodes_.supervisor().start(*first)) << "the disk still fails";
  ASSERT_TRUE(nodes_.supervisor().disturb_disk(*first, {}));
  const auto started = nodes_.supervisor().start(*first);
  ASSERT_TRUE(started) << started.error().detail;
  ASSERT_TRUE(writes_go_on());
  expect_every_acknowledged_write();
}

TEST_F(NodeFaults, FullDisksRefusePutsTakeDeletesAndEndNoNode) {
  const auto writer = nodes_.client();
  for (const NodeId id : nodes_.ids()) ASSERT_TRUE(nodes_.supervisor().disturb_disk(id, {.is_full = true}));
  for (const std::string keyspace : {"bank", "carts"}) {
    Answer put;
    EXPECT_TRUE(eventually([&] { return (put = writer->put(keyspace, "k", "v")).code == Code::disk_full; }))
        << test::describe(put);
    const Answer deleted = writer->del(keyspace, "before");
    EXPECT_TRUE(deleted.is_done()) << test::describe(deleted);
  }
  for (const NodeId id : nodes_.ids()) {
    EXPECT_EQ(nodes_.report(id).state, cluster::NodeState::running) << to_string(id);
    ASSERT_TRUE(nodes_.supervisor().disturb_disk(id, {}));
  }
  for (const std::string keyspace : {"bank", "carts"})
    EXPECT_TRUE(eventually([&] { return writer->put(keyspace, "k", "v").is_done(); }));
}

TEST_F(NodeFaults, AClockThatIsAMinuteAheadBreaksNoCpRead) {
  std::map<NodeId, std::unique_ptr<Client>> clients;
  for (const NodeId id : nodes_.ids()) clients[id] = nodes_.client_of(id);
  const auto expect_newest_everywhere = [&](const std::string& value) {
    const Answer written = clients.begin()->second->put("bank", "k", value);
    ASSERT_TRUE(written.is_done()) << test::describe(written);
    for (const auto& [id, reader] : clients) {
      for (const std::string key : {"k", "lease"}) {
        const Answer read = reader->get("bank", key);
        ASSERT_TRUE(read.is_done()) << to_string(id) << " " << test::describe(read);
        EXPECT_EQ(read.value.to_string(), key == "k" ? value : "held") << to_string(id);
      }
    }
  };
  for (const NodeId id : nodes_.ids()) {
    SCOPED_TRACE("the clock of " + to_string(id));
    // Would expire in the minute by which the clock is ahead.
    ASSERT_TRUE(clients[id]->put("bank", "lease", "held", {.ttl = std::chrono::seconds(50)}).is_done());
    ASSERT_TRUE(nodes_.supervisor().set_clock_offset(id, std::chrono::minutes(1)));
    for (int i = 0; i < 20; ++i) expect_newest_everywhere(to_string(id) + " ahead " + std::to_string(i));
    ASSERT_TRUE(nodes_.supervisor().set_clock_offset(id, std::chrono::minutes(0)));
    for (int i = 0; i < 20; ++i) expect_newest_everywhere(to_string(id) + " back " + std::to_string(i));
  }
}

}  // namespace
}  // namespace rift::node_faults_test
