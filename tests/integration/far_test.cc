// Clusters with long or slow lines, on real processes. The proxies of the local cluster delay and
// limit the traffic. They also count the connections that they accept: a new one shows that a node
// took a slow line for a cut one.
#include <gmock/gmock.h>

#include <functional>

#include "chaos/live/local_cluster.h"
#include "tests/integration/nodes.h"
#include "tests/integration/program.h"
#include "tests/integration/raw.h"
#include "tests/integration/router.h"

namespace rift::far_test {
namespace {

using chaos::live::LinkId;
using chaos::live::LinkState;
using std::chrono::milliseconds;
using std::chrono::seconds;
using test::eventually;
using test::Folder;
using test::patience;

constexpr std::uint64_t two_mbit = 250'000;  // bytes per second
constexpr NodeId clients{0};

class Far {
 public:
  explicit Far(std::uint32_t nodes)
      : cluster_(MUST(chaos::live::LocalCluster::up(
            {.name = "far", .dir = folder_.path() + "/c", .nodes = nodes, .binary = places::rift_binary()}))) {}

  chaos::live::Network& network() { return cluster_->network(); }
  cluster::Supervisor& supervisor() { return cluster_->supervisor(); }
  const Folder& folder() const { return folder_; }

  // Delays all lines, including those of the clients, in each direction.
  void delay(Duration one_way) {
    for (const LinkId link : lines()) MUST(network().delay(link, one_way));
  }
  std::vector<LinkId> lines() {
    std::vector<LinkId> result;
    for (const LinkState& link : network().show()) {
      result.push_back(link.id);
      if (link.id.from == clients) result.push_back({.from = link.id.to, .to = clients});
    }
    return result;
  }

  std::vector<LinkId> lines_between_nodes() {
    std::vector<LinkId> result = lines();
    std::erase_if(result, [](LinkId line) { return line.from == clients || line.to == clients; });
    return result;
  }

  // Founds the cluster through the lines of the clients.
  void found() {
    const auto founded = admin::found_cluster(endpoints(), {.limit = patience});
    ASSERT_TRUE(founded) << founded.error().detail;
    const auto ready = admin::wait_until_ready(endpoints(), patience);
    ASSERT_TRUE(ready) << ready.error().detail;
    ASSERT_TRUE(eventually([&] { return are_lanes_up(); }));
  }
  // Whether all connections between the nodes are up, by their logs. Nodes that are not founded yet
  // refuse each other and dial again a little later.
  bool are_lanes_up() const {
    const cluster::Plan plan = cluster_->plan();
    for (const auto& node : plan.nodes) {
      const std::string log = test::read_text(cluster::node_folder(plan, node.node) + "/log");
      for (const auto& [peer, address] : node.dial) {
        for (const char* lane : {"control", "data", "bulk"}) {
          const std::string line = " peer=" + to_string(peer) + " lane=" + lane;
          const auto up = log.rfind("transport.link_up" + line);
          const auto down = log.rfind("transport.link_down" + line);
          if (up == std::string::npos || (down != std::string::npos && down > up)) return false;
        }
      }
    }
    return true;
  }
  void create(const topology::KeyspaceSpec& spec) {
    const auto created = AdminClient(endpoints().front(), patience).create_keyspace(spec);
    ASSERT_TRUE(created) << created.error().detail;
  }
  std::vector<std::string> endpoints() const {
    std::vector<std::string> result;
    for (const auto& [node, address] : chaos::live::client_endpoints(cluster_->plan())) result.push_back(address);
    return result;
  }
  std::string endpoint(NodeId node) const { return chaos::live::client_endpoints(cluster_->plan()).at(node); }
  std::unique_ptr<Client> client_of(NodeId node, Duration deadline = seconds(5)) const {
    auto client = Client::connect({.endpoints = {endpoint(node)}, .pin = endpoint(node), .deadline = deadline});
    EXPECT_TRUE(client) << client.error().detail;
    return client ? std::move(*client) : nullptr;
  }
  // A client that may ask any node, over lines that nothing slows down.
  // Its ap writes use the lines of all nodes.
  std::unique_ptr<Client> client() const {
    return MUST(Client::connect({.endpoints = endpoints(), .deadline = seconds(60), .prefers_one_node = false}));
  }
  // The node's own report on its replica of the keyspace's first partition.
  std::optional<ReplicaStatus> replica(const std::string& keyspace, NodeId node) const {
    const std::string address = chaos::live::direct_endpoints(cluster_->plan()).at(node);
    const auto catalog = AdminClient(address, seconds(1)).catalog();
    const auto status = AdminClient(address, seconds(1)).status();
    if (!catalog || !status || catalog->find(keyspace) == nullptr) return std::nullopt;
    for (const ReplicaStatus& replica : status->status.replicas) {
      if (replica.partition == catalog->find(keyspace)->partitions.front().id) return replica;
    }
    return std::nullopt;
  }
  std::optional<NodeId> leader(const std::string& keyspace) const {
    for (const auto& node : cluster_->plan().nodes) {
      const auto status = replica(keyspace, node.node);
      if (status && status->role == ReplicaRole::leader) return node.node;
    }
    return std::nullopt;
  }
  std::uint64_t snapshots_installed(const std::string& keyspace, NodeId node) const {
    const auto status = replica(keyspace, node);
    return status ? status->counters.at(Counter::snapshots_installed) : 0;
  }
  NodeId led(const std::string& keyspace) const {
    std::optional<NodeId> node;
    EXPECT_TRUE(eventually([&] { return (node = leader(keyspace)).has_value(); }));
    return node.value_or(NodeId());
  }

