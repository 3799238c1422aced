// Several nodes compete for one key. Each must get its turns, also on a slow cluster.
#include <algorithm>
#include <array>
#include <deque>
#include <set>

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "redis/limits.h"
#include "tests/unit/redis/port.h"

namespace rift::redis {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t commands = 300;

// A message between nodes takes a time between the two delays, and a commit twice as long.
struct Layout {
  std::uint32_t nodes;
  Duration delay_min;
  Duration delay_max;
  std::uint32_t idle_nodes = 0;  // the first ones; their clients send nothing
};

// Several gateways share the store of a Port. The first is on the leader, so it is the fastest.
// Each has two clients, which repeat one command unless their node is idle.
class Rivals {
 public:
  Rivals(std::uint64_t seed, Layout layout, std::string command)
      : random_(seed), layout_(layout), command_(std::move(command)) {
    for (std::uint32_t id = 1; id <= layout.nodes; ++id) {
      Node& node = nodes_.emplace_back(NodeId(id), random_.next());
      node.gateway.on_map(Port::map(), {}, true);
      for (SessionId& client : node.clients) client = node.gateway.open();
    }
  }

  // Runs until there are `count` replies, and every busy node has given a tenth of that number.
  std::vector<std::string> run(std::size_t count) {
    const auto first_busy = nodes_.begin() + layout_.idle_nodes;
    std::for_each(first_busy, nodes_.end(), [this](Node& node) {
      for (const SessionId client : node.clients) node.gateway.session(client).receive(command_);
      advance(node);
    });
    const auto lags = [count](const Node& node) { return node.replies < count / 10; };
    while (replies_.size() < count || std::any_of(first_busy, nodes_.end(), lags)) {
      auto event = events_.extract(events_.begin());
      port.now = {event.key(), WallTime(std::chrono::floor<WallTime::duration>(event.key().time_since_epoch()))};
      event.mapped()();
    }
    return replies_;
  }

  Port port;

 private:
  struct Node {
    Node(NodeId id, std::uint64_t seed) : gateway(id, seed) {}
    Gateway gateway;
    std::array<SessionId, 2> clients{};
    std::size_t replies = 0;
    Time wake_at{};
  };

  void advance(Node& node) {
    const Gateway::Output output = node.gateway.advance(port.now);
    for (const Publication& publication : output.publications) publish(node, publication);
    for (const Request& request : output.requests) serve(node, request);
    if (std::exchange(node.wake_at, output.wake_at) != output.wake_at)
      events_.emplace(output.wake_at, [this, &node] { advance(node); });
    for (const SessionId client : node.clients) {
      std::string reply = node.gateway.session(client).take_output();
      if (reply.empty()) continue;
      replies_.push_back(std::move(reply));
      ++node.replies;
      node.gateway.session(client).receive(command_);
      events_.emplace(port.now.steady, [this, &node] { advance(node); });
    }
  }

  void publish(Node& from, const Publication& publication) {
    for (Node& to : nodes_) {
      if (&to != &from) carry(from, to, [=, this, &to] { to.gateway.on_publication(publication, port.now); });
    }
  }

  void serve(Node& client, const Request& request) {
    if (!request.op && &client != &nodes_.front() && request.budget < 2 * layout_.delay_min)
      return time_out(client, request);
    const auto execute = [=, this, &client] {
      carry(nodes_.front(), client,
            [this, &client, response = port.execute(request)] { client.gateway.on_responses({response}, port.now); });
    };
    carry(client, nodes_.front(), [=, this] {
      if (!request.op) return execute();
      committed_at_ = std::max(committed_at_, port.now.steady + delay() + delay());
      events_.emplace(committed_at_, execute);
    });
  }

  void time_out(Node& client, const Request& request) {
    events_.emplace(port.now.steady + request.budget, [=, this, &client] {
      client.gateway.on_responses({refuse(request.id, Code::timeout, "the leader did not respond")}, port.now);
      advance(client);
    });
  }

  // The messages between two nodes keep their order.
  void carry(Node& from, Node& to, const std::function<void()>& arrive) {
    Time& arrives_at = arrives_at_[{&from, &to}];
    arrives_at = std::max(arrives_at, port.now.steady + (&from == &to ? Duration() : delay()));
    events_.emplace(arrives_at, [this, arrive, &to] {
      arrive();
      advance(to);
    });
  }

  Duration delay() { return random_.between(layout_.delay_min, layout_.delay_max); }

