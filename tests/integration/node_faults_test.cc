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
  void SetUp() override {
    const auto plan = MUST(cluster::make_plan("test", folder_.path() + "/c", 3));
    supervisor_ = MUST(cluster::Supervisor::create({.plan = plan,
                                                    .binary = places::rift_binary(),
                                                    .start_limit = patience,
                                                    .stop_limit = patience,
                                                    .node_faults = true}));
    for (const auto& node : plan.nodes) endpoints_[node.node] = node.listen;
    ASSERT_TRUE(supervisor_->start_all());
    MUST(admin::found_cluster(addresses(), {.limit = patience}));
    MUST(admin::wait_until_ready(addresses(), patience));
    ASSERT_THAT(admin::wait_until_connected(addresses(), patience), testing::IsEmpty());
    AdminClient admin(addresses().front(), patience);
    MUST(admin.create_keyspace({.name = "bank", .mode = Mode::cp}));
    MUST(admin.create_keyspace({.name = "carts", .mode = Mode::ap}));
    for (const auto& [id, address] : endpoints_) {
      const auto client = client_of(id);
      for (const std::string keyspace : {"bank", "carts"}) {
        ASSERT_TRUE(eventually([&] { return client->put(keyspace, "before", "all").is_done(); })) << to_string(id);
      }
    }
  }
  void TearDown() override { writers_.clear(); }  // before the nodes that must answer them

  std::vector<std::string> addresses() const {
    std::vector<std::string> result;
    for (const auto& [id, address] : endpoints_) result.push_back(address);
    return result;
  }
  std::unique_ptr<Client> client() const {
    return MUST(Client::connect({.endpoints = addresses(), .deadline = patience, .connect_deadline = patience}));
  }
  std::unique_ptr<Client> client_of(NodeId id) const {
    const std::string& address = endpoints_.at(id);
    return MUST(
        Client::connect({.endpoints = {address}, .pin = address, .deadline = patience, .connect_deadline = patience}));
  }
  cluster::NodeReport report(NodeId id) const {
    for (const auto& report : supervisor_->report()) {
      if (report.node == id) return report;
    }
    return {};
  }
  // Returns the node that leads the only partition of `bank`, or nothing during an election.
  std::optional<NodeId> leader() const {
    std::optional<NodeId> result;
    Term term;
    for (const auto& [id, address] : endpoints_) {
      if (report(id).state != cluster::NodeState::running) continue;
      AdminClient admin(address);
      const auto catalog = admin.catalog();
      const auto status = admin.status();
      const auto* bank = catalog ? catalog->find("bank") : nullptr;
      if (bank == nullptr || !status) continue;
      for (const ReplicaStatus& replica : status->status.replicas) {
        if (replica.partition != bank->partitions.front().id || replica.role != ReplicaRole::leader ||
            replica.term < term)
          continue;
        term = replica.term;
        result = id;
      }
    }
    return result;
  }

  void start_writers() {
    for (const std::string keyspace : {"bank", "carts"}) {
      writers_.push_back(std::make_unique<Writer>(
          client(), Writer::Options{.keyspace = keyspace, .prefix = "k", .level = Level::majority}));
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
    const auto reader = client();
    EXPECT_THAT(test::missing(*reader, "bank", writers_[0]->acknowledged()), testing::IsEmpty());
    EXPECT_THAT(test::missing(*reader, "carts", writers_[1]->acknowledged(), Level::majority), testing::IsEmpty());
  }

  test::Folder folder_;
  std::map<NodeId, std::string> endpoints_;
  std::unique_ptr<cluster::Supervisor> supervisor_;
  std::vector<std::unique_ptr<Writer>> writers_;  // of `bank` and of `carts`
};

