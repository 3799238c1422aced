#include "chaos/load/load.h"

#include <set>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "map_store.h"

namespace rift::chaos::load {
namespace {

using history::Kind;
using history::Operation;
using std::chrono::milliseconds;
using std::chrono::seconds;

Clients clients(const std::string& keyspace, Mode mode = Mode::cp) {
  Clients made;
  made.keyspace = keyspace;
  made.mode = mode;
  return made;
}

LoadOptions story() {
  LoadOptions options{.seed = 42, .nodes = {NodeId(1), NodeId(2), NodeId(3), NodeId(4), NodeId(5)}};
  options.keyspaces = {clients("bank"), clients("carts", Mode::ap)};
  options.length = seconds(10);
  return options;
}

// Runs the load against a map and returns its history.
std::vector<Operation> run(const LoadOptions& options, Duration still_after = std::chrono::hours(1)) {
  Recorder recorder;
  MapStore store;
  const auto load = MUST(Load::create(options, recorder, store));
  while (const auto due = load->next_due()) {
    if (due->time_since_epoch() >= still_after) load->hold_still();
    store.now = *due;
    load->run_due(*due);
  }
  EXPECT_EQ(load->open_count(), 0U);
  return recorder.take().operations;
}

bool is_new_key(const Operation& op) { return op.key.view().starts_with('s'); }

TEST(Load, RunsAnOpenLoopOfTwentyOperationsASecondForEachClient) {
  const auto operations = run(story());
  EXPECT_EQ(operations.size(), 5U * 2 * 2 * 20 * 10);
  std::map<std::uint64_t, Time> last;
  for (const Operation& op : operations) {
    if (last.contains(op.client)) {
      EXPECT_EQ(op.scheduled - last[op.client], milliseconds(50));
    }
    last[op.client] = op.scheduled;
  }
  EXPECT_EQ(last.size(), 20U);
  EXPECT_EQ(last.size(), story().client_count());
}

TEST(Load, DoesTheSameInBothKeyspacesAndForTheSameSeed) {
  const auto of = [](const std::vector<Operation>& operations, std::string_view keyspace) {
    std::vector<std::tuple<Time, NodeId, Kind, std::string>> done;
    for (const Operation& op : operations) {
      if (op.keyspace == keyspace) done.emplace_back(op.scheduled, op.node, op.kind, op.key.str());
    }
    return done;
  };
  const auto operations = run(story());
  EXPECT_EQ(of(operations, "bank"), of(operations, "carts"));
  EXPECT_EQ(of(operations, "bank"), of(run(story()), "bank"));
}

TEST(Load, WritesUniqueValuesHalfOfTheTime) {
  std::set<std::string> values;
  std::size_t writes = 0;
  const auto operations = run(story());
  for (const Operation& op : operations) {
    if (op.kind == Kind::read) continue;
    ++writes;
    values.insert(op.value->str());
  }
  EXPECT_EQ(values.size(), writes);
  EXPECT_NEAR(static_cast<double>(writes) / static_cast<double>(operations.size()), 0.5, 0.03);
}

TEST(Load, GivesAShareOfTheWritesKeysOfTheirOwnAndReadsTheirLevel) {
  LoadOptions options = story();
  options.keyspaces[0].level = Level::majority;
  options.keyspaces[0].read_level = Level::one;
  for (Clients& one : options.keyspaces) one.new_key_share = 0.25;
  std::map<std::string, std::size_t> new_keys;
  std::size_t writes = 0;
  for (const Operation& op : run(options)) {
    const bool is_read = op.kind == Kind::read;
    if (op.keyspace == "bank") {
      EXPECT_EQ(op.level, is_read ? Level::one : Level::majority);
    }
    writes += is_read ? 0 : 1;
    if (is_new_key(op)) ++new_keys[op.key.str()];
  }
  EXPECT_NEAR(static_cast<double>(new_keys.size()) / static_cast<double>(writes), 0.25, 0.03);
  for (const auto& [key, times] : new_keys) EXPECT_EQ(times, 1U) << key;
}

TEST(Load, OfUniqueWritesReadsOnlyWhatItWrote) {
  for (const double writes : {1.0, 0.5}) {
    LoadOptions options = story();
    for (Clients& one : options.keyspaces) one.new_key_share = 1, one.write_share = writes;
    std::size_t reads = 0, found = 0;
    for (const Operation& op : run(options, seconds(5))) {
      reads += op.kind == Kind::read ? 1 : 0;
      found += op.kind == Kind::read && op.value ? 1 : 0;
    }
    EXPECT_EQ(reads > 0, writes < 1);
    EXPECT_EQ(found, reads);
  }
}

TEST(Load, WritesSomeKeysOnceInEverySecondOfEveryWorkload) {
  for (const Workload workload : all_workloads()) {
    LoadOptions options = story();
    options.workload = workload;
    options.keyspaces = {clients("bank")};
    options.keyspaces[0].write_once_share = 0.1;
    std::set<std::string> keys;
    std::set<std::int64_t> times;
    for (const Operation& op : run(options)) {
      if (!op.key.view().starts_with("once:")) continue;
      EXPECT_TRUE(history::is_done_write(op) && keys.insert(op.key.str()).second) << op.key.view();
      times.insert(op.scheduled.time_since_epoch() / seconds(1));
    }
    EXPECT_EQ(times.size(), 10U) << to_string(workload);
  }
}

TEST(Load, LetsThoseWhoWriteAtOnceRaceForOneKey) {
  LoadOptions options = story();
  options.length = seconds(35);
  for (Clients& one : options.keyspaces) one.new_key_share = 0.5, one.new_key_period = milliseconds(5);
  std::map<std::string, std::vector<Time>> races;
  for (const Operation& op : run(options)) {
    if (op.keyspace == "bank" && is_new_key(op)) races[op.key.str()].push_back(op.scheduled);
  }
  std::size_t raced = 0;
  for (const auto& [key, times] : races) {
    EXPECT_LT(times.back() - times.front(), milliseconds(5)) << key;
    raced += times.size() > 1 ? 1 : 0;
  }
  EXPECT_GT(raced, 100U);
}

TEST(Load, LetsSomeKeysRestOnceAsked) {
  std::map<bool, std::size_t> writes, reads;  // before and after hold_still()
  for (const Operation& op : run(story(), seconds(5))) {
    if (is_resting(op.key)) ++(op.kind == Kind::read ? reads : writes)[op.scheduled >= Time(seconds(5))];
  }
  EXPECT_GT(writes[false], 100U);
  EXPECT_EQ(writes[true], 0U);
  EXPECT_GT(reads[true], 100U);
}

TEST(Load, LetsClientsRoam) {
  LoadOptions options = story();
  options.roaming_clients = 3;
  std::map<std::uint64_t, std::set<NodeId>> nodes;
  for (const Operation& op : run(options)) nodes[op.client].insert(op.node);
  const auto roaming =
      std::count_if(nodes.begin(), nodes.end(), [](const auto& one) { return one.second.size() == 5; });
  EXPECT_EQ(roaming, 6);  // three in each keyspace
  EXPECT_EQ(nodes.size(), 26U);
}

TEST(Load, EndsEarlierIfToldSo) {
  Recorder recorder;
  MapStore store;
  const auto load = MUST(Load::create(story(), recorder, store));
  load->run_due(Time(seconds(1)));
  load->end_at(Time(seconds(1)));
  EXPECT_FALSE(load->next_due().has_value());
}

TEST(Load, KeepsTheOpenLoopWhileTheStoreIsSilentUpToABound) {
  LoadOptions options = story();
  options.nodes = {NodeId(1)};
  options.keyspaces = {clients("bank")};
  options.clients_per_node = 1;
  Recorder recorder;
  MapStore store;
  store.is_silent = true;
  const auto load = MUST(Load::create(options, recorder, store));
  load->run_due(Time(seconds(10)));
  EXPECT_FALSE(load->next_due().has_value());
  EXPECT_EQ(recorder.history().operations.size(), 200U);
  EXPECT_EQ(store.submitted, 44U);
  EXPECT_EQ(load->open_count(), 44U);
  EXPECT_EQ(recorder.history().operations.back().code, Code::overloaded);
  EXPECT_LT(recorder.history().operations.back().scheduled, recorder.history().operations.back().invoke);
  for (auto& done : store.pending) done(refuse({}, Code::timeout, "late"), Time(seconds(11)));
  EXPECT_EQ(load->open_count(), 0U);
}

TEST(Load, RefusesOptionsThatMakeNoLoad) {
  const auto refused = [](auto change) {
    LoadOptions options = story();
    change(options);
    Recorder recorder;
    MapStore store;
    const auto made = Load::create(options, recorder, store);
    return !made.has_value() && made.error().code == Code::invalid;
  };
  EXPECT_FALSE(refused([](LoadOptions&) {}));
  EXPECT_TRUE(refused([](LoadOptions& o) { o.nodes.clear(); }));
  EXPECT_TRUE(refused([](LoadOptions& o) { o.keyspaces.clear(); }));
  EXPECT_TRUE(refused([](LoadOptions& o) { o.clients_per_node = 0; }));
  EXPECT_TRUE(refused([](LoadOptions& o) { o.period = Duration::zero(); }));
  EXPECT_TRUE(refused([](LoadOptions& o) { o.length = Duration::zero(); }));
  EXPECT_TRUE(refused([](LoadOptions& o) { o.workload = Workload::cas; }));  // not in ap
  EXPECT_TRUE(refused([](LoadOptions& o) { o.keyspaces[0].keys = 0; }));
  EXPECT_TRUE(refused([](LoadOptions& o) { o.keyspaces[0].timeout = Duration::zero(); }));
  EXPECT_TRUE(refused([](LoadOptions& o) { o.keyspaces[0].write_share = 1.5; }));
  EXPECT_TRUE(refused([](LoadOptions& o) { o.keyspaces[0].new_key_share = 1.5; }));
  EXPECT_TRUE(refused([](LoadOptions& o) { o.keyspaces[0].new_key_period = -milliseconds(1); }));
  EXPECT_TRUE(refused([](LoadOptions& o) { o.keyspaces[0].cas_share = -1; }));
}

}  // namespace
}  // namespace rift::chaos::load
