// The cp state machine with large values, on the real engine. The model applies the same log and
// keeps all records whole, as older releases do.
#include <gtest/gtest.h>

#include <set>

#include "cp/repair/state_scan.h"
#include "cp/snapshot/snapshot_reader.h"
#include "cp/storage/recovery.h"
#include "cp/storage/stored_log.h"
#include "cp/watch/history_page.h"
#include "tests/contract/small_store.h"
#include "tests/kit/noise.h"
#include "tests/unit/cp/apply_bench.h"

namespace rift::cp {
namespace {

using env::Table;
using Rows = std::vector<env::KeyValue>;
constexpr Space space{.partition = PartitionId(7)};  // that of ApplyBench
constexpr std::uint64_t key_count = 8;

wire::Command prepare_of(std::uint64_t id, wire::Command txn) {
  txn.verb = Verb::two_phase;
  txn.value = wire::encode(wire::TxnMessage{.id = {1, id}, .home = PartitionId(9), .patience = seconds(1)});
  return txn;
}

wire::Command finish_of(const OpenTxn& txn, wire::TxnBranch branch) {
  return command_of(Verb::two_phase, "",
                    wire::encode(wire::TxnMessage{.phase = wire::TxnPhase::finish,
                                                  .id = txn.record.id,
                                                  .branch = branch,
                                                  .participants = {{space.partition, txn.record.index, "k"}}}));
}

class Twins {
 public:
  Twins(std::uint64_t seed, Recorder& marks) : random(seed), store(random.fork(), marks), marks_(marks) {
    model.applier().set_large_value_threshold(SIZE_MAX);
  }

  // Opens the store, and applies again what it has lost.
  void start() {
    MUST(store.open());
    load();
    while (applier_->index() < model.applied().index) {
      marks_.mark("replay");
      apply_next();
    }
  }
  void load() {
    in_turn([&](Turn& turn) { applier_ = MUST(load_applier(space, {}, turn)); });
  }
  void in_turn(const std::function<void(Turn&)>& work) {
    TurnOutput output;
    Turn turn({.now = {}, .reader = *store, .random = random, .log = store.options.log, .recorder = &marks_}, output);
    work(turn);
    store->pressure();
    MUST(store->apply(output.batch));
  }
  void apply(const std::vector<wire::Command>& commands) {
    log_.push_back({.term = Term(1),
                    .index = next(model.applied().index),
                    .kind = raft::EntryKind::command,
                    .log_time = seconds(log_.size()),
                    .payload = wire::encode_commands(commands)});
    const auto expected = model.apply_entry(log_.back());
    const auto results = apply_next();
    for (std::size_t i = 0; i < expected.size(); ++i) {
      EXPECT_EQ(results[i].code, expected[i].code);
      EXPECT_TRUE(results[i].value == expected[i].value && results[i].results == expected[i].results);
    }
    EXPECT_EQ(applier_->applied(), model.applied());  // with the state hash
    EXPECT_EQ(applier_->malformed(), 0U);
  }

  Result<Rows> snapshot() {
    Rows rows;
    for (SnapshotReader reader(space, store->pin(), {.chunk_bytes = 2000}); !reader.is_at_end();) {
      const auto chunk = TRY(reader.next());
      for (const auto& record : chunk.records) rows.push_back({state_.first + record.key.to_string(), record.value});
    }
    return rows;
  }
  void install_snapshot_of_model() {
    in_turn([&](Turn& turn) {
      turn.erase_range(Table::state_cp, state_.first, state_.last);
      for (const auto& row : rows_of(model.store(), state_)) turn.put(Table::state_cp, row.key, row.value);
    });
    load();
  }
  Rows large_values() { return rows_of(*store, {records_.last, state_.last}); }

