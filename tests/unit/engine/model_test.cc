// The real engine against a model, through restarts, crashes, a full disk and damaged files. The
// seed decides the thresholds and the operations, but not the timing of RocksDB's threads.
#include "tests/unit/engine/model.h"

#include <algorithm>
#include <deque>
#include <fstream>

#include "base/assert_note.h"
#include "tests/contract/small_store.h"

namespace rift::engine {
namespace {

using contract::SmallStore;

// Changes one byte of a random table file or blob file, as long as it exists.
class Blemish {
 public:
  Blemish(const std::string& directory, Rng& random) {
    std::vector<std::filesystem::path> files;
    const char* kind = random.chance(0.8) ? ".sst" : ".blob";
    for (const auto& entry : std::filesystem::directory_iterator(directory)) {
      if (entry.path().extension() == kind) files.push_back(entry.path());
    }
    if (files.empty()) return;
    std::ranges::sort(files);
    file_.open(files[random.below(files.size())], std::ios::in | std::ios::out | std::ios::binary | std::ios::ate);
    const auto size = static_cast<std::uint64_t>(std::max<std::streamoff>(file_.tellg(), 1));
    offset_ = random.chance(0.2) ? 0 : static_cast<std::streamoff>(random.below(size));
    flip();
  }
  ~Blemish() { flip(); }

 private:
  void flip() {
    const int byte = file_.seekg(offset_).get();
    file_.seekp(offset_).put(static_cast<char>(byte ^ 0x10)).flush();
  }
  std::fstream file_;
  std::streamoff offset_ = 0;
};

// Damages a copy of a store. Each read must be right or fail, and a salvage must name all keys
// that it loses.
class DamageTrial {
 public:
  DamageTrial(SmallStore& original, const Model& model, Rng random, Recorder& marks)
      : model_(model), random_(random), marks_(marks), store_(random_.fork(), marks), traffic_(random_.fork(), {}) {
    MUST(original->faults()->copy_as_crashed(store_.options.path, SmallStore::keeps_all));
    store_.options.level_bytes = original.options.level_bytes;
    store_.options.on_fatal = [](const Error& error) { EXPECT_EQ(error.code, Code::corruption) << error.detail; };
    store_.options.thresholds.garbage_check_interval = std::chrono::hours(1);
  }
  void run() {
    if (const Blemish before_the_start(store_.options.path, random_); succeeds(store_.open())) read_all();
    MUST(store_.open());
    for (int i = 0; i < 12; ++i) damage_while_open();
    for (std::size_t i = 0; i < env::table_count; ++i) MUST(traffic_.scan(*store_, model_, static_cast<env::Table>(i)));
    salvage();
  }

 private:
  static constexpr env::Table salvaged = env::Table::state_ap;

  bool succeeds(const Result<void>& result) {
    if (result) return true;
    EXPECT_EQ(result.error().code, Code::corruption) << result.error().detail;
    marks_.mark("damage_reported");
    return false;
  }
  void read_all() {
    const auto snapshot = store_->pin();
    for (std::size_t i = 0; i < env::table_count; ++i) {
      env::Reader& reader = random_.chance(0.5) ? *snapshot : static_cast<env::Reader&>(*store_);
      succeeds(traffic_.scan(reader, model_, static_cast<env::Table>(i)));
      succeeds(traffic_.read_some(*store_, model_));
    }
  }
  void damage_while_open() {
    const Blemish blemish(store_.options.path, random_);
    std::ignore = store_->reread(salvaged, "empties the block cache");
    read_all();
  }
  void salvage() {
    store_.close();
    std::deque<Blemish> blemishes;
    for (int i = 0; i < 3; ++i) blemishes.emplace_back(store_.options.path, random_);
    store_.options.salvage = {.gap_prefix = "gap/", .reopen = {}, .is_due = true};
    if (!succeeds(store_.open())) return;
    blemishes.clear();  // those of other tables
    const auto gaps = MUST(store_->scan(env::Table::meta, {"gap/", "gap0"}, SIZE_MAX, SIZE_MAX));
    for (std::uint64_t i = 0; i < Traffic::keys; ++i) {
      const std::string key = Traffic::key(i);
      const auto value = MUST(store_->get(salvaged, key));
      if (value == model_.get(salvaged, key)) continue;
      ASSERT_FALSE(value) << "the salvage has uncovered an old value of " << key;
      ASSERT_TRUE(std::ranges::any_of(gaps,
                                      [&](const env::KeyValue& gap) {
                                        return gap.key <= "gap/" + key && (gap.value.empty() || key < gap.value.view());
                                      }))
          << "the salvage has lost " << key << " in silence";
      ASSERT_TRUE(std::filesystem::exists(store_.options.path + "/damaged"));
      marks_.mark("salvage_gap");
    }
  }

  const Model& model_;
  Rng random_;
  Recorder& marks_;
  SmallStore store_;
  Traffic traffic_;
};

class ModelRun {
 public:
  ModelRun(std::uint64_t seed, Recorder& marks)
      : random_(seed),
        marks_(marks),
        store_(random_.fork(), marks),
        traffic_(random_.fork(), store_.options.thresholds) {}