  std::uint64_t accepted(LinkId id) {
    for (const LinkState& link : network().show()) {
      if (link.id == id) return link.counters.accepted;
    }
    return 0;
  }
  // The bytes that the line has delivered, in both directions.
  std::uint64_t carried(LinkId id) {
    for (const LinkState& link : network().show()) {
      if (link.id == id) return link.counters.bytes_forward + link.counters.bytes_back;
    }
    return 0;
  }
  std::uint64_t accepted_between_nodes() {
    std::uint64_t sum = 0;
    for (const LinkState& link : network().show()) sum += link.id.from == clients ? 0 : link.counters.accepted;
    return sum;
  }

 private:
  Folder folder_;
  std::unique_ptr<chaos::live::LocalCluster> cluster_;
};

// Returns how long the write took.
Duration put(Client& client, const std::string& value = "v") {
  const auto begun = std::chrono::steady_clock::now();
  const Answer answer = client.put("bank", "k", value);
  EXPECT_TRUE(answer.is_done()) << test::describe(answer);
  return std::chrono::steady_clock::now() - begun;
}

// The cluster is founded, serves the SDK and the CLI, and elects a new leader after the old one has
// gone, all over long lines.
TEST(Far, AClusterWithRoundTripsOf450MillisecondsServesTheSdkAndTheCli) {
  Far far(3);
  far.delay(milliseconds(225));
  far.found();
  far.create({.name = "bank", .mode = Mode::cp});
  const NodeId leader = far.led("bank");
  const auto client = far.client_of(leader);
  EXPECT_GE(put(*client), milliseconds(450));

  const test::Program rift(far.folder());
  const auto written = rift.run(
      {"put", "--endpoints", far.endpoint(leader), "--via", far.endpoint(leader), "--ks", "bank", "cli", "here"});
  EXPECT_EQ(written.exit, 0) << written.out << written.err;
  const NodeId other(leader == NodeId(1) ? 2 : 1);
  const auto read =
      rift.run({"get", "--endpoints", far.endpoint(other), "--via", far.endpoint(other), "--ks", "bank", "cli"});
  EXPECT_EQ(read.exit, 0) << read.out << read.err;
  EXPECT_THAT(read.out, ::testing::HasSubstr("here"));

  MUST(far.supervisor().kill(leader));
  const auto survivor = far.client_of(other, seconds(30));
  put(*survivor);
}

TEST(Far, ADelayIsNoCutHoweverLong) {
  Far far(3);
  far.found();
  const LinkId there{NodeId(1), NodeId(2)}, back{NodeId(2), NodeId(1)};
  const auto before = far.accepted_between_nodes();
  MUST(far.network().delay(there, milliseconds(1100)));
  std::this_thread::sleep_for(milliseconds(2500));  // no node may dial again in this time
  MUST(far.network().delay(back, milliseconds(1100)));
  std::this_thread::sleep_for(seconds(3));
  EXPECT_EQ(far.accepted_between_nodes(), before);
}

TEST(Far, TheToolPutsAndGetsAMebibyteOverASlowLineWithOneCopyEach) {
  Far far(3);
  far.found();
  far.create({.name = "bank", .mode = Mode::cp});
  const NodeId leader = far.led("bank");
  put(*far.client_of(leader));
  const LinkId there{clients, leader}, back{leader, clients};
  for (const LinkId line : {there, back}) {
    MUST(far.network().limit(line, two_mbit));
    MUST(far.network().delay(line, milliseconds(225)));
  }
  const std::string value(limits::value_bytes_max, 'x');
  const test::Program rift(far.folder());
  const auto run = [&](std::vector<std::string> arguments) {
    const std::string endpoint = far.endpoint(leader);
    arguments.insert(arguments.end(), {"--endpoints", endpoint, "--via", endpoint, "--ks", "bank", "file"});
    const std::uint64_t before = far.carried(there);
    const auto finished = rift.run(arguments);
    EXPECT_EQ(finished.exit, 0) << finished.err;
    EXPECT_LT(far.carried(there) - before, value.size() * 5 / 4) << "it travelled more than once";
    return finished;
  };
  // The transfer takes longer than the deadline of a small value.
  run({"put", "--value-file", far.folder().write("value", value)});
  for (const LinkId line : {there, back}) MUST(far.network().delay(line, {}));
  EXPECT_TRUE(run({"get"}).out == value + "\n");
}

// Heartbeats and pings wait behind a large value that was sent before them. So nodes must have
// little in flight on such a line, or they would take each other for silent.
TEST(Far, MebibytesBetweenNodesBreakNoSlowLine) {
  Far far(3);
  far.found();
  far.create({.name = "bank", .mode = Mode::cp});
  const NodeId leader = far.led("bank");
  const auto client = far.client_of(leader, seconds(60));
  put(*client);
  const auto before = far.accepted_between_nodes();
  for (const LinkId line : far.lines_between_nodes()) MUST(far.network().limit(line, two_mbit));
  const std::string value(limits::value_bytes_max, 'x');
  EXPECT_GE(put(*client, value), seconds(4));
  for (const Answer& answer : client->put_all("bank", {{"a", value}, {"b", value}}))
    EXPECT_TRUE(answer.is_done()) << test::describe(answer);
  EXPECT_EQ(far.accepted_between_nodes(), before);
  EXPECT_EQ(far.led("bank"), leader);
}

std::vector<std::pair<std::string, std::string>> large_pairs(std::size_t count) {
  std::vector<std::pair<std::string, std::string>> pairs;
  for (std::size_t i = 0; i < count; ++i)
    pairs.emplace_back("k" + std::to_string(i), std::string(limits::value_bytes_max, 'x'));
  return pairs;
}
void put_at_once(Client& client, const std::vector<std::pair<std::string, std::string>>& pairs) {
  for (const Answer& answer : client.put_all("bank", pairs)) {
    EXPECT_TRUE(answer.is_done()) << test::describe(answer);
    EXPECT_EQ(answer.attempts, 1U);
  }
}
// Returns how many requests it took.
std::uint32_t get_at_once(Client& client, std::size_t count) {
  std::vector<caller::Operation> gets;
  for (std::size_t i = 0; i < count; ++i)
    gets.push_back({.keyspace = "bank", .verb = Verb::get, .key = Bytes("k" + std::to_string(i))});
  std::uint32_t attempts = 0;
  for (const Answer& answer : client.execute_all(std::move(gets))) {
    EXPECT_TRUE(answer.is_done()) << test::describe(answer);
    EXPECT_EQ(answer.value.size(), limits::value_bytes_max);
    attempts += answer.attempts;
  }
  return attempts;
}

TEST(Far, FiveLargeAnswersAtOnceAreAskedForOnceOverASlowLine) {
  Far far(1);
  far.found();
  far.create({.name = "bank", .mode = Mode::cp});
  const auto client = far.client_of(NodeId(1), seconds(60));
  put(*client);  // waits for a leader
  put_at_once(*client, large_pairs(5));
  MUST(far.network().limit({NodeId(1), clients}, two_mbit));
  EXPECT_EQ(get_at_once(*client, 5), 5U);
}

TEST(Far, ANodeIsNotSilentWhileItsPingsWaitBehindLargeValues) {
  Far far(1);
  far.found();
  far.create({.name = "bank", .mode = Mode::cp});
  const std::string direct = chaos::live::direct_endpoints(far.supervisor().plan()).at(NodeId(1));
  const test::Router router(static_cast<std::uint16_t>(std::stoul(direct.substr(direct.rfind(':') + 1))), two_mbit);
  const auto client = MUST(Client::connect({.endpoints = {}, .pin = router.address(), .deadline = seconds(60)}));
  put(*client);
  put_at_once(*client, large_pairs(3));
  EXPECT_EQ(get_at_once(*client, 3), 3U);
}

// Returns the speed in Mbit/s at which `carry` moves `bytes`.
double speed(std::size_t bytes, const std::function<void()>& carry) {
  const auto begun = std::chrono::steady_clock::now();
  carry();
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begun;
  return static_cast<double>(bytes) * 8 / 1e6 / took.count();
}

// At 100 Mbit/s and a round trip of 100 ms, 1.25 MB must be in flight to fill the line.
TEST(Far, ALongWideLineIsFilledInBothDirections) {
  Far far(1);
  far.found();
  far.create({.name = "bank", .mode = Mode::cp});
  const auto client = far.client_of(NodeId(1), seconds(20));
  put(*client);
  for (const LinkId line : {LinkId{clients, NodeId(1)}, LinkId{NodeId(1), clients}}) {
    MUST(far.network().limit(line, 50 * two_mbit));
    MUST(far.network().delay(line, milliseconds(50)));
  }
  constexpr std::size_t count = 60;
  const auto pairs = large_pairs(count);
  const double there = speed(count * limits::value_bytes_max, [&] { put_at_once(*client, pairs); });
  const double back = speed(count * limits::value_bytes_max, [&] { get_at_once(*client, count); });
  RecordProperty("mbit_per_second_there", static_cast<int>(there));
  RecordProperty("mbit_per_second_back", static_cast<int>(back));
  EXPECT_GT(there, 52);
  EXPECT_GT(back, 52);
}

// The same lines between the nodes. A write is acknowledged only when a majority holds it.
TEST(Far, ALongWideLineBetweenNodesIsFilledByWritesAndCarriesSnapshots) {
  Far far(3);
  for (const LinkId line : far.lines_between_nodes()) {
    MUST(far.network().limit(line, 50 * two_mbit));
    MUST(far.network().delay(line, milliseconds(50)));
  }
  far.found();
  far.create({.name = "carts", .mode = Mode::ap});
  far.create({.name = "bank", .mode = Mode::cp});
  const auto client = far.client();
  put(*client);
  const auto pairs = large_pairs(24);
  double written = 0;
  // Repeated, because other programs may have used the processors meanwhile.
  EXPECT_TRUE(eventually([&] {
    written = speed(pairs.size() * limits::value_bytes_max, [&] {
      for (const Answer& answer : client->put_all("carts", pairs, {.level = Level::majority}))
        EXPECT_TRUE(answer.is_done()) << test::describe(answer);
    });
    return written > 50;
  })) << written
      << " Mbit/s";

  // More than the log keeps for a node that is away, so it needs a snapshot.
  const NodeId away(far.led("bank") == NodeId(3) ? 2 : 3);
  MUST(far.supervisor().stop(away));
  const auto state = large_pairs(48);
  for (const Answer& answer : client->put_all("bank", state)) EXPECT_TRUE(answer.is_done()) << test::describe(answer);
  MUST(far.supervisor().start(away));
  // A snapshot holds each value twice: in its record and in the history for watches.
  const double copied = speed(2 * state.size() * limits::value_bytes_max, [&] {
    EXPECT_TRUE(eventually([&] { return far.snapshots_installed("bank", away) > 0; }));
  });
  EXPECT_GT(copied, 50) << "Mbit/s";
}

// The client uses the call Watch directly, and reads nothing while it works on an answer. The node
// must not end the watch.
TEST(Far, AWatchWhoseReaderNeeds3SecondsForEachAnswerGoesOn) {
  Far far(1);
  far.found();
  far.create({.name = "bank", .mode = Mode::cp});
  test::Raw raw(far.endpoint(NodeId(1)));
  grpc::ClientContext context;
  test::v1::ExecuteRequest request;
  *request.mutable_operation() = test::operation("bank", "k");
  request.mutable_operation()->mutable_watch()->set_range(true);
  const auto stream = raw.kv().Watch(&context, request);
  test::v1::ExecuteResponse response;
  ASSERT_TRUE(stream->Read(&response));
  constexpr int count = 6;
  const auto client = far.client_of(NodeId(1));
  for (int i = 0; i < count; ++i) put(*client, std::string(256 * limits::kibi, 'v'));
  for (int events = 0; events < count;) {
    std::this_thread::sleep_for(seconds(3));
    ASSERT_TRUE(stream->Read(&response)) << "after " << events;
    EXPECT_TRUE(response.reply().more()) << response.reply().why();
    events += response.reply().results().events_size();
  }
  context.TryCancel();
  EXPECT_FALSE(stream->Finish().ok());
}

TEST(Far, ACutIsNoticedAndAHealTooWithinTheTimesOfOneMachine) {
  Far far(3);
  far.found();
  const LinkId line{NodeId(1), NodeId(2)};
  const auto before = far.accepted(line);
  const auto cut = std::chrono::steady_clock::now();
  MUST(far.network().cut({{NodeId(1)}, {NodeId(2), NodeId(3)}}, chaos::live::CutKind::both_ways));
  // A node that notices the cut dials again. The proxy accepts the connection and holds it.
  ASSERT_TRUE(eventually([&] { return far.accepted(line) >= before + 3; }));
  EXPECT_LT(std::chrono::steady_clock::now() - cut, milliseconds(2500));
  std::this_thread::sleep_for(seconds(2));
  const auto healed = std::chrono::steady_clock::now();
  MUST(far.network().heal(""));
  ASSERT_TRUE(eventually([&] {
    const auto status = AdminClient(far.endpoint(NodeId(1))).status();
    return status && status->status.reachable.size() == 3;
  }));
  EXPECT_LT(std::chrono::steady_clock::now() - healed, milliseconds(1500));
}

}  // namespace
}  // namespace rift::far_test