  void check() {
    const auto rows = snapshot();
    ASSERT_TRUE(rows.has_value()) << rows.error().detail;
    EXPECT_TRUE(*rows == rows_of(model.store(), state_));
    std::set<std::string> used;
    for (const auto& row : rows_of(*store, records_)) {
      const auto parts = MUST(parts_of(row.value));
      for (const auto& ref : parts.refs) used.insert(wire::cp_large_value_key(row.key, ref.index, ref.number));
    }
    EXPECT_EQ(large_values().size(), used.size()) << "a large value has leaked";
    in_turn([&](Turn& turn) { check_reads(turn); });
  }

  Rng random;
  contract::SmallStore store;
  ApplyBench model;
  std::size_t threshold = HistoryLimits().large_value_bytes_min;

 private:
  static Rows rows_of(env::Reader& reader, const env::Range& range) {
    return MUST(reader.scan(Table::state_cp, range, SIZE_MAX, SIZE_MAX));
  }
  std::vector<Applied> apply_next() {
    std::vector<Applied> results;
    applier_->set_large_value_threshold(threshold);
    in_turn([&](Turn& turn) {
      const raft::Entry& entry = log_[applier_->index().value()];
      put_entry(space, entry, turn);
      const auto applied = MUST(applier_->apply(entry, turn));
      results.assign(applied.begin(), applied.end());
      applier_->finish(turn);
    });
    return results;
  }
  void check_reads(Turn& turn) {
    for (std::uint64_t key = 0; key < key_count; ++key) {
      auto value = MUST(read_value(space, std::to_string(key), turn));
      if (value) value->ref.reset();
      EXPECT_TRUE(value == model.value(std::to_string(key)));
    }
    std::vector<Bytes> expected;
    std::vector<Bytes> watched;
    for (const auto& event : model.history()) expected.push_back(event.value);
    for (Revision from = next(model.applied().swept); from <= model.applied().revision;) {
      const HistoryPage page = MUST(read_history(space, from, model.applied().revision, 2000, turn));
      for (const Event& event : page.events) watched.push_back(event.value);
      from = page.next;
    }
    EXPECT_TRUE(watched == expected);
  }

