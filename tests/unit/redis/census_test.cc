// PUBSUB on several gateways, whose messages are delayed, repeated and lost.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include "redis/gateway.h"

namespace rift::redis {
namespace {

using namespace std::chrono_literals;

// Nodes 1 to 3 are gateways. A fourth member knows only claims, like release 1.0.0.
class Gateways {
 public:
  using Number = std::uint32_t;
  struct Client {
    Number node = 0;
    SessionId id = 0;
  };

  explicit Gateways(std::uint64_t seed = 1, Number members = 3) : random(seed) {
    for (Number node = 1; node <= members; ++node) map->members[NodeId(node)].node = NodeId(node);
    for (Number node = 1; node <= 3; ++node) restart(node);
  }

  void restart(Number node) {
    nodes.erase(node);
    nodes.try_emplace(node, NodeId(node), random.next()).first->second.on_map(map, {}, true);
  }
  // On a new connection.
  Client send(Number node, const Words& words) {
    const Client client{node, nodes.at(node).open()};
    session(client).receive(encode(Reply::bulks(words), Protocol::resp2));
    return client;
  }
  std::string reply(Client client) {
    const Time end = now.steady + command_budget;
    for (Time next = step(); session(client).output().empty() && next <= end; next = step()) now.steady = next;
    return session(client).take_output();
  }
  std::string ask(Number node, const Words& words) { return reply(send(node, words)); }
  void run(Duration span) {
    const Time end = now.steady + span;
    for (Time next = step(); next <= end; next = step()) now.steady = next;
    now.steady = end;
  }
  Session& session(Client client) { return nodes.at(client.node).session(client.id); }

  Rng random;
  std::shared_ptr<topology::Catalog> map = std::make_shared<topology::Catalog>();
  std::map<Number, Gateway> nodes;
  std::set<std::pair<Number, Number>> cuts;
  Now now{.steady = Time(1h), .wall = {}};
  Duration delay = 1ms;  // up to twice as much
  double repeated = 0;
  std::size_t sent = 0;
  std::size_t further_pages = 0;

 private:
  // Returns the time of the next event.
  Time step() {
    for (; !flying_.empty() && flying_.begin()->first <= now.steady; flying_.erase(flying_.begin()))
      nodes.at(flying_.begin()->second.to.value()).on_publication(flying_.begin()->second, now);
    Time next = Time::max();
    for (auto& [node, gateway] : nodes) {
      const Gateway::Output output = gateway.advance(now);
      next = std::min(next, output.wake_at);
      for (const Publication& publication : output.publications) carry(node, publication);
    }
    return flying_.empty() ? next : std::min(next, flying_.begin()->first);
  }

  void carry(Number from, const Publication& publication) {
    ++sent;
    if (!MUST(CensusMessage::decode(publication.message)).cursor.empty()) ++further_pages;
    EXPECT_LE(publication.message.size(), 2 * Census::page_bytes_soft);
    EXPECT_EQ(publication.channel.view(), Claims::channel);
    Claims of_old_node;
    of_old_node.receive(publication.message, now.steady);
    EXPECT_EQ(of_old_node.free_at(PartitionId(MUST(KeyReader(publication.message).u32())), UINT64_MAX), Time());
    if (!nodes.contains(publication.to.value()) || cuts.contains({from, publication.to.value()})) return;
    flying_.emplace(now.steady + random.between(delay, 2 * delay), publication);
    if (random.chance(repeated)) flying_.emplace(now.steady + random.between(delay, 500 * delay), publication);
  }

  std::multimap<Time, Publication> flying_;
};

Words with_long_names(Words words, std::uint64_t first, std::uint64_t count) {
  for (std::uint64_t i = first; i < first + count; ++i) words.emplace_back(std::to_string(i) + std::string(4000, 'x'));
  return words;
}

std::string numsub_of_c(int count) { return fmt::format("*2\r\n$1\r\nc\r\n:{}\r\n", count); }

// The model is the list of the commands of all subscribers.
struct CensusModel : Gateways {
  using Gateways::Gateways;

  Number any_node() { return static_cast<Number>(random.between(1, 3)); }
  Words with_names(Words words) {
    if (words[0].view() != "psubscribe" && random.chance(0.2)) return with_long_names(words, random.below(99), 70);
    for (std::uint64_t left = random.between(1, 4); left > 0; --left)
      words.emplace_back(std::array{"", "*", "1", "10", "2", "\xff"}[random.below(6)]);
    return words;
  }

  void change() {
    const Number node = any_node();
    if (random.chance(0.3)) {
      if (random.chance(0.5)) cuts.clear();
      cuts.emplace(node, any_node());
      run(Census::probe_interval + 4 * delay);
    } else if (random.chance(0.1)) {
      restart(node);
      std::erase_if(subscribers, [&](const auto& each) { return each.first.node == node; });
    } else if (random.chance(0.2) && !subscribers.empty()) {
      nodes.at(subscribers.front().first.node).close(subscribers.front().first.id);
      subscribers.pop_front();
    } else {
      const Words words = with_names({random.chance(0.3) ? "psubscribe" : "subscribe"});
      reply(subscribers.emplace_back(send(node, words), words).first);
    }
  }

