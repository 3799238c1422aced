// Scans and range deletes over many tombstones.
#include "group.h"

namespace rift::cp {
namespace {

struct CpDeletedRanges : testing::Test {
  static std::string name(std::uint64_t number) { return std::to_string(100'000 + number); }
  static Request over(Verb verb, const std::string& first, const std::string& end) {
    Request request = kit::del(first);
    request.verb = verb;
    request.operands.emplace().range_end = end;
    return request;
  }
  void fill(std::uint64_t count) {
    std::vector<Request> puts;
    puts.reserve(count);
    for (std::uint64_t i = 0; i < count; ++i) puts.push_back(kit::put(*live.insert(name(i)).first, "v"));
    group.submit(node, puts);
    group.run_for(100ms);
    group.at(node).take_replies();
  }
  // Runs all pages of the request, and returns the keys that they list.
  std::set<std::string> walk(Request request) {
    std::set<std::string> keys;
    for (pages = 0; pages == 0 || !request.key.empty(); ++pages) {
      Response page = group.must_call(node, request);
      EXPECT_EQ(page.code, Code::ok);
      for (const Item& item : page.results.ensure().items) keys.insert(item.key.to_string());
      request.key = page.results->next_key;
    }
    return keys;
  }
  void restart() {
    group.crash(node);
    MUST(group.restart(node));
    group.elect();
  }

  Group group{{.nodes = 1}};
  NodeId node = group.elect();
  std::set<std::string> live;
  int pages = 0;
};

TEST_F(CpDeletedRanges, TombstonesAreReadOnceAndTheHistoryStays) {
  fill(10'000);
  walk(over(Verb::del_range, "", ""));
  for (int life = 0; life < 2; ++life) {
    const std::size_t before = group.at(node).store().scans();
    for (const Verb verb : {Verb::scan, Verb::del_range}) {
      walk(over(verb, "", ""));
      EXPECT_EQ(pages, 1);
    }
    EXPECT_LT(group.at(node).store().scans() - before, 10U);
    restart();
    Request one_key = over(Verb::scan, "", "");
    one_key.operands->keys_max = 1;
    walk(one_key);
    EXPECT_LT(group.at(node).store().scans() - before, 150U);
  }
  EXPECT_EQ(group.replica(node).applied().compacted, Revision());
}

TEST_F(CpDeletedRanges, RandomWritesMatchASet) {
  constexpr std::uint64_t count = 2500;
  fill(count);
  Request lock = kit::put(name(2000) + "lock", "holder");
  lock.verb = Verb::lock;
  lock.operands.emplace().ttl = 1h;
  ASSERT_EQ(group.must_call(node, lock).code, Code::ok);
  Rng random(1);
  for (int round = 0; round < 150; ++round) {
    // These are not applied yet when the leader proposes the range delete.
    for (std::uint64_t puts = random.below(3); puts > 0; --puts)
      group.submit(node, kit::put(*live.insert(name(random.below(count))).first, "v"));
    const std::uint64_t from = random.below(count);
    const std::string first = random.chance(0.1) ? "" : name(from);
    const std::string end = random.chance(0.1) ? "" : name(from + random.below(count));
    walk(over(Verb::del_range, first, end));
    live.erase(live.lower_bound(first), end.empty() ? live.end() : live.lower_bound(end));
    live.insert(lock.key.to_string());
    if (random.chance(0.03)) restart();
    Request scan = over(Verb::scan, name(random.below(count / 2)), "");
    scan.operands->keys_max = 1U << random.below(10);
    ASSERT_EQ(walk(scan), std::set(live.lower_bound(scan.key.to_string()), live.end())) << round;
  }
}

}  // namespace
}  // namespace rift::cp