  const env::Range state_ = wire::state_range(space.partition, space.generation);
  const env::Range records_ = wire::cp_record_range(space.partition, space.generation);
  Recorder& marks_;
  std::vector<raft::Entry> log_;
  std::optional<Applier> applier_;
};

// There are few values, so that conditions hold and the steps of an intent repeat them.
wire::Command draw_command(Twins& twins) {
  Rng& random = twins.random;
  const auto draw_key = [&] { return std::to_string(random.below(key_count)); };
  const auto draw_value = [&] { return std::string(98 + random.below(6), '0'); };
  const auto draw_steps = [&] {
    std::vector<Step> steps(1 + random.below(3));
    for (Step& step : steps) {
      step = step_of(std::array{Verb::put, Verb::put, Verb::del, Verb::get}[random.below(4)], "");
      step.key = draw_key();
      if (step.verb == Verb::put) step.value = draw_value();
    }
    return steps;
  };
  const std::string key = draw_key();
  const std::string value = draw_value();
  const Compare compare = compare_of(key, Condition::Kind::value, 0, draw_value());
  wire::Command txn = txn_of({compare}, draw_steps());
  txn.operands->else_steps = draw_steps();
  wire::Command bulk = txn_of({}, {step_of(Verb::put, key, value)});
  bulk.operands->is_bulk = true;
  wire::Command cas = command_of(Verb::cas, key, value);
  cas.condition = compare.condition;
  const auto& open = twins.model.applier().txns().open();
  if (!open.empty() && random.chance(0.3))
    return finish_of(open.begin()->second, static_cast<wire::TxnBranch>(random.below(3)));
  const std::uint64_t revision = twins.model.applied().revision.value();
  const std::vector<wire::Command> all = {put_of(key, value),
                                          put_of(key, value, seconds(3)),
                                          del_of(key),
                                          del_range_of(key, "8"),
                                          increment_of(key, 1),
                                          lock_of("0", value),
                                          unlock_of("0", value),
                                          expire_of(),
                                          cas,
                                          txn,
                                          bulk,
                                          prepare_of(random.next(), txn),
                                          prepare_of(random.next(), bulk),
                                          compact_of(revision - std::min(revision, random.below(4)))};
  return all[random.below(all.size())];
}

TEST(LargeValues, AgreeWithWholeRecordsThroughCrashesAndNeverLeak) {
  const auto [first, last] = contract::engine_seeds(4);
  Recorder marks;
  for (std::uint64_t seed = first; seed <= last && !HasFailure(); ++seed) {
    SCOPED_TRACE("RIFT_ENGINE_SEEDS=" + std::to_string(seed));
    Twins twins(seed, marks);
    Rng& random = twins.random;
    twins.start();
    for (int step = 0; step < 500 && !HasFailure(); ++step) {
      twins.threshold = 99 + random.below(4);
      std::vector<wire::Command> commands(1 + random.below(4));
      for (wire::Command& command : commands) command = draw_command(twins);
      twins.apply(commands);
      if (random.chance(0.1)) twins.load();
      if (random.chance(0.01)) twins.install_snapshot_of_model();
      if (random.chance(0.01)) twins.store->reclaim();
      if (random.chance(0.02)) {
        const double kept = random.unit();
        twins.store.crash(
            [&](std::uint64_t bytes) { return static_cast<std::uint64_t>(kept * static_cast<double>(bytes)); });
        twins.start();
      }
      twins.check();
    }
  }
  if (HasFailure() || last - first < 3) return;
  for (const char* mark :
       {"replay", "flush", "cp.large_value_committed", "cp.large_value_replaced", "cp.large_value_swept"})
    EXPECT_TRUE(marks.marks().contains(mark)) << mark << " was not reached";
}

// With the thresholds of a node, and without a flush.
struct RealSizes : testing::Test {
  RealSizes() {
    twins.store.options.thresholds = {.garbage_check_interval = std::chrono::hours(1)};
    twins.store.options.log_memtable_bytes = twins.store.options.memtable_bytes = 16 * limits::mebi;
    twins.start();
  }
  std::uint64_t file_bytes(const std::string& extension) const {
    std::uint64_t bytes = 0;
    for (const auto& file : std::filesystem::directory_iterator(twins.store.options.path))
      bytes += file.path().extension() == extension ? file.file_size() : 0;
    return bytes;
  }
  std::string noise(std::size_t size) { return rift::noise(twins.random, size); }
  void compact() {
    twins.apply({compact_of(twins.model.applied().revision.value())});
    while (twins.model.applier().is_sweeping()) twins.apply({});
  }

