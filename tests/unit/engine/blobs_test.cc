#include "engine/blobs.h"

#include <fstream>
#include <thread>

#include "base/rng.h"
#include "tests/kit/noise.h"
#include "tests/unit/engine/store.h"

namespace rift::engine {
namespace {

constexpr std::uint64_t gib = 1024 * limits::mebi;

TEST(Blobs, ACollectionWaitsUntilItFreesEnough) {
  const std::vector<BlobFile> tidy(8, {.live_bytes = 4 * gib, .garbage_bytes = gib});
  EXPECT_EQ(blob_files_to_collect(tidy, {.free_bytes = 100 * gib}), 0U);
  EXPECT_EQ(blob_files_to_collect(tidy, {.free_bytes = 100 * gib, .is_disk_full = true}), 8U);
  const std::vector<BlobFile> littered(8, {.live_bytes = gib, .garbage_bytes = gib});
  EXPECT_EQ(blob_files_to_collect(littered, {.free_bytes = 100 * gib}), 6U);
  EXPECT_EQ(blob_files_to_collect(littered, {.free_bytes = 4 * gib}), 2U) << "the copy must fit";
  EXPECT_EQ(blob_files_to_collect(littered, {.table_bytes = 50 * gib, .free_bytes = 100 * gib}), 0U);
}

class BlobStore : public Store {
 protected:
  static constexpr std::size_t value_bytes = 64 * limits::kibi;
  static std::string key_of(int i) { return std::to_string(i % 4) + "/" + std::to_string(i); }
  static std::string value_of(int i) {
    Rng rng(static_cast<std::uint64_t>(i));
    return noise(rng, value_bytes);
  }
  BlobStore() {
    open();
    for (int i = 0; i < 40; ++i) put(Table::state_ap, key_of(i), value_of(i));
    close();
    open();
  }
  std::uintmax_t blob_bytes() const {
    std::uintmax_t sum = 0;
    for (const auto& file : files(".blob")) {
      std::error_code deleted;
      if (const auto bytes = std::filesystem::file_size(file, deleted); !deleted) sum += bytes;
    }
    return sum;
  }
};

// No checksum covers that byte. A MultiGet of RocksDB 7.8 would end the process.
TEST_F(BlobStore, ADamagedCompressionTypeIsReportedAsDamage) {
  constexpr std::streamoff compression_at = 13;
  close();
  for (const auto& file : files(".blob"))
    std::fstream(file, std::ios::in | std::ios::out | std::ios::binary).seekp(compression_at).put(0x11);
  open();
  EXPECT_TRUE(engine_->get_many(Table::state_ap, {key_of(1), key_of(2)}).empty());
  EXPECT_EQ(engine_->get(Table::state_ap, key_of(1)).error().code, Code::corruption);
}

TEST_F(BlobStore, TheSizeOfARangeIncludesItsBlobsAndNoOthers) {
  EXPECT_GE(blob_bytes(), 40 * value_bytes);
  EXPECT_EQ(engine_->pin()->about_bytes(Table::state_ap, {"1", "2"}) / value_bytes, 10U);
}

TEST_F(BlobStore, ManyReadsAtOnceReturnValuesAndNoBlobReferences) {
  std::vector<std::string> keys;
  for (int i = 10; i < 74; ++i) {
    keys.push_back("k" + std::to_string(i));
    put(Table::state_cp, keys.back(), value_of(i).substr(0, i == 42 ? 40'000 : 20'000));
  }
  close();
  open();
  const auto fetched = engine_->get_many(Table::state_cp, keys);
  EXPECT_GT(fetched.size(), 33U);
  for (const auto& record : fetched) EXPECT_TRUE(record.value == Bytes(get(Table::state_cp, record.key))) << record.key;
}

TEST_F(BlobStore, OnAFullDiskDeletesFreeAPartOfAFile) {
  close();
  Options full = options();
  full.disk_reserve_bytes = std::uint64_t{1} << 60;
  engine_ = MUST(RocksEngine::create(full));
  env::WriteBatch batch;
  batch.erase_range(Table::state_ap, "1", "4");
  MUST(engine_->apply(batch));
  for (int i = 0; i < 6000 && blob_bytes() > 11 * value_bytes; ++i)
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  EXPECT_LE(blob_bytes(), 11 * value_bytes);
  for (int i = 0; i < 40; ++i) EXPECT_TRUE(get(Table::state_ap, key_of(i)) == (i % 4 == 0 ? value_of(i) : "(absent)"));
}

TEST_F(BlobStore, ATruncatedOrMissingFileIsRefusedAtTheStart) {
  close();
  const auto file = files(".blob").front();
  std::filesystem::resize_file(file, value_bytes);
  EXPECT_EQ(refusal().code, Code::corruption);
  std::filesystem::remove(file);
  EXPECT_NE(refusal().detail.find(file.filename().string() + " is missing"), std::string::npos);
}

TEST_F(BlobStore, ADamagedBlobIsReportedAndTheOthersAreSalvaged) {
  close();
  flip_byte(files(".blob").front(), 20 * value_bytes + value_bytes / 2);
  open();
  EXPECT_EQ(engine_->scan(Table::state_ap, {}, 100, gib).error().code, Code::corruption);
  close();
  Options salvaging = options();
  salvaging.salvage = {.gap_prefix = "gap/", .reopen = {}, .is_due = true};
  engine_ = MUST(RocksEngine::create(salvaging));
  EXPECT_EQ(MUST(engine_->scan(Table::state_ap, {}, 100, gib)).size(), 39U);
  EXPECT_EQ(MUST(engine_->scan(Table::meta, {}, 100, gib)).size(), 1U);
}

}  // namespace
}  // namespace rift::engine
