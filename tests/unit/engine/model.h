// What a store must hold, and random writes and reads that compare a store with it.
#pragma once

#include <gtest/gtest.h>

#include <array>
#include <map>

#include "base/rng.h"
#include "engine/thresholds.h"
#include "env/storage.h"
#include "tests/kit/noise.h"

namespace rift::engine {

class Model {
 public:
  using Rows = std::map<std::string, Bytes, std::less<>>;

  void apply(const env::WriteBatch& batch) {
    for (std::size_t i = 0; i < batch.size(); ++i) {
      const auto entry = batch.at(i);
      Rows& rows = tables_[static_cast<std::size_t>(entry.table)];
      if (entry.kind == env::WriteBatch::Kind::put) rows[std::string(entry.key)] = batch.value_at(i);
      if (entry.kind == env::WriteBatch::Kind::erase) rows.erase(std::string(entry.key));
      if (entry.kind == env::WriteBatch::Kind::erase_range && entry.key < entry.value)
        rows.erase(rows.lower_bound(entry.key), rows.lower_bound(entry.value));
    }
  }
  const Rows& of(env::Table table) const { return tables_[static_cast<std::size_t>(table)]; }
  std::optional<Bytes> get(env::Table table, ByteView key) const {
    const auto row = of(table).find(key);
    return row == of(table).end() ? std::nullopt : std::optional(row->second);
  }

 private:
  std::array<Rows, env::table_count> tables_;
};

class Traffic {
 public:
  static constexpr std::uint64_t keys = 900;
  Traffic(Rng random, const Thresholds& thresholds) : random_(random), thresholds_(thresholds) {}

  // Three partitions, with prefixes as long as those of the states.
  static std::string key(std::uint64_t i) { return "section/" + std::to_string(i / 300) + std::to_string(1000 + i); }
  std::string any_key() { return key(random_.below(keys)); }
  env::Table any_table() {
    if (random_.chance(0.8)) return random_.chance(0.7) ? env::Table::state_ap : env::Table::state_cp;
    return static_cast<env::Table>(random_.below(env::table_count));
  }

  // Times of few hot keys, which suit the journal, alternate with times of scattered ones.
  env::WriteBatch batch() {
    if (random_.chance(0.02)) is_hot_ = !is_hot_;
    env::WriteBatch batch;
    for (std::uint64_t left = 1 + random_.below(20); left > 0; --left) {
      const env::Table table = any_table();
      const std::uint64_t at = is_hot_ ? 100 * random_.below(8) : random_.below(keys);
      const std::uint64_t kind = random_.below(100);
      if (kind == 0) {
        batch.erase_range(table, key(at + 2), key(at + random_.below(random_.chance(0.1) ? 300 : 30)));
      } else if (kind < 10) {
        batch.erase(table, key(at));
      } else if (kind < 15) {
        batch.put_tombstone(table, key(at), noise(8));
      } else {
        batch.put(table, key(at), noise(value_bytes()));
      }
    }
    return batch;
  }
  Bytes noise(std::size_t size) { return Bytes(rift::noise(random_, size)); }

  // A wrong answer fails the test. These two return the first error of the store.
  Result<void> read_some(env::Reader& store, const Model& model) {
    const env::Table table = any_table();
    const std::uint64_t near = random_.below(keys);
    std::vector<std::string> wanted(random_.below(80));
    for (std::string& one : wanted) one = random_.chance(0.5) ? any_key() : key(near + random_.below(40));
    for (const auto& found : store.get_many(table, wanted))
      EXPECT_TRUE(found.value == model.get(table, found.key)) << "get_many of " << found.key;
    const auto value = TRY(random_.chance(0.1) ? store.reread(table, key(near)) : store.get(table, key(near)));
    EXPECT_TRUE(value == model.get(table, key(near))) << "get of " << key(near);
    return scan(store, model, table, {.first = key(near + 3), .last = key(near + random_.below(100))});
  }
  Result<void> scan(env::Reader& store, const Model& model, env::Table table, env::Range rest = {}) {
    auto row = model.of(table).lower_bound(rest.first);
    const auto has_row = [&] { return row != model.of(table).end() && (rest.last.empty() || row->first < rest.last); };
    while (true) {
      const std::size_t keys_max = 1 + random_.below(200);
      const std::size_t bytes_max = random_.below(20'000);
      std::vector<env::KeyValue> expected;
      for (std::size_t bytes = 0; has_row() && expected.size() < keys_max && bytes <= bytes_max; ++row) {
        expected.push_back({.key = row->first, .value = row->second});
        bytes += row->first.size() + row->second.size();
      }
      const bool is_right = TRY(store.scan(table, rest, keys_max, bytes_max)) == expected;
      EXPECT_TRUE(is_right) << "scan of table " << static_cast<int>(table) << " from " << rest.first;
      if (!is_right || expected.empty()) return {};
      rest.first = expected.back().key + '\0';
    }
  }

 private:
  std::size_t value_bytes() {
    const std::uint64_t kind = random_.below(8);
    if (kind == 0) return thresholds_.waiting_row_bytes_max - key(0).size() - 1 + random_.below(3);
    if (kind == 1) return thresholds_.blob_bytes_min - 1 + random_.below(3);
    return random_.below(kind == 2 ? 600 : 50);
  }

  Rng random_;
  Thresholds thresholds_;
  bool is_hot_ = false;
};

}  // namespace rift::engine