  Recorder marks;
  Twins twins{1, marks};
};

TEST_F(RealSizes, AValuePassesTheWalTwiceAndItsSpaceIsFreed) {
  constexpr std::size_t size = 128 * limits::kibi;
  const auto txn = [&] { return txn_of({}, {step_of(Verb::put, "1", noise(size))}); };
  twins.apply({put_of("1", noise(size))});
  twins.apply({put_of("1", noise(size))});
  compact();
  twins.apply({txn()});
  twins.apply({prepare_of(1, txn())});
  twins.load();
  twins.apply({finish_of(twins.model.applier().txns().open().begin()->second, wire::TxnBranch::then_steps)});
  ASSERT_EQ(twins.model.value("1")->version, 4U);
  EXPECT_EQ(file_bytes(".log") / size, 2U * 4);
  twins.check();

  twins.apply({del_of("1")});
  compact();
  twins.in_turn([](Turn& turn) { turn.erase_range(Table::log, "", "\xff"); });
  ASSERT_TRUE(twins.store.reclaim());
  EXPECT_LT(twins.store->reclaiming().stored_bytes, size);
}

// A range delete, a history record and a sweep must end where those of an older release end.
TEST_F(RealSizes, LimitsCountWholeRecords) {
  const std::string value(300 * limits::kibi, 'v');
  for (int i = 0; i < 6; ++i) {
    const std::string key = std::to_string(i);
    twins.apply({put_of(key, value), put_of(key + "a", value), put_of(key + "b", value)});
  }
  const auto data = wire::cp_data_range(space.partition, space.generation);
  EXPECT_EQ(MUST(scan_whole(*twins.store, Table::state_cp, data, 100, limits::mebi)).size(), 4U);
  twins.in_turn([](Turn& turn) {
    EXPECT_EQ(MUST(read_history(space, Revision(1), Revision(18), limits::mebi, turn)).events.size(), 4U);
  });
  twins.apply({del_range_of("0", "9")});
  EXPECT_TRUE(is_live(twins.model.value("5")));
  twins.check();
  compact();
  twins.check();
}

TEST_F(RealSizes, ADamagedOrMissingValueIsNeitherServedNorSentAndCostsOneKey) {
  twins.apply({put_of("1", noise(twins.threshold))});
  twins.apply({put_of("2", noise(twins.threshold))});
  const std::string key = twins.large_values().at(0).key;
  for (const bool is_missing : {false, true}) {
    twins.in_turn([&](Turn& turn) {
      is_missing ? turn.erase(Table::state_cp, key) : turn.put(Table::state_cp, key, noise(twins.threshold));
    });
    EXPECT_FALSE(twins.snapshot().has_value());
    twins.in_turn([](Turn& turn) {
      EXPECT_FALSE(read_value(space, "1", turn).has_value());
      EXPECT_FALSE(read_history(space, Revision(1), Revision(2), limits::mebi, turn).has_value());
      EXPECT_FALSE(check_state_page(space, "", turn).has_value());
    });
  }
  twins.in_turn([](Turn& turn) { EXPECT_EQ(MUST(set_unreadable_aside(space, turn)), std::set<std::string>{"1"}); });
  EXPECT_TRUE(twins.snapshot().has_value());
}

TEST_F(RealSizes, TheValueOfARowThatIsSetAsideIsKept) {
  const std::string value = noise(twins.threshold);
  twins.apply({put_of("1", value)});
  twins.in_turn([&](Turn& turn) {
    turn.put(Table::state_cp, wire::cp_data_key(space.partition, space.generation, "1"), "damaged");
    MUST(set_unreadable_aside(space, turn));
    const Rows aside = MUST(turn.scan(Table::meta, {}, SIZE_MAX, SIZE_MAX));
    EXPECT_NE(aside.back().value.view().find(value), ByteView::npos);
  });
}

TEST(LargeValues, ALeaderWithWholeRowsKnowsOfTheirDeletes) {
  for (const wire::Command& del : {del_of("1"), del_range_of("0", "9")}) {
    ApplyBench bench;
    bench.applier().set_large_value_threshold(SIZE_MAX);
    bench.apply({put_of("1", std::string(32 * limits::kibi, 'v'))});
    bench.restart();
    bench.apply({del});
    EXPECT_EQ(bench.applier().newest_deleted_value(), Revision(1));
  }
}

TEST(LargeValues, AShortPageReadsFewRows) {
  struct Counting : env::Reader {
    Result<std::optional<Bytes>> get(Table table, ByteView key) override { return bench.store().get(table, key); }
    Result<Rows> scan(Table table, const env::Range& range, std::size_t keys_max, std::size_t bytes_max) override {
      auto page = bench.store().scan(table, range, keys_max, bytes_max);
      rows += page->size();
      return page;
    }
    ApplyBench bench;
    std::size_t rows = 0;
  } reader;
  for (int i = 0; i < 50; ++i) reader.bench.apply({put_of(std::to_string(i), std::string(32 * limits::kibi, 'v'))});
  MUST(scan_whole(reader, Table::state_cp, {}, 4096, 64 * limits::kibi));
  EXPECT_LT(reader.rows, 10U);
}

}  // namespace
}  // namespace rift::cp
