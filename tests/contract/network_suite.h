// The contract of env::Network. gRPC and the simulator's network run the same cases. A test binary
// includes this header once, writes a NetworkWorld around its implementation and instantiates the
// suite:
//   INSTANTIATE_TEST_SUITE_P(Grpc, NetworkContract, ::testing::Values(&make_grpc_world));
// The world starts with three nodes, n1 to n3, on a network without faults.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/limits.h"
#include "base/rng.h"
#include "env/network.h"

namespace rift::contract {

class NetworkWorld {
 public:
  virtual ~NetworkWorld() = default;
  // The network of `node`, which the test has yet to start.
  virtual env::Network& network(NodeId node) = 0;
  virtual std::string address(NodeId node) = 0;
  // Runs the tasks of all shards until `done()` holds. Returns false if it never does.
  virtual bool run_until(const std::function<bool()>& done) = 0;
  // Runs for `span`, to show that something does not happen.
  virtual void run_for(Duration span) = 0;
  // Ends the node's process and starts it again on the same address. Its new network is not started
  // yet.
  virtual void restart(NodeId node) = 0;
  virtual void kill(NodeId node) = 0;  // ends the node's process for good
};
using NetworkFactory = std::unique_ptr<NetworkWorld> (*)();

// Records the events that one node's network reports.
class EventLog final : public env::NetworkEvents {
 public:
  struct Incoming {
    env::Lane lane = env::Lane::control;
    std::string hello;
    std::vector<std::string> frames;
    bool accepted = false;
    bool closed = false;
  };
  env::Admission accept(env::ConnectionId connection, env::Lane lane, ByteView hello) override {
    EXPECT_FALSE(incoming.contains(connection)) << "a connection id was used again";
    incoming[connection] = Incoming{.lane = lane,
                                    .hello = std::string(hello),
                                    .frames = {},
                                    .accepted = admission == env::Admission::accepted,
                                    .closed = false};
    return admission;
  }
  void receive(env::ConnectionId connection, env::Lane lane, Bytes frame) override {
    Incoming& from = incoming[connection];
    EXPECT_TRUE(from.accepted) << "a frame of a connection that was not accepted";
    EXPECT_FALSE(from.closed) << "a frame of a closed connection";
    EXPECT_EQ(from.lane, lane);
    from.frames.push_back(frame.to_string());
  }
  void closed(env::ConnectionId connection) override {
    EXPECT_TRUE(incoming[connection].accepted) << "a connection that was not accepted is closed in silence";
    EXPECT_FALSE(incoming[connection].closed) << "closed twice";
    incoming[connection].closed = true;
  }
  void link_up(NodeId peer, env::Lane lane) override {
    EXPECT_TRUE(up.insert({peer, lane}).second) << "up twice";
    ++ups;
  }
  void link_down(NodeId peer, env::Lane lane) override {
    EXPECT_EQ(up.erase({peer, lane}), 1u) << "down without having been up";
    ++downs;
  }
  void link_refused(NodeId peer) override { refused.push_back(peer); }
  void link_expelled(NodeId peer) override { expelled_by.insert(peer); }

  bool is_up(NodeId peer) const {
    return std::count_if(up.begin(), up.end(), [&](const auto& link) { return link.first == peer; }) ==
           static_cast<std::ptrdiff_t>(env::lane_count);
  }
  // Returns the frames of one lane, connection by connection, in the order in which those were
  // opened.
  std::vector<std::string> frames(env::Lane lane) const {
    std::vector<std::string> all;
    for (const auto& [id, from] : incoming) {
      if (from.lane == lane) all.insert(all.end(), from.frames.begin(), from.frames.end());
    }
    return all;
  }
  std::size_t open_connections() const {
    return static_cast<std::size_t>(std::count_if(incoming.begin(), incoming.end(), [](const auto& entry) {
      return entry.second.accepted && !entry.second.closed;
    }));
  }