  Rng random_;
  const Layout layout_;
  const std::string command_;
  std::deque<Node> nodes_;
  std::multimap<Time, std::function<void()>> events_;
  std::map<std::pair<Node*, Node*>, Time> arrives_at_;
  Time committed_at_{};
  std::vector<std::string> replies_;
};

// The larger delays are those of a slow disk, of a host with too little CPU, or of distant nodes.
// In the last layout, one turn of every node takes about two of a command's three seconds.
void expect_no_refusal(const std::string& setup, const std::string& command) {
  for (const Layout layout : {Layout{3, 0ms, 10ms}, Layout{3, 0ms, 60ms}, Layout{5, 54ms, 60ms}}) {
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
      SCOPED_TRACE(
          fmt::format("seed {}, {} nodes, up to {} ms", seed, layout.nodes, to_milliseconds(layout.delay_max)));
      Rivals rivals(seed, layout, command);
      rivals.port.ask(rivals.port.open(), setup);
      std::set<std::string> results;
      for (const std::string& reply : rivals.run(commands)) {
        ASSERT_FALSE(reply.starts_with('-')) << reply;
        ASSERT_TRUE(results.insert(reply).second) << "two clients got " << reply;
      }
    }
  }
}

TEST(RedisTurns, NoIncrementIsRefused) { expect_no_refusal("set n 0", "incr n\n"); }

// The list is too large for one read, so an attempt can also lose between its reads.
TEST(RedisTurns, NoPopIsRefused) {
  std::string pushes;
  for (std::size_t i = 0; i < 2 * commands; ++i) pushes += fmt::format("rpush q {:0100}\n", i);
  expect_no_refusal(pushes, "lpop q\n");
}

// One turn of every node takes longer than a command may wait. No node has failed, so no refusal
// may say so.
TEST(RedisTurns, ARefusalAmongFarNodesNamesTheCompetition) {
  std::size_t refusals = 0;
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    Rivals rivals(seed, Layout{5, 140ms, 160ms}, "incr n\n");
    for (const std::string& reply : rivals.run(commands / 3)) {
      if (!reply.starts_with('-')) continue;
      ASSERT_THAT(reply, testing::HasSubstr("competed with writes through other nodes")) << "seed " << seed;
      ++refusals;
    }
  }
  EXPECT_GT(refusals, 0U);
}

TEST(RedisTurns, AFarNodeThatWritesAloneIsNotRefused) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    Rivals rivals(seed, Layout{5, 140ms, 160ms, 4}, "incr n\n");
    ASSERT_THAT(rivals.run(commands / 3), testing::Each(testing::StartsWith(":"))) << "seed " << seed;
  }
}

// Another node has the oldest ticket, and never ends its turn. Only its claims wake this node.
struct RedisBehindAStalledNode : testing::Test, Port {
  void receive_claim() {
    const PartitionId partition = map()->find("bank")->partitions.front().id;
    gateway.on_publication(Claims().claim(partition, 1, Claims::duration_max, now.steady), now);
  }

  // The time in a Port passes only up to its last event.
  std::string wait(Duration span) {
    const Time end = now.steady + span;
    std::string replies = ask(client, "", span);
    now.steady = end;
    return replies;
  }

  const SessionId client = open();
};

TEST_F(RedisBehindAStalledNode, ACommandGetsItsLastAttempt) {
  const Time deadline = now.steady + command_budget;
  intercept = [&](const Request& request) -> std::optional<Response> {
    if (request.budget < 200ms) return refuse(request.id, Code::timeout, "the leader did not respond");
    return std::nullopt;
  };
  send(client, "incr n\n");
  for (int i = 0; i < 3; ++i) {
    receive_claim();
    ASSERT_EQ(wait(700ms), "");
  }
  receive_claim();
  ASSERT_GT(now.steady + Claims::duration_max, deadline);
  EXPECT_EQ(wait(1500ms), ":1");
}

TEST_F(RedisBehindAStalledNode, ACommandThatOnlyWaitedReportsNoConflict) {
  const Time deadline = now.steady + command_budget;
  intercept = [&](const Request& request) {
    now.steady = deadline;
    return refuse(request.id, Code::timeout, "the leader did not respond");
  };
  send(client, "incr n\n");
  for (int i = 0; i < 3; ++i) {
    receive_claim();
    ASSERT_EQ(wait(700ms), "");
  }
  receive_claim();
  EXPECT_THAT(wait(1500ms), testing::HasSubstr("REFUSED nothing was changed: the command ran out of time"));
}

TEST_F(RedisBehindAStalledNode, AWaitingQueueKeepsItsOwnClaim) {
  intercept = [&](const Request& request) {
    if (!request.op) return std::nullopt;
    now.steady += 60ms;
    keys["n"] = {.value = "7", .revision = Revision(99)};
    receive_claim();
    return std::nullopt;
  };
  ASSERT_EQ(ask(client, "incr n"), "");
  ASSERT_EQ(published.size(), 1U) << "the attempt has lost, so the queue claims the partition";
  Claims at_others;
  at_others.receive(published.front().message, now.steady);
  const Duration lasts = at_others.free_at(requests.back().partition, UINT64_MAX) - now.steady;
  ASSERT_LT(lasts, Claims::duration_max) << "the other node's claim ends later";
  ASSERT_EQ(wait(lasts - 1ms), "");
  EXPECT_GT(published.size(), 1U) << "the queue renews its claim before that ends";
}

}  // namespace
}  // namespace rift::redis