  void run() {
    MUST(store_.open());
    for (int life = 0; life < 6 && !testing::Test::HasFailure(); ++life) {
      serve(random_.below(300));
      if (life == 3) fill_disk();
      ASSERT_TRUE(life != 2 || store_.reclaim());
      if (random_.chance(0.3)) store_->reclaim();  // it races with what follows
      serve(random_.below(40));
      if (random_.chance(0.6)) write_until_a_checkpoint();
      if (life > 0) DamageTrial(store_, model_, random_.fork(), marks_).run();
      restart();
    }
  }

 private:
  void serve(std::uint64_t batches) {
    std::unique_ptr<env::Snapshot> snapshot;
    Model pinned;
    for (; batches > 0 && !testing::Test::HasFailure(); --batches) {
      write();
      if (random_.chance(0.3)) MUST(traffic_.read_some(*store_, model_));
      if (random_.chance(0.05)) sync();
      if (!random_.chance(0.03)) continue;
      if (snapshot) {
        MUST(traffic_.read_some(*snapshot, pinned));
        expect_all(*std::exchange(snapshot, nullptr), pinned);
      } else {
        snapshot = store_->pin();
        pinned = model_;
      }
    }
  }
  void write() {
    if (store_->pressure() == env::Pressure::disk_full) marks_.mark("full_disk");
    env::WriteBatch batch = traffic_.batch();
    if (const auto applied = store_->apply(batch); !applied) {
      ASSERT_EQ(applied.error().code, Code::overloaded);
      ASSERT_TRUE(store_.board->disk().is_full);
      return;
    }
    model_.apply(batch);
    unsynced_[store_->stats().last_batch] = std::move(batch);
  }
  // The next checkpoint would hide a mistake of this one from a crash.
  void write_until_a_checkpoint() {
    const std::uint64_t before = store_->paths().of(Path::checkpoint);
    for (int i = 0; i < 100 && store_->paths().of(Path::checkpoint) == before; ++i) write();
  }
  void sync() {
    bool is_durable = false;
    store_->sync([&] { is_durable = true; });
    ASSERT_TRUE(store_.executor.run_until([&] { return is_durable; }));
    keep_until(UINT64_MAX);
  }
  void keep_until(std::uint64_t last) {
    for (const auto& [number, batch] : std::exchange(unsynced_, {})) {
      if (number <= last) durable_.apply(batch);
      if (number > last) marks_.mark("batches_lost");
    }
  }
  void fill_disk() {
    store_.board->set_disk({.is_full = true});
    ASSERT_TRUE(store_.idle_until([&] { return store_->space().is_full(); }));
    env::WriteBatch large = traffic_.batch();
    large.put(env::Table::log, "large", std::string(30 * limits::mebi, 'x'));
    ASSERT_FALSE(store_->apply(large));
    serve(30);
    if (random_.chance(0.5)) MUST(store_.open());
  }
  void restart() {
    const std::uint64_t kind = random_.below(4);
    const bool loses_power = kind >= 2;
    Rng tails = random_.fork();  // the number of files depends on timing
    if (kind == 1) store_.crash(SmallStore::keeps_all);
    if (loses_power) store_.crash([&](std::uint64_t unsynced) { return kind == 2 ? 0 : tails.below(unsynced + 1); });
    store_.board->set_disk({});
    MUST(store_.open());
    keep_until(loses_power ? store_->stats().last_batch : UINT64_MAX);
    model_ = durable_;
    expect_all(*store_, model_);
  }
  void expect_all(env::Reader& reader, const Model& model) {
    for (std::size_t i = 0; i < env::table_count; ++i) MUST(traffic_.scan(reader, model, static_cast<env::Table>(i)));
  }

  Rng random_;
  Recorder& marks_;
  SmallStore store_;
  Traffic traffic_;
  Model model_;
  Model durable_;
  std::map<std::uint64_t, env::WriteBatch> unsynced_;  // by their numbers
};

TEST(EngineModel, EveryReadIsRightOrReportsDamage) {
  const auto [first, last] = contract::engine_seeds(4);
  Recorder all;
  for (std::uint64_t seed = first; seed <= last && !HasFailure(); ++seed) {
    SCOPED_TRACE("RIFT_ENGINE_SEEDS=" + std::to_string(seed));
    const AssertNote note("RIFT_ENGINE_SEEDS=" + std::to_string(seed));
    ModelRun(seed, all).run();
  }
  if (HasFailure() || last - first < 3) return;
  std::vector<std::string> wanted = {"batches_lost", "full_disk", "damage_reported", "salvage_gap"};
  wanted.insert(wanted.end(), path_names.begin(), path_names.end());
  for (const std::string& mark : wanted) EXPECT_TRUE(all.marks().contains(mark)) << mark << " was not reached";
  for (const auto& [mark, count] : all.marks()) RecordProperty(mark, std::to_string(count));
}

}  // namespace
}  // namespace rift::engine