TEST_F(NodeFaults, LossesOfPowerTakeNoAcknowledgedWrite) {
  start_writers();
  ASSERT_TRUE(writes_go_on());
  for (const auto& [id, address] : endpoints_) {
    const auto lost = supervisor_->lose_power({id});
    ASSERT_TRUE(lost) << lost.error().detail;
    ASSERT_TRUE(writes_go_on()) << "two of three nodes must go on without " << to_string(id);
    const auto started = supervisor_->start(id);
    ASSERT_TRUE(started) << started.error().detail;
    // Until then, the other two are no majority without the next one.
    ASSERT_THAT(admin::wait_until_connected(addresses(), patience), testing::IsEmpty());
    ASSERT_TRUE(writes_go_on());
  }
  const auto lost = supervisor_->lose_power({NodeId(1), NodeId(2), NodeId(3)});
  ASSERT_TRUE(lost) << lost.error().detail;
  const auto started = supervisor_->start_all();
  ASSERT_TRUE(started) << started.error().detail;
  ASSERT_TRUE(writes_go_on());
  expect_every_acknowledged_write();
  // A store that had lost a durable batch would say so in its log.
  for (const auto& [id, address] : endpoints_)
    EXPECT_THAT(folder_.read("c/" + to_string(id) + "/log"), testing::Not(testing::HasSubstr("engine.amnesia")));
}

TEST_F(NodeFaults, ALeaderWhoseSyncsFailIsReplaced) {
  start_writers();
  ASSERT_TRUE(writes_go_on());
  std::optional<NodeId> first;
  ASSERT_TRUE(eventually([&] { return (first = leader()).has_value(); }));
  ASSERT_TRUE(supervisor_->disturb_disk(*first, {.do_syncs_fail = true}));
  ASSERT_TRUE(eventually([&] { return report(*first).state == cluster::NodeState::stopped; }));
  EXPECT_EQ(report(*first).exit_text, "exit status 1");
  ASSERT_TRUE(writes_go_on());
  EXPECT_NE(leader(), first);
  EXPECT_FALSE(supervisor_->start(*first)) << "the disk still fails";
  ASSERT_TRUE(supervisor_->disturb_disk(*first, {}));
  const auto started = supervisor_->start(*first);
  ASSERT_TRUE(started) << started.error().detail;
  ASSERT_TRUE(writes_go_on());
  expect_every_acknowledged_write();
}

TEST_F(NodeFaults, FullDisksRefusePutsTakeDeletesAndEndNoNode) {
  const auto writer = client();
  for (const auto& [id, address] : endpoints_) ASSERT_TRUE(supervisor_->disturb_disk(id, {.is_full = true}));
  for (const std::string keyspace : {"bank", "carts"}) {
    Answer put;
    EXPECT_TRUE(eventually([&] { return (put = writer->put(keyspace, "k", "v")).code == Code::disk_full; }))
        << test::describe(put);
    const Answer deleted = writer->del(keyspace, "before");
    EXPECT_TRUE(deleted.is_done()) << test::describe(deleted);
  }
  for (const auto& [id, address] : endpoints_) {
    EXPECT_EQ(report(id).state, cluster::NodeState::running) << to_string(id);
    ASSERT_TRUE(supervisor_->disturb_disk(id, {}));
  }
  for (const std::string keyspace : {"bank", "carts"})
    EXPECT_TRUE(eventually([&] { return writer->put(keyspace, "k", "v").is_done(); }));
}

TEST_F(NodeFaults, AClockThatIsAMinuteAheadBreaksNoCpRead) {
  std::map<NodeId, std::unique_ptr<Client>> clients;
  for (const auto& [id, address] : endpoints_) clients[id] = client_of(id);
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
  for (const auto& [id, address] : endpoints_) {
    SCOPED_TRACE("the clock of " + to_string(id));
    // Would expire in the minute by which the clock is ahead.
    ASSERT_TRUE(clients[id]->put("bank", "lease", "held", {.ttl = std::chrono::seconds(50)}).is_done());
    ASSERT_TRUE(supervisor_->set_clock_offset(id, std::chrono::minutes(1)));
    for (int i = 0; i < 20; ++i) expect_newest_everywhere(to_string(id) + " ahead " + std::to_string(i));
    ASSERT_TRUE(supervisor_->set_clock_offset(id, std::chrono::minutes(0)));
    for (int i = 0; i < 20; ++i) expect_newest_everywhere(to_string(id) + " back " + std::to_string(i));
  }
}

}  // namespace
}  // namespace rift::node_faults_test