  Reply expected(Number node, const Words& query) const {
    std::map<Bytes, int> counts;
    for (const auto& [client, words] : subscribers) {
      if (client.node != node && (cuts.contains({node, client.node}) || cuts.contains({client.node, node}))) continue;
      if ((words[0].view() == "psubscribe") != (query[1].view() == "numpat")) continue;
      for (const Bytes& name : std::set(words.begin() + 1, words.end())) ++counts[name];
    }
    if (query[1].view() == "numpat") return Reply::integer(counts.size());
    std::vector<Reply> parts;
    if (query[1].view() == "numsub") {
      for (const Bytes& name : std::span(query).subspan(2))
        parts.insert(parts.end(), {Reply::bulk(name), Reply::integer(counts[name])});
      return Reply::array(parts);
    }
    for (const auto& [name, count] : counts) {
      if (query.size() == 2 || name.view().starts_with('9')) parts.push_back(Reply::bulk(name));
    }
    return Reply::array(parts);
  }

  std::deque<std::pair<Client, Words>> subscribers;
};

TEST(RedisCensus, CountsExactlyTheSubscribersOfTheNodesThatItReaches) {
  std::size_t further_pages = 0;
  for (std::uint32_t seed = 1; seed <= 20; ++seed) {
    CensusModel world(seed, 3 + seed % 2);
    world.repeated = 0.3;
    for (int round = 0; round < 30; ++round) {
      world.change();
      std::vector<std::pair<Gateways::Client, Words>> asked;
      for (const Words& query : {world.with_names({"pubsub", "numsub"}), Words{"pubsub", "numpat"},
                                 Words{"pubsub", "channels"}, Words{"pubsub", "channels", "9*"}})
        asked.emplace_back(world.send(world.any_node(), query), query);
      for (const auto& [client, query] : asked) {
        ASSERT_TRUE(world.reply(client) == encode(world.expected(client.node, query), Protocol::resp2))
            << "seed " << seed << ", round " << round << ", " << query[1].view();
      }
      for (const auto& [client, words] : world.subscribers) ASSERT_EQ(world.session(client).output(), "");
    }
    further_pages += world.further_pages;
  }
  EXPECT_GT(further_pages, 100U);
}

TEST(RedisCensus, WaitsOnceForASilentNodeAndProbesItUntilItAnswersOrLeaves) {
  Gateways world(1, 4);
  for (const auto& [node, gateway] : world.nodes) world.ask(node, {"subscribe", "c"});
  world.cuts = {{1, 3}};
  const Time start = world.now.steady;
  for (int i = 0; i < 5; ++i) EXPECT_EQ(world.ask(1, {"pubsub", "numsub", "c"}), numsub_of_c(2));
  EXPECT_GE(world.now.steady - start, Census::answer_time_max);
  EXPECT_LE(world.now.steady - start, Census::answer_time_max + 20ms);
  world.cuts.clear();
  world.map->members.erase(NodeId(4));
  world.run(Census::probe_interval + 4ms);
  EXPECT_EQ(world.ask(1, {"pubsub", "numsub", "c"}), numsub_of_c(3));
  world.sent = 0;
  world.run(1min);
  EXPECT_EQ(world.sent, 0U);
}

TEST(RedisCensus, AFloodWaitsOrIsRefusedAlsoIfItsClientsLeave) {
  Gateways world;
  world.delay = 100ms;
  std::vector<Gateways::Client> clients(9000);
  for (auto& client : clients) client = world.send(1, {"pubsub", "channels"});
  world.run({});
  ASSERT_EQ(world.sent, 4U);
  for (std::size_t i = 1; i < 8000; ++i) world.nodes.at(1).close(clients[i].id);
  EXPECT_THAT(world.ask(1, {"pubsub", "numpat"}), testing::StartsWith("-REFUSED too many"));
  world.run(command_budget);
  EXPECT_EQ(world.session(clients[0]).output(), "*0\r\n");
  EXPECT_THAT(world.session(clients[8000]).take_output(), testing::StartsWith("-REFUSED PUBSUB could not"));
  EXPECT_LT(world.sent, 150U);
  EXPECT_EQ(world.ask(1, {"pubsub", "numpat"}), ":0\r\n");
}

TEST(RedisCensus, TooManyNamesAreAnErrorAndNoShortList) {
  Gateways world;
  for (std::uint64_t i = 0; i < 21; ++i) world.ask(2, with_long_names({"subscribe"}, 200 * i, 200));
  EXPECT_THAT(world.ask(1, {"pubsub", "channels"}), testing::StartsWith("-ERR PUBSUB can collect at most"));
  EXPECT_THAT(world.ask(1, {"pubsub", "channels", "999*"}), testing::StartsWith("*1\r\n"));
  EXPECT_THAT(world.ask(1, {"pubsub", "numsub", std::string(5000, 'x'), with_long_names({}, 7, 1)[0]}),
              testing::EndsWith(":1\r\n"));
  world.delay = 100ms;
  EXPECT_THAT(world.ask(1, {"pubsub", "channels", "999*"}), testing::StartsWith("-REFUSED"));
}

TEST(RedisCensus, ClientsCanNeitherForgeNorHearItsMessages) {
  Gateways world;
  const Bytes channel(Claims::channel);
  const Bytes forged = CensusMessage{.from = NodeId(2), .names = {{"c", 9}}}.encode();
  for (const Words& words : {Words{"publish", channel, forged}, Words{"subscribe", channel},
                             Words{"eval", "return redis.call('publish', unpack(ARGV))", "0", channel, forged}})
    EXPECT_THAT(world.ask(2, words), testing::HasSubstr("reserved"));
  world.nodes.at(1).on_map(world.map, {}, false);  // some member does not reserve the channel
  EXPECT_EQ(world.ask(1, {"pubsub", "numsub", "c"}), numsub_of_c(0));
  EXPECT_EQ(world.sent, 0U);
}

}  // namespace
}  // namespace rift::redis
