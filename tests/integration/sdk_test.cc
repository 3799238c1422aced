// The public SDK against real nodes.

#include "riftkv/client.h"
#include "tests/integration/nodes.h"

namespace rift::test::sdk_test {
namespace {

using namespace std::chrono_literals;
using riftkv::Range;
using Keys = std::vector<std::string>;

// One cluster for all cases, each with keys of its own.
class Sdk : public testing::Test {
 protected:
  static void SetUpTestSuite() {
    nodes_ = std::make_unique<Nodes>(3);
    nodes_->create({.name = "bank", .mode = Mode::cp});
    nodes_->create({.name = "wide", .mode = Mode::cp, .partitions = 4});
    nodes_->create({.name = "carts", .mode = Mode::ap});
  }
  static void TearDownTestSuite() { nodes_.reset(); }
  static riftkv::Keyspace open(const std::string& name) {
    return riftkv::Client::connect({.endpoints = nodes_->addresses(), .deadline = patience})->keyspace(name);
  }
  static riftkv::Pairs pairs(const std::string& prefix, int count, const std::string& value = "v") {
    riftkv::Pairs made;
    for (int i = 0; i < count; ++i) made.emplace_back(prefix + std::to_string(1000 + i), value);
    return made;
  }
  static Keys keys_of(const riftkv::Pairs& all) {
    Keys keys;
    for (const auto& pair : all) keys.push_back(pair.first);
    return keys;
  }
  // The keys of the next `count` changes, sorted.
  static Keys changed(const riftkv::Watch& watch, std::size_t count) {
    Keys keys;
    while (keys.size() < count) {
      const riftkv::Changes changes = *watch.next(patience);
      if (changes.events.empty()) break;
      for (const riftkv::Change& change : changes.events) keys.push_back(change.item.key());
    }
    std::sort(keys.begin(), keys.end());
    return keys;
  }
  static inline std::unique_ptr<Nodes> nodes_;
};

TEST_F(Sdk, AFailedComparisonReadsTheSameForCasAndTxn) {
  const auto bank = open("bank");
  bank.put("c", "1").or_throw();
  const riftkv::Item seen = *bank.get("c");
  EXPECT_EQ(*bank.add("c", 1), 2);
  const auto check = [](const riftkv::Error& error) {
    EXPECT_EQ(error.message(), "not_done (condition_failed): the condition did not hold");
    ASSERT_EQ(error.current.size(), 1U);
    EXPECT_EQ(error.current[0].key(), "c");
    EXPECT_EQ(error.current[0].value(), "2");
  };
  check(bank.cas(seen, "9").error());
  check(bank.put_if_absent("c", "9").error());
  check(bank.txn().if_unchanged(seen).put("c", "9").commit().error());
  check(bank.txn().if_version("c", seen.version()).put("c", "9").commit().error());
  EXPECT_TRUE(bank.cas(bank.cas(seen, "9").error().current.at(0), "3").is_done());
}

TEST_F(Sdk, AComparisonOfLargeValuesFailsLikeAnyOther) {
  const auto bank = open("bank");
  bank.put_all(pairs("large", 2, std::string(600 * limits::kibi, 'v'))).or_throw();
  const auto failed = bank.txn().if_absent("large1000").if_absent("large1001").put("x", "1").commit();
  EXPECT_EQ(failed.code(), riftkv::Code::condition_failed);
}

TEST_F(Sdk, ATransactionTellsWhatItsStepsHaveLeft) {
  const auto bank = open("bank");
  riftkv::Txn txn = bank.txn().if_unchanged(*bank.get("t:a"));
  txn.add("t:a", -30).put("t:b", "x");
  const riftkv::Committed done = *txn.get("t:b").del("t:b").commit({.sure = true});
  EXPECT_EQ(done.step(0).number(), -30);
  EXPECT_EQ(done.step(1).value(), "x");
  EXPECT_EQ(done.step(2).value(), "x");
  EXPECT_FALSE(done.step(3).found());
  EXPECT_THROW((void)done.step(4), riftkv::Failure);
  EXPECT_EQ(txn.commit().code(), riftkv::Code::condition_failed);
}

TEST_F(Sdk, ATransactionComparesNumbers) {
  const auto bank = open("bank");
  bank.put("n:ten", "10").or_throw();
  const auto holds = [](riftkv::Txn txn) { return txn.get("n:ten").commit().is_done(); };
  for (const int number : {-10, 9, 10, 11}) {
    EXPECT_EQ(holds(bank.txn().if_less_than("n:ten", number)), 10 < number);
    EXPECT_EQ(holds(bank.txn().if_at_most("n:ten", number)), 10 <= number);
    EXPECT_EQ(holds(bank.txn().if_greater_than("n:ten", number)), 10 > number);
    EXPECT_EQ(holds(bank.txn().if_at_least("n:ten", number)), 10 >= number);
  }
  EXPECT_EQ(bank.txn().if_at_least("n:ten", 11).add("n:ten", -11).commit().error().current.at(0).number(), 10);
}

TEST_F(Sdk, ADeleteSaysWhetherThereWasSomethingWhereThatIsKnown) {
  const auto bank = open("bank");
  bank.put("d", "1").or_throw();
  EXPECT_TRUE(bank.del("d")->existed());
  EXPECT_FALSE(bank.del("d")->existed());
  const riftkv::Deleted of_ap = *open("carts").del("d");
  EXPECT_THROW((void)of_ap.existed(), riftkv::Failure);
}

TEST_F(Sdk, ARequestIdHoldsAcrossClients) {
  for (int i = 0; i < 3; ++i) EXPECT_EQ(*open("wide").add("once", 5, {.request_id = "order-1"}), 5);
  const auto bank = open("bank");
  bank.txn().add("r:a", -5).add("r:b", 5).commit({.request_id = "pay"}).or_throw();
  bank.txn().add("r:b", 5).add("r:a", -5).commit({.request_id = "pay"}).or_throw();
  EXPECT_EQ(bank.get("r:a")->number(), -5) << "whatever the order of the steps";
  bank.put("r:c", "text", {.request_id = "reused"}).or_throw();
  EXPECT_EQ(bank.add("r:c", 1, {.request_id = "reused"}).code(), riftkv::Code::invalid);
}

TEST_F(Sdk, LoadsScansReadsAndDeletesOverAllPartitions) {
  const auto wide = open("wide");
  const riftkv::Pairs all = pairs("s:", 300);
  std::size_t told = 0;
  EXPECT_EQ(*wide.put_all(all, {}, [&told](std::size_t ended) { told = ended; }), all.size());
  EXPECT_EQ(told, all.size());
  Keys scanned;
  for (const riftkv::Item& item : wide.scan("s:", {.page_keys = 32})) scanned.push_back(item.key());
  EXPECT_EQ(scanned, keys_of(all));
  EXPECT_THROW((void)wide.scan("s:", {.keys_only = true}).begin()->value(), riftkv::Failure);
  std::size_t found = 0;
  for (const riftkv::Item& item : *wide.multi_get({"s:1000", "s:none", "s:1299"})) found += item.found() ? 1U : 0U;
  EXPECT_EQ(found, 2U);
  EXPECT_EQ(*wide.del_range(Range::between("s:1100", "s:1200")), 100U);
  EXPECT_EQ(*wide.del_range(Range::prefix("s:")), 200U);
}

TEST_F(Sdk, ALoadListsThePairsThatAreNotWritten) {
  const auto answer = open("bank").put_all({{"l:1", "v"}, {"", "v"}, {"l:2", "v"}});
  EXPECT_TRUE(answer.is_unknown()) << "some are written";
  ASSERT_EQ(answer.error().unwritten.size(), 1U);
  EXPECT_EQ(answer.error().unwritten[0].index, 1U);
}

TEST_F(Sdk, AWatchGoesOnFromItsPositionInAnotherClient) {
  const auto wide = open("wide");
  std::string position;
  {
    const riftkv::Watch watch = *wide.watch(Range::prefix("w:"));
    EXPECT_TRUE(watch.next(10ms)->events.empty());
    wide.put_all(pairs("w:a", 20)).or_throw();
    EXPECT_EQ(changed(watch, 20), keys_of(pairs("w:a", 20)));
    position = watch.position();
  }
  wide.put_all(pairs("w:b", 20)).or_throw();
  EXPECT_EQ(changed(*open("wide").watch(Range::prefix("w:"), {.position = position}), 20), keys_of(pairs("w:b", 20)));
  EXPECT_EQ(open("bank").watch(Range::all(), {.position = position})->next().code(), riftkv::Code::invalid);
  EXPECT_EQ(open("carts").watch(Range::all()).code(), riftkv::Code::unsupported);
}

TEST_F(Sdk, AWatchThatIsReadLateMissesNothing) {
  const auto wide = open("wide");
  const riftkv::Watch watch = *wide.watch(Range::prefix("late:"));
  const riftkv::Pairs all = pairs("late:", 100, std::string(100 * limits::kibi, 'v'));
  wide.put_all(all).or_throw();
  EXPECT_EQ(changed(watch, all.size()), keys_of(all));
}

TEST_F(Sdk, ALockFencesItsEarlierHolder) {
  const auto bank = open("bank");
  const riftkv::Lock first = *bank.lock("lock", {.holder = "first"});
  EXPECT_EQ(bank.lock("lock").error().current.at(0).value(), "first");
  EXPECT_TRUE(bank.txn().if_held(first).put("guarded", "1").commit().is_done());
  first.release().or_throw();
  EXPECT_TRUE(first.is_lost());
  const riftkv::Lock second = *bank.lock("lock");
  EXPECT_GT(second.fence(), first.fence());
  EXPECT_EQ(bank.txn().if_held(first).put("guarded", "2").commit().code(), riftkv::Code::condition_failed);
}

TEST_F(Sdk, ALockThatGoesAwayInACallbackIsReleased) {
  const auto bank = open("bank");
  auto held = std::make_shared<std::optional<riftkv::Lock>>(*bank.lock("dropped", {.lease = 10min}));
  bank.async_get("a").then([held](const riftkv::Answer<riftkv::Item>&) { held->reset(); });
  EXPECT_TRUE(bank.lock("dropped", {.wait = patience}).is_done());
}

TEST_F(Sdk, AnUnknownOutcomeIsSettledByResolveOrBySure) {
  const auto bank = riftkv::Client::connect({.endpoints = nodes_->addresses(), .deadline = 3s})->keyspace("bank");
  // The first write learns who leads, and the second connects to that node.
  for (int i = 0; i < 2; ++i) bank.put("u", "0", {.deadline = patience}).or_throw();
  for (const NodeId id : nodes_->ids()) ASSERT_TRUE(nodes_->supervisor().pause(id));
  auto sure = bank.async_add("u", 10, {.sure = true}).future();
  const auto unknown = bank.add("u", 1, {.deadline = 4s});
  for (const NodeId id : nodes_->ids()) ASSERT_TRUE(nodes_->supervisor().resume(id));
  ASSERT_TRUE(unknown.is_unknown()) << unknown.error().message();
  const auto resolved = unknown.resolve(patience);
  const auto settled = sure.get();
  ASSERT_FALSE(resolved.is_unknown()) << resolved.error().message();
  ASSERT_FALSE(settled.is_unknown()) << settled.error().message();
  EXPECT_EQ(bank.get("u", {.deadline = patience})->number(),
            (resolved.is_done() ? 1 : 0) + (settled.is_done() ? 10 : 0));
}

}  // namespace
}  // namespace rift::test::sdk_test
