// Lua scripts on all nodes follow and replace one chain of keys during a storm. The chain is long
// enough for a prefetcher, so faults and rival writes meet suspended scripts.
#include <gtest/gtest.h>

#include <algorithm>
#include <list>

#include <fmt/format.h>

#include "chaos/run/sim_store.h"
#include "chaos/storm/faults/storm.h"
#include "chaos/storm/loads/sim_redis_port.h"
#include "tests/kit/seeds.h"
#include "topology/owners.h"

namespace rift::chaos::sim {
namespace {

using namespace std::chrono_literals;

// Each link holds the version of the chain and the next key. A writer appends its name to a list,
// so the list tells who wrote each version. The script returns the version that it leaves.
constexpr std::string_view chain_script =
    "local version, key = (redis.call('GET', KEYS[1]) or '0 end'):match('(%d+) (.+)') "
    "while key ~= 'end' do "
    "  local seen; seen, key = (redis.call('GET', key) or ''):match('(%d+) (.+)') "
    "  if seen ~= version then return 'torn' end "
    "end "
    "if ARGV[1] == 'reader' then return version + 0 end "
    "version = redis.call('RPUSH', KEYS[2], ARGV[1]) "
    "for i = 1, 24 do "
    "  local link = '{c}' .. (version * 37 + i * 5) % 101 "
    "  redis.call('SET', link, version .. ' ' .. key) "
    "  key = link "
    "end "
    "redis.call('SET', KEYS[1], version .. ' ' .. key) "
    "return version";

class ChainStorm {
 public:
  explicit ChainStorm(std::uint64_t seed) : world_(seed) {
    MUST(cluster_.found());
    MUST(cluster_.create_keyspace({.name = "bank", .mode = Mode::cp, .copies = 3, .redis_db = 0}));
    MUST(cluster_.create_keyspace({.name = "carts", .mode = Mode::ap, .copies = 3}));
    map_ = std::make_shared<const topology::Catalog>(*cluster_.catalog());
  }

  void play() {
    load::Recorder probes;
    run::SimStore store(cluster_, {}, Time());
    storm::Prober prober(world_, probes, store, Time());
    storm::Storm storm(cluster_, prober, {.gap_max = 1500ms}, [&](NodeId id) { store.node_down(id); });
    const std::vector<NodeId> nodes = cluster_.ids();
    const Time end = world_.now() + 8s;
    for (storm.start(end); world_.now() < end; world_.run_for(world_.random().between(1ms, 60ms))) {
      const NodeId node = nodes[world_.random().below(nodes.size())];
      if (cluster_.node(node).is_up()) evaluate(node, world_.random().chance(0.5));
      if (has_suspended_script()) ++suspensions;
    }
    storm.calm();
    world_.run_for(10s);
    EXPECT_FALSE(has_suspended_script());
    for (const auto& [port, count] : unanswered_) EXPECT_TRUE(count == 0 || !port->is_up()) << "a script hangs";
    judge(topology::active_members(*cluster_.catalog()).front());
  }

  std::size_t suspensions = 0;  // moments at which a script was suspended
  std::size_t newest = 0;       // the highest version in a reply

 private:
  using Lines = std::vector<std::string>;

  bool has_suspended_script() const {
    return std::ranges::any_of(ports_, [](const auto& lives) {
      return lives.second.back().is_up() && lives.second.back().suspended_scripts() > 0;
    });
  }

  void send(NodeId node, const std::string& command, storm::SimRedisPort::Done done) {
    std::list<storm::SimRedisPort>& lives = ports_[node];
    if (lives.empty() || !lives.back().is_up()) lives.emplace_back(cluster_, node, map_, true);
    storm::SimRedisPort& port = lives.back();
    ++unanswered_[&port];
    port.send(port.open(), command, [this, &port, done = std::move(done)](const Lines& reply) {
      --unanswered_[&port];
      done(reply);
    });
  }

  void evaluate(NodeId node, bool writes) {
    const std::string name = writes ? fmt::format("w{}", ++writers_) : "reader";
    send(node, fmt::format("EVAL \"{}\" 2 {{c}}head {{c}}writers {}", chain_script, name),
         [this, name, writes, known = newest](const Lines& reply) {
           if (reply[0].starts_with("-UNKNOWN")) return;
           ASSERT_FALSE(reply[0] == "torn" || reply[0].starts_with("-ERR")) << reply[0];
           const std::size_t version = reply[0].starts_with(':') ? std::stoul(reply[0].substr(1)) : 0;
           if (writes) written_[name] = version;
           if (reply[0].starts_with('-')) return;
           EXPECT_GE(version, known + (writes ? 1 : 0)) << name << " has missed an acknowledged write";
           newest = std::max(newest, version);
         });
  }

  void judge(NodeId node) {
    Lines list;
    send(node, "LRANGE {c}writers 0 -1", [&list](const Lines& reply) { list = reply; });
    ASSERT_TRUE(cluster_.wait([&] { return !list.empty(); }, 10s));
    ASSERT_EQ(list[0], fmt::format("*{}", list.size() - 1));
    EXPECT_GE(list.size() - 1, newest);
    std::map<std::string, std::size_t> versions;
    for (std::size_t version = 1; version < list.size(); ++version)
      EXPECT_TRUE(versions.emplace(list[version], version).second) << list[version] << " ran twice";
    for (const auto& [name, version] : written_) EXPECT_EQ(versions[name], version) << name;
  }

  World world_;
  Cluster cluster_{world_, {}};
  std::shared_ptr<const topology::Catalog> map_;
  std::map<NodeId, std::list<storm::SimRedisPort>> ports_;  // one for each incarnation
  std::map<std::string, std::size_t> written_;              // by writer; 0: not done
  std::map<const storm::SimRedisPort*, int> unanswered_;
  std::size_t writers_ = 0;
};

TEST(Scripts, SeeOneMomentAndRunOnceInStorms) {
  const std::uint64_t seeds = seed_count(100);
  std::size_t suspensions = 0;
  std::size_t versions = 0;
  for (std::uint64_t seed = 1; seed <= seeds && !HasFailure(); ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    ChainStorm storm(seed);
    storm.play();
    suspensions += storm.suspensions;
    versions += storm.newest;
  }
  EXPECT_GE(suspensions, 5 * seeds);
  EXPECT_GE(versions, 10 * seeds);
}

}  // namespace
}  // namespace rift::chaos::sim