  env::Admission admission = env::Admission::accepted;  // what accept() returns
  std::map<env::ConnectionId, Incoming> incoming;
  std::set<NodeId> expelled_by;
  std::set<std::pair<NodeId, env::Lane>> up;
  std::vector<NodeId> refused;
  int ups = 0;
  int downs = 0;
};

class NetworkContract : public ::testing::TestWithParam<NetworkFactory> {
 protected:
  using Lane = env::Lane;
  static constexpr NodeId n1{1}, n2{2}, n3{3};
  static constexpr Lane lanes[] = {Lane::control, Lane::data, Lane::bulk};

  NetworkContract() {
    for (const NodeId node : {n1, n2, n3}) start(node);
  }
  void start(NodeId node) {
    net(node).start(log(node));
    net(node).set_hello(Bytes("hello from " + to_string(node)));
  }
  env::Network& net(NodeId node) { return world_->network(node); }
  EventLog& log(NodeId node) { return logs_[node]; }
  void dial(NodeId from, NodeId to) { net(from).dial(to, world_->address(to)); }
  void connect(NodeId from, NodeId to) {
    dial(from, to);
    ASSERT_TRUE(world_->run_until([&] { return log(from).is_up(to); }));
  }
  bool arrived(NodeId node, Lane lane, std::size_t count) {
    return world_->run_until([&] { return log(node).frames(lane).size() >= count; });
  }

