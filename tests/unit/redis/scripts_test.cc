// Scripts that share an interpreter, and scripts whose reads depend on each other.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include "tests/unit/redis/port.h"

namespace rift::redis {
namespace {

using testing::EndsWith;
using testing::HasSubstr;
using testing::StartsWith;

struct ScriptPort : Port {
  static std::string eval(const std::string& source) { return "eval \"" + source + "\" 1 k"; }
  // Follows the chain, and leaves the last value in `at`.
  static std::string walk(std::size_t steps) {
    return fmt::format("local at = 0 for i = 1, {} do at = redis.call('get', at) end ", steps);
  }
  void make_chain(std::size_t length, const std::string& prefix = "") {
    for (std::size_t i = 0; i < length; ++i) keys[prefix + std::to_string(i)].value = Bytes(std::to_string(i + 1));
  }
  // As another node would.
  void change(const Bytes& key, const Bytes& value) {
    Request put = read_request("bank", {key}, Level::majority);
    put.verb = Verb::txn;
    put.operands->then_steps = {{.verb = Verb::put, .key = key, .value = value}};
    ASSERT_EQ(execute(put).code, Code::ok);
  }
  void delay_requests(Duration delay) {
    intercept = [this, delay](const Request&) {
      now.steady += delay;
      most_prefetchers = std::max(most_prefetchers, gateway.prefetchers());
      return std::nullopt;
    };
  }
  // Answers requests until a script is suspended at this key. That read is repeated after a pause.
  void suspend_at(const Bytes& key, const std::string& lines) {
    intercept = [&](const Request& request) -> std::optional<Response> {
      if (request.verb != Verb::multi_get || request.operands->then_steps.front().key != key) return {};
      return refuse(request.id, Code::no_leader, "an election");
    };
    ASSERT_EQ(ask(a, lines), "");
    ASSERT_EQ(gateway.prefetchers(), 1U);
    intercept = {};
  }
  std::string resume() { return ask(a, "", std::chrono::seconds(1)); }
  std::size_t commands() const { return gateway.script_work().commands; }
  std::size_t items_asked() const {
    std::size_t count = 0;
    for (const Request& request : requests) count += request.operands->then_steps.size();
    return count;
  }
  const SessionId a = open();
  const SessionId b = open();
  std::size_t most_prefetchers = 0;  // at a delayed request
};

struct RedisScripts : testing::Test, ScriptPort {};

TEST_F(RedisScripts, AScriptIsCompiledOnceUntilTheInterpreterIsFull) {
  for (int i = 1; i <= 5; ++i) {
    EXPECT_EQ(ask(a, eval("return redis.call('incr', 'n')")), fmt::format(":{}", i));
    EXPECT_THAT(ask(b, eval("error('no')")), StartsWith("-ERR"));
  }
  EXPECT_EQ(gateway.script_work().compilations, 2U);
  for (int i = 0; i < 5; ++i)
    EXPECT_EQ(ask(a, eval("local s = 'x' for i = 1, 22 do s = s .. s end return #s")), ":4194304");
  EXPECT_EQ(gateway.script_work().compilations, 7U);
}

TEST_F(RedisScripts, NoScriptNoticesAnEarlierOne) {
  const std::string look = eval(
      "local seen = {type(type), ('a'):upper(), #KEYS, #ARGV, math.pi, type(cjson.encode), redis.call('echo', 'e')} "
      "for _, t in ipairs{_G, string, table, math, redis, bit, cjson, cmsgpack, struct, getmetatable(''), KEYS} do "
      "seen[#seen + 1] = tostring(rawget(t, 'x')) .. type(getmetatable(t)) end return seen");
  const std::string fresh = ask(b, look);
  ASSERT_THAT(fresh, StartsWith("*18"));
  std::vector<std::string> changes = {
      "type = tostring", "string.upper = string.lower", "KEYS = nil", "ARGV = {1}",
      "math.pi = 4",     "cjson.encode = nil",          "redis = {}", "getmetatable('').__index = {}"};
  for (const char* table :
       {"_G", "string", "table", "math", "redis", "bit", "cjson", "cmsgpack", "struct", "getmetatable('')", "KEYS"})
    changes.insert(changes.end(),
                   {fmt::format("rawset({}, 'x', _G)", table), fmt::format("pcall(setmetatable, {}, {{}})", table)});
  for (const std::string& source : changes) {
    EXPECT_EQ(ask(a, eval(source + " return 1")), ":1");
    EXPECT_EQ(ask(b, look), fresh) << source;
    EXPECT_THAT(ask(a, eval(source + " error('no')")), StartsWith("-ERR"));
    EXPECT_EQ(ask(b, look), fresh) << source;
  }
}

TEST_F(RedisScripts, EarlierScriptsTakeNoMemoryFromALaterOne) {
  const std::string large = eval("local s, t = ('x'):rep(2^16), {} for i = 1, ARGV[1] do t[i] = i .. s end return #t");
  for (int earlier = 0; earlier <= 30; earlier += 10) {
    for (int i = 0; i < earlier; ++i) ask(b, eval(fmt::format("return #'{}{}'", i, std::string(50'000, 'x'))));
    EXPECT_EQ(ask(a, large + " 248"), ":248");
    EXPECT_THAT(ask(a, large + " 256"), HasSubstr("bytes of memory"));
  }
}

// Each returns lines that follow the chain for n steps.
std::vector<std::string> ways_to_walk(std::size_t n) {
  const auto loop = [&](const char* body) {
    return ScriptPort::eval(fmt::format(
        "local at = 0 local function step() at = redis.call('get', at) end for i = 1, {} do {} end return at", n,
        body));
  };
  std::string steps;
  for (std::size_t i = 0; i < n; ++i)
    steps += ScriptPort::eval(
                 "local at = redis.call('get', redis.call('get', 'k') or 0) redis.call('set', 'k', at) return at") +
             "\n";
  return {loop("step()"),
          loop("pcall(step)"),
          loop("table.sort({1, 2}, step)"),
          loop("string.gsub('x', '.', step)"),
          loop("local _ = setmetatable({}, {__index = step}).x"),
          loop("for _ in step do end"),
          loop("at = redis.call('get', at) or at .. '.' .. i % 7 at = at:sub(1, 5) .. (at:find('%.') and i or '')"),
          steps,
          "multi\n" + steps + "exec"};
}

TEST_F(RedisScripts, TenTimesTheStepsCostTenTimesTheWork) {
  for (const std::size_t n : {100U, 1000U}) {
    for (const std::string& lines : ways_to_walk(n)) {
      SCOPED_TRACE(lines.substr(0, 200));
      ScriptPort port;
      port.make_chain(n);
      std::size_t seen = 0;
      port.intercept = [&](const Request&) {  // reads and commands take virtual time
        port.now.steady += std::chrono::microseconds(20 + 2 * (port.commands() - std::exchange(seen, port.commands())));
        return std::nullopt;
      };
      ASSERT_THAT(port.ask(port.a, lines), EndsWith(fmt::format(" {}", n)));
      ASSERT_LT(port.commands(), 40 * n);
      ASSERT_LT(port.items_asked(), 15 * n);
      ASSERT_EQ(port.gateway.prefetchers(), 0U);
    }
  }
}

TEST_F(RedisScripts, ASlowScriptIsNotRepeatedForEachKey) {
  make_chain(300);
  std::size_t seen = 0;
  intercept = [&](const Request&) {
    const bool has_run_again = commands() - std::exchange(seen, commands()) > 2;
    now.steady += std::chrono::microseconds(has_run_again ? 20'000 : 100);
    return std::nullopt;
  };
  EXPECT_EQ(ask(a, eval(walk(300) + "return at")), "$3 300");
  EXPECT_LT(commands(), 900U);
}

TEST_F(RedisScripts, AChainThroughPagesCostsNoRunForEachPage) {
  for (const std::size_t n : {80U, 800U}) {
    for (const char* step : {"redis.call('hget', 'h', at)", "redis.call('lindex', 'l', at)"}) {
      ScriptPort port;
      for (const char* add : {"'hset', 'h', i", "'rpush', 'l'"})
        port.ask(port.a, eval(fmt::format(
                             "for i = 0, {0} - 1 do redis.call({1}, (i + 37) % {0} .. (' '):rep(1000)) end", n, add)));
      const std::size_t before = port.commands();
      port.delay_requests({});
      EXPECT_EQ(port.ask(port.a, eval(fmt::format("local at = 1 for i = 1, {} do at = {} + 0 end return at", n, step))),
                ":1");
      EXPECT_TRUE(n == 80 || port.most_prefetchers == 1);  // read-ahead covers a short list
      EXPECT_LT(port.commands() - before, 4 * n);
    }
  }
}

TEST_F(RedisScripts, IndependentReadsAfterAChainStillShareARequest) {
  make_chain(2000);
  EXPECT_EQ(ask(a, eval(walk(20) +
                        "local t = {} for i = 1, 999 do t[i] = at + i end return redis.call('exists', unpack(t))")),
            ":999");
  EXPECT_LT(std::exchange(requests, {}).size(), 25U);
  delay_requests(std::chrono::milliseconds(10));
  EXPECT_EQ(ask(a, eval(walk(20) + "local n = 0 for i = 1, 999 do n = n + redis.call('exists', at + i) end return n")),
            ":999");
}

TEST_F(RedisScripts, TheLimitsHoldAcrossSuspensions) {
  make_chain(100);
  const auto run_steps = [&](const std::string& step) {
    return ask(a, eval("redis.call('set', 'k', 1) " + walk(20) +
                       "local t = {} for i = 1, 80 do at = redis.call('get', at) " + step + " end"));
  };
  EXPECT_THAT(run_steps("local s = at for j = 1, 18 do s = s .. s end t[i] = s"), HasSubstr("bytes of memory"));
  EXPECT_LT(std::exchange(requests, {}).size(), 60U);
  EXPECT_THAT(run_steps("while at == '30' do end"), HasSubstr("of CPU time"));
  EXPECT_FALSE(keys["k"].value);
  EXPECT_THAT(run_steps("local function deep() table.sort({1, 2}, deep) end deep()"), HasSubstr("stack overflow"));
}

TEST_F(RedisScripts, OthersRunWhileAScriptIsSuspendedAndSpendNoneOfItsTime) {
  make_chain(100);
  suspend_at("90", eval("math.pi = 7 " + walk(100) + "return at + math.pi + #KEYS"));
  EXPECT_EQ(ask(b, "eval 'return math.pi' 0", Duration(1)), ":3");
  EXPECT_THAT(ask(b, "eval 'while true do end' 0", Duration(1)), HasSubstr("of CPU time"));
  const std::size_t before = commands();
  EXPECT_EQ(resume(), ":108");
  EXPECT_LT(commands() - before, 250U);
}

TEST_F(RedisScripts, ASuspendedScriptOutlivesItsClientButNotItsNode) {
  make_chain(100);
  const std::string script = eval(walk(100) + "redis.call('publish', 'c', at) redis.call('incrby', 'k', at)");
  suspend_at("50", script);
  gateway.close(a);
  run(std::chrono::seconds(1));
  EXPECT_EQ(ask(b, "get k"), "$3 100");
  EXPECT_EQ(published.size(), 1U);
  ScriptPort stopped;
  stopped.make_chain(100);
  stopped.suspend_at("50", script);
}

TEST_F(RedisScripts, AfterAConflictTheKnownKeysComeInOneRead) {
  make_chain(100);
  suspend_at("90", eval(walk(100) + "return at"));
  change("90", "0");
  requests.clear();
  EXPECT_EQ(resume(), "$1 9");
  EXPECT_EQ(requests.size(), 2U);
}

TEST_F(RedisScripts, AWaiterThatAScriptFeedsCanBeSuspendedAndAbandoned) {
  make_chain(30);
  for (const bool conflicts : {false, true}) {
    ask(b, "del done\nblmove 30 done left left 0");
    suspend_at("done", eval(walk(30) + "return redis.call('rpush', at, 'job')"));
    if (conflicts) change("done", "text");
    EXPECT_EQ(resume(), ":1");
    EXPECT_THAT(ask(b, ""), StartsWith(conflicts ? "-WRONGTYPE" : "$3 job"));
    EXPECT_EQ(ask(a, "llen 30"), conflicts ? ":1" : ":0");
  }
}

TEST_F(RedisScripts, AnEndlessChainFailsAloneAndOvertakesNoWaiter) {
  make_chain(30);
  ask(b, "rpush model job\nblpop 30 0");
  watches.clear();  // its event is late
  change("30", *keys["model"].value);
  EXPECT_EQ(ask(a, eval(walk(30) + "return redis.call('lpop', at)")), "$-1");
  EXPECT_EQ(ask(b, ""), "*2 $2 30 $3 job");
  make_chain(2000);
  intercept = [&](const Request&) {
    if (requests.size() % 100 == 0) now.steady += std::chrono::milliseconds(300);
    return std::nullopt;
  };
  EXPECT_THAT(ask(a, "incr n\n" + eval(walk(2000))), AllOf(StartsWith(":1 -ERR"), HasSubstr("too many reads")));
  EXPECT_EQ(gateway.prefetchers(), 0U);
}

TEST_F(RedisScripts, ANodeSuspendsOnlyAFewScriptsAtOnce) {
  std::map<PartitionId, std::string> tags;
  for (int i = 0; tags.size() < 8; ++i) tags[partition_of(fmt::format("{{{}}}", i))] = fmt::format("{{{}}}", i);
  std::vector<SessionId> clients;
  for (const auto& [partition, tag] : tags) {
    make_chain(30, tag);
    for (const char* level : {"one", "majority", "all"})
      send(clients.emplace_back(open()), fmt::format("select 3\nrift.level {}\neval \"local at = 0 for i = 1, 30 do at "
                                                     "= redis.call('get', KEYS[1] .. at) end return at\" 1 {}\n",
                                                     level, tag));
  }
  delay_requests({});
  for (const SessionId client : clients) EXPECT_EQ(ask(client, ""), "+OK +OK $2 30");
  EXPECT_EQ(most_prefetchers, prefetchers_max);
}

// Keys that name each other. A script follows them, and adds up a large hash on its way. If it
// writes, it also redirects its first key and counts its visits in the hash.
struct WalkModel {
  static constexpr std::size_t size = 211;
  static constexpr const char* source =
      "local at, sum = ARGV[1], 0 "
      "local function step() at = redis.call('get', at) local visits = redis.call('hget', 'h', at) + 0 "
      "sum = (sum * 31 + at + visits) % 1000003 "
      "if ARGV[3] == 'true' then redis.call('hset', 'h', at, visits + 1 .. (' '):rep(300)) end end "
      "for i = 1, ARGV[2] do if i % 2 == 0 then assert(pcall(step)) else table.sort({1, 2}, step) end end "
      "if ARGV[3] == 'true' then redis.call('set', ARGV[1], at) redis.call('incr', 'k') end return sum";
  struct Walk {
    std::size_t first = 0;
    std::size_t steps = 0;
  };
  std::string run(const Walk& walk, bool writes) {
    std::size_t at = walk.first;
    std::size_t sum = 0;
    for (std::size_t i = 0; i < walk.steps; ++i) {
      at = next[at];
      sum = (sum * 31 + at + visits[at]) % 1000003;
      if (writes) ++visits[at];
    }
    if (writes) next[walk.first] = at;
    return fmt::format(" :{}", sum);
  }
  std::array<std::size_t, size> next{};
  std::array<std::size_t, size> visits{};
};

struct RacingWalks : ScriptPort {
  explicit RacingWalks(std::uint64_t seed) : random(seed) {
    for (std::size_t i = 0; i < WalkModel::size; ++i) redirect(i, (i + 17) % WalkModel::size);
    ask(a,
        eval(fmt::format("for i = 0, {} do redis.call('hset', 'h', i, '0' .. (' '):rep(300)) end", WalkModel::size)));
    intercept = [this](const Request& request) { return answer(request); };
  }
  void redirect(std::size_t from, std::size_t to) {
    model.next[from] = to;
    change(std::to_string(from), std::to_string(to));
  }
  // Readers may return what was true at any moment. Writers take effect with their commit.
  void note_moment() {
    std::string replies;
    for (const auto& each : walks) replies += model.run(each, false);
    if (!writes) allowed.insert(replies);
  }
  Response answer(const Request& request) {
    if (random.below(20) == 0) now.steady += std::chrono::milliseconds(random.below(40));
    if (random.below(100) == 0) return refuse(request.id, Code::no_leader, "an election");
    if (random.below(30) == 0) {
      for (int i = 0; i < 3; ++i) {
        const std::size_t from = random.below(WalkModel::size);
        redirect(from, random.below(WalkModel::size));
      }
      note_moment();
      races += gateway.prefetchers();
    }
    Response response = execute(request);
    for (; commits < to_integer(keys["k"].value.value_or("0")).value() && !walks.empty(); ++commits, walks.pop_front())
      committed += model.run(walks.front(), true);
    return response;
  }
  void check_round() {
    writes = random.below(2) == 0;
    const bool is_multi = !writes || random.below(2) == 0;
    walks.resize(1 + random.below(4));
    std::string lines;
    for (auto& each : walks) {
      each = {random.below(WalkModel::size), 1 + random.below(40)};
      lines += fmt::format("{} {} {} {}\n", eval(WalkModel::source), each.first, each.steps, writes);
    }
    if (is_multi) ask(a, "multi\n" + std::exchange(lines, "exec"));
    allowed.clear();
    note_moment();
    const std::string replies = " " + ask(a, lines, command_budget);
    if (writes) allowed = {std::exchange(committed, {})};
    ASSERT_THAT(allowed, testing::Contains(replies.substr(is_multi ? 3 : 0)));
    for (std::size_t i = 0; i < WalkModel::size; ++i)
      ASSERT_EQ(keys[std::to_string(i)].value->view(), std::to_string(model.next[i]));
  }
  Rng random;
  WalkModel model;
  std::deque<WalkModel::Walk> walks;  // sent, and not committed
  bool writes = false;
  std::set<std::string> allowed;
  std::string committed;
  std::int64_t commits = 0;
  std::size_t races = 0;  // writes while a prefetcher existed
};

TEST_F(RedisScripts, WalksAgreeWithAModelWhileAnotherNodeWrites) {
  std::size_t races = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    RacingWalks port(seed);
    for (int round = 0; round < 6; ++round) ASSERT_NO_FATAL_FAILURE(port.check_round()) << "seed " << seed;
    races += port.races;
  }
  EXPECT_GT(races, 30U);
}

}  // namespace
}  // namespace rift::redis
