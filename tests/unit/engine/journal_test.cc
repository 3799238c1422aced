#include "engine/journal.h"

#include <map>

#include "base/rng.h"
#include "tests/unit/engine/store.h"

namespace rift::engine {
namespace {

using Contents = std::map<std::string, std::string>;
using Operation = env::WriteBatch::Kind;
constexpr env::Table journaled = env::Table::state_cp;

void apply_to(Contents& contents, const env::WriteBatch& batch) {
  for (std::size_t i = 0; i < batch.size(); ++i) {
    const auto entry = batch.at(i);
    if (entry.table != journaled) continue;
    if (entry.kind == Operation::put) contents[std::string(entry.key)] = entry.value;
    if (entry.kind == Operation::erase) contents.erase(std::string(entry.key));
    if (entry.kind == Operation::erase_range)
      std::erase_if(contents, [&](const auto& row) { return row.first >= entry.key && row.first < entry.value; });
  }
}

std::string any_key(Rng& rng) { return std::to_string(100 + rng.below(300)); }

// Small and large values, erases and ranges meet on the same keys. Some go to other tables.
env::WriteBatch any_batch(Rng& rng) {
  env::WriteBatch batch;
  for (std::uint64_t left = 1 + rng.below(8); left > 0; --left) {
    const env::Table table = rng.below(4) == 0 ? static_cast<env::Table>(rng.below(env::table_count)) : journaled;
    const std::string key = any_key(rng);
    const std::uint64_t kind = rng.below(40);
    if (kind == 0) {
      batch.erase_range(table, key, std::to_string(std::stoul(key) + rng.below(20) - 2));
    } else if (kind < 8) {
      batch.erase(table, key);
    } else {
      batch.put(table, key, std::to_string(rng.next()) + std::string(kind < 12 ? 2000 : 0, 'x'));
    }
  }
  return batch;
}

// What RocksDB would hold.
struct JournaledDisk {
  void write(const Journal::Plan& plan, std::uint64_t number) {
    apply_to(rows, plan.moved);
    apply_to(rows, plan.direct);
    rows_written += plan.moved.size() + plan.direct.size();
    if (!plan.record.empty()) records[number] = plan.record;
    records.erase(records.begin(), records.lower_bound(plan.obsolete_before));
  }
  Contents through(const Journal& journal) const {
    Contents seen = rows;
    for (const auto& [key, row] : journal.waiting(journaled).rows()) {
      seen[key] = row.value.view();
      if (row.is_erased) seen.erase(key);
    }
    return seen;
  }
  std::unique_ptr<Journal> recover() const {
    auto journal = std::make_unique<Journal>(8000);
    for (const auto& [number, record] : records) MUST(journal->replay(record));
    return journal;
  }
  Contents rows;
  std::map<std::uint64_t, std::string> records;
  std::size_t rows_written = 0;
};

TEST(Journal, ACrashAfterAnyBatchKeepsAllBatchesSoFar) {
  Rng rng(1);
  JournaledDisk disk;
  Contents expected;
  auto journal = disk.recover();
  for (std::uint64_t number = 1; number < 2000;) {
    const env::WriteBatch batch = any_batch(rng);
    const auto& plan =
        journal->plan(batch, {.number = number, .drains = number % 400 > 380, .spare_bytes_max = rng.below(1500)});
    if (rng.below(10) == 0) continue;  // the disk refuses it
    disk.write(plan, number++);
    journal->commit(batch);
    apply_to(expected, batch);
    auto recovered = disk.recover();
    ASSERT_TRUE(disk.through(*journal) == expected) << number;
    ASSERT_TRUE(disk.through(*recovered) == expected) << number;
    ASSERT_LT(disk.records.size(), 150U);
    if (rng.below(150) == 0) journal = std::move(recovered);
  }
}

TEST(Journal, FewOverwritesAndCompactedEntriesReachTheTables) {
  JournaledDisk disk;
  const auto journal = disk.recover();
  for (std::uint64_t number = 1000; number < 2000; ++number) {
    env::WriteBatch batch;
    batch.put(journaled, "hot", std::to_string(number));
    batch.put(env::Table::log, std::to_string(number), "entry");
    if (number % 25 == 0) batch.erase_range(env::Table::log, "0", std::to_string(number));
    disk.write(journal->plan(batch, {.number = number, .spare_bytes_max = limits::mebi}), number);
    journal->commit(batch);
  }
  EXPECT_TRUE(disk.rows.contains("hot"));
  EXPECT_LT(disk.rows_written, 200U);
}

TEST(Journal, RowsThatAreNotOverwrittenBypassItForAWhile) {
  Journal journal(SIZE_MAX);
  JournaledDisk disk;
  std::uint64_t number = 0;
  env::WriteBatch batch;
  do {
    ASSERT_LT(++number, 100U);
    batch.clear();
    for (std::uint64_t i = 0; i < 1000; ++i) batch.put(journaled, std::to_string(i * 1000 + number), Bytes("v"));
    disk.write(journal.plan(batch, {.number = number, .spare_bytes_max = UINT64_MAX}), number);
    journal.commit(batch);
  } while (!journal.is_empty());
  EXPECT_EQ(disk.rows.size(), 1000 * number);
  EXPECT_TRUE(disk.records.empty());
  while (journal.plan(batch, {.number = ++number}).record.empty() && number < 3000) journal.commit(batch);
  EXPECT_GT(number, 2000U);
  EXPECT_LT(number, 3000U);
}

TEST(Journal, ARecordHasFixedBytesAndNoOthersAreReplayed) {
  env::WriteBatch batch;
  batch.put_tombstone(journaled, "k", "vv");
  const std::string record = Journal(100).plan(batch, {.number = 1}).record;
  EXPECT_EQ(record, std::string("\x21\0\0\1\0\0\0\2kvv", 11));
  for (std::size_t size = 1; size < record.size(); ++size) EXPECT_FALSE(Journal(100).replay(record.substr(0, size)));
  for (const char head : {'\x25', '\x61'}) EXPECT_FALSE(Journal(100).replay(head + record.substr(1)));
}

Contents read_in_pages(env::Reader& reader) {
  Contents all;
  for (env::Range rest;;) {
    const auto page = MUST(reader.scan(journaled, rest, 7, 3000));
    if (page.empty()) return all;
    for (const auto& [key, value] : page) all[key] = value.view();
    rest.first = page.back().key + '\0';
  }
}

TEST_F(Store, ReadsSnapshotsAndACrashedCopySeeWaitingRows) {
  Options small = options();
  small.journal_bytes = 8000;
  engine_ = MUST(RocksEngine::create(small));
  Rng rng(2);
  Contents expected;
  for (int round = 0; round < 40; ++round) {
    const auto snapshot = engine_->pin();
    const Contents before = expected;
    for (int i = 0; i < 17; ++i) {
      const env::WriteBatch batch = any_batch(rng);
      MUST(engine_->apply(batch));
      apply_to(expected, batch);
    }
    ASSERT_TRUE(read_in_pages(*engine_) == expected);
    ASSERT_TRUE(read_in_pages(*snapshot) == before);
    const std::string key = any_key(rng);
    EXPECT_EQ(get(journaled, key), expected.contains(key) ? expected[key] : "(absent)");
    EXPECT_EQ(MUST(snapshot->get(journaled, key)).has_value(), before.contains(key));
    for (const auto& found : engine_->get_many(journaled, {key, any_key(rng), key}))
      EXPECT_EQ(found.value, MUST(engine_->get(journaled, found.key)));
  }
  std::filesystem::copy(root_ / "db", root_ / "crashed");
  for (const char* name : {"crashed", "db"}) {
    close();
    open(name);
    EXPECT_TRUE(read_in_pages(*engine_) == expected) << name;
  }
}

}  // namespace
}  // namespace rift::engine