  std::map<NodeId, EventLog> logs_;  // must outlive the networks of world_
  std::unique_ptr<NetworkWorld> world_ = GetParam()();
};
GTEST_ALLOW_UNINSTANTIATED_PARAMETERIZED_TEST(NetworkContract);

TEST_P(NetworkContract, OpensOneConnectionPerLaneWithTheHelloFirst) {
  connect(n1, n2);
  std::multiset<Lane> seen;
  for (const auto& [id, from] : log(n2).incoming) {
    EXPECT_EQ(from.hello, "hello from n1");
    EXPECT_TRUE(from.frames.empty());
    seen.insert(from.lane);
  }
  EXPECT_EQ(seen, (std::multiset<Lane>{Lane::control, Lane::data, Lane::bulk}));
}

TEST_P(NetworkContract, DeliversFramesWholeAndInTheOrderSentOnEachLane) {
  connect(n1, n2);
  std::map<Lane, std::vector<std::string>> sent;
  Rng rng(3);
  for (int i = 0; i < 300; ++i) {
    const Lane lane = lanes[rng.below(3)];
    const std::string frame(rng.below(3000), static_cast<char>('a' + i % 26));  // some are empty
    ASSERT_TRUE(net(n1).send(n2, lane, Bytes(frame)));
    sent[lane].push_back(frame);
  }
  for (const Lane lane : lanes) {
    ASSERT_TRUE(arrived(n2, lane, sent[lane].size()));
    EXPECT_EQ(log(n2).frames(lane), sent[lane]);
  }
}

TEST_P(NetworkContract, CarriesTheLargestFrameAndRefusesALargerOne) {
  connect(n1, n2);
  const std::string largest(limits::frame_bytes_max, 'x');
  EXPECT_FALSE(net(n1).send(n2, Lane::data, Bytes(largest + 'x')));
  EXPECT_TRUE(net(n1).send(n2, Lane::data, Bytes(largest)));
  ASSERT_TRUE(arrived(n2, Lane::data, 1));
  EXPECT_EQ(log(n2).frames(Lane::data).front(), largest);
}

TEST_P(NetworkContract, RefusesMoreThanTheQueueOfALaneHolds) {
  connect(n1, n2);
  constexpr std::size_t too_many = 200;
  for (const Lane lane : {Lane::data, Lane::bulk}) {
    std::size_t sent = 0;  // the receiver takes nothing meanwhile
    while (sent < too_many && net(n1).send(n2, lane, Bytes(std::string(limits::mebi, 'x')))) ++sent;
    EXPECT_LT(sent, too_many);
    ASSERT_TRUE(arrived(n2, lane, sent));
    EXPECT_TRUE(net(n1).send(n2, lane, Bytes("there is room again")));
    ASSERT_TRUE(arrived(n2, lane, sent + 1));
  }
}

TEST_P(NetworkContract, AFullControlLaneStillDeliversTheNewestFrame) {
  connect(n1, n2);
  for (std::size_t i = 0; i <= 3 * limits::lane_control_frames_max; ++i)
    ASSERT_TRUE(net(n1).send(n2, Lane::control, Bytes(std::to_string(i))));
  const std::string newest = std::to_string(3 * limits::lane_control_frames_max);
  EXPECT_TRUE(world_->run_until([&] {
    const auto frames = log(n2).frames(Lane::control);
    return !frames.empty() && frames.back() == newest;
  }));
}

TEST_P(NetworkContract, ReportsOnceThatADeadPeerRefusesConnections) {
  connect(n1, n2);
  connect(n1, n3);
  net(n1).forget(n3);
  world_->kill(n2);
  ASSERT_TRUE(world_->run_until([&] { return !log(n1).refused.empty(); }));
  world_->run_for(std::chrono::milliseconds(300));
  EXPECT_EQ(log(n1).refused, std::vector{n2});
}

TEST_P(NetworkContract, RefusesToSendWhereNoConnectionIs) {
  EXPECT_FALSE(net(n1).send(n2, Lane::control, Bytes("x")));
  dial(n1, n2);
  EXPECT_FALSE(net(n1).send(n2, Lane::control, Bytes("x")));  // dialled, but not accepted yet
  ASSERT_TRUE(world_->run_until([&] { return log(n1).is_up(n2); }));
  EXPECT_FALSE(net(n1).send(n3, Lane::control, Bytes("x")));
}

TEST_P(NetworkContract, SendsOnlyOnConnectionsThatItDialledItself) {
  connect(n1, n2);
  EXPECT_FALSE(net(n2).send(n1, Lane::control, Bytes("x")));
  connect(n2, n1);
  EXPECT_TRUE(net(n2).send(n1, Lane::control, Bytes("x")));
  ASSERT_TRUE(arrived(n1, Lane::control, 1));
}

TEST_P(NetworkContract, KeepsThreeNodesApart) {
  for (const NodeId from : {n1, n2, n3}) {
    for (const NodeId to : {n1, n2, n3}) {
      if (from != to) connect(from, to);
    }
  }
  for (const NodeId from : {n1, n2, n3}) {
    for (const NodeId to : {n1, n2, n3}) {
      if (from == to) continue;
      ASSERT_TRUE(net(from).send(to, Lane::data, Bytes(to_string(from) + ">" + to_string(to))));
    }
  }
  for (const NodeId to : {n1, n2, n3}) {
    std::vector<std::string> expected;
    for (const NodeId from : {n1, n2, n3}) {
      if (from != to) expected.push_back(to_string(from) + ">" + to_string(to));
    }
    ASSERT_TRUE(arrived(to, Lane::data, 2));
    EXPECT_THAT(log(to).frames(Lane::data), ::testing::UnorderedElementsAreArray(expected));
  }
}

TEST_P(NetworkContract, TurnsAwayAPeerThatIsNotAcceptedAndTriesAgainUntilItIs) {
  log(n2).admission = env::Admission::refused;
  dial(n1, n2);
  // Each lane tries twice.
  ASSERT_TRUE(world_->run_until([&] { return log(n2).incoming.size() >= 6; }));
  EXPECT_TRUE(log(n1).up.empty());
  EXPECT_FALSE(net(n1).send(n2, Lane::control, Bytes("x")));
  EXPECT_EQ(log(n2).open_connections(), 0u);
  EXPECT_TRUE(log(n1).expelled_by.empty());
  log(n2).admission = env::Admission::accepted;
  ASSERT_TRUE(world_->run_until([&] { return log(n1).is_up(n2); }));
  EXPECT_EQ(log(n1).downs, 0);
}

TEST_P(NetworkContract, APeerWhoseConnectionsAreClosedDialsAgainAndLearnsThatItIsExpelled) {
  connect(n1, n2);
  log(n2).admission = env::Admission::expelled;
  for (const auto& [id, from] : log(n2).incoming) {
    net(n2).close(id);
    net(n2).close(id);
  }
  ASSERT_TRUE(world_->run_until(
      [&] { return log(n1).expelled_by.contains(n2) && log(n1).up.empty() && log(n2).open_connections() == 0; }));
  EXPECT_TRUE(log(n1).refused.empty()) << "n2 is not dead";
  log(n2).admission = env::Admission::accepted;
  EXPECT_TRUE(world_->run_until([&] { return log(n1).is_up(n2); }));
}

TEST_P(NetworkContract, SaysANewHelloOnConnectionsOpenedFromThenOn) {
  connect(n1, n2);
  net(n1).set_hello(Bytes("changed"));
  connect(n1, n3);
  for (const auto& [id, from] : log(n2).incoming) EXPECT_EQ(from.hello, "hello from n1");
  for (const auto& [id, from] : log(n3).incoming) EXPECT_EQ(from.hello, "changed");
  EXPECT_EQ(log(n2).open_connections(), 3u);
}

TEST_P(NetworkContract, DialsAPeerThatComesLater) {
  const std::string later = world_->address(n2);
  world_->restart(n2);  // listens, but is not started yet
  net(n1).dial(n2, later);
  world_->run_for(std::chrono::milliseconds(300));
  EXPECT_TRUE(log(n1).up.empty());
  start(n2);
  EXPECT_TRUE(world_->run_until([&] { return log(n1).is_up(n2); }));
}

TEST_P(NetworkContract, FindsAPeerAgainAfterItsRestart) {
  connect(n1, n2);
  connect(n2, n1);
  world_->restart(n2);
  ASSERT_TRUE(world_->run_until([&] { return log(n1).downs == 3 && log(n1).open_connections() == 0; }));
  EXPECT_FALSE(net(n1).send(n2, Lane::data, Bytes("into nothing")));
  log(n2) = EventLog{};
  start(n2);
  ASSERT_TRUE(world_->run_until([&] { return log(n1).is_up(n2); }));
  EXPECT_TRUE(net(n1).send(n2, Lane::data, Bytes("again")));
  ASSERT_TRUE(arrived(n2, Lane::data, 1));
  EXPECT_EQ(log(n2).frames(Lane::data), std::vector<std::string>{"again"});
}

TEST_P(NetworkContract, ForgetsAPeer) {
  connect(n1, n2);
  net(n1).forget(n2);
  EXPECT_FALSE(net(n1).send(n2, Lane::control, Bytes("x")));
  ASSERT_TRUE(world_->run_until([&] { return log(n2).open_connections() == 0; }));
  world_->run_for(std::chrono::milliseconds(700));
  EXPECT_EQ(log(n2).incoming.size(), 3u);  // no connection was opened again
  log(n1).up.clear();
  connect(n1, n2);
  EXPECT_TRUE(net(n1).send(n2, Lane::control, Bytes("x")));
}

TEST_P(NetworkContract, HasNoConnectionToAPeerWithoutAnAddress) {
  const auto expect_none = [&] {
    for (const Lane lane : lanes) EXPECT_FALSE(net(n1).send(n2, lane, Bytes("x")));
  };
  net(n1).dial(n2, "");
  expect_none();
  connect(n1, n2);
  net(n1).dial(n2, "");
  expect_none();
  EXPECT_TRUE(world_->run_until([&] { return log(n2).open_connections() == 0; }));
}

TEST_P(NetworkContract, MovesToANewAddressAndIgnoresTheSameOne) {
  connect(n1, n2);
  dial(n1, n2);
  world_->run_for(std::chrono::milliseconds(200));
  EXPECT_EQ(log(n1).downs, 0);
  EXPECT_EQ(log(n2).incoming.size(), 3u);
  net(n1).dial(n2, world_->address(n3));
  ASSERT_TRUE(world_->run_until([&] { return log(n2).open_connections() == 0 && log(n3).open_connections() == 3; }));
  ASSERT_TRUE(world_->run_until([&] { return log(n1).is_up(n2); }));
  EXPECT_TRUE(net(n1).send(n2, Lane::data, Bytes("moved")));
  ASSERT_TRUE(arrived(n3, Lane::data, 1));
}

}  // namespace rift::contract
