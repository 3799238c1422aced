#include "backup/records.h"

#include <gtest/gtest.h>

#include "backup/manifest.h"
#include "base/assert.h"
#include "base/rng.h"

namespace rift::backup {
namespace {

using Content = std::map<std::string, std::string>;

Records stream_of(std::vector<Record> records) {
  return [records = std::move(records), next = std::size_t{0}]() mutable -> Result<std::optional<Record>> {
    if (next == records.size()) return std::nullopt;
    return records[next++];
  };
}

Records stream_of(const Content& content) {
  std::vector<Record> records;
  for (const auto& [key, value] : content)
    records.push_back({.item = {.key = Bytes(key), .found = true, .value = Bytes(value)}});
  return stream_of(std::move(records));
}

std::vector<Record> all_of(const Records& stream) {
  std::vector<Record> records;
  while (auto record = MUST(stream())) records.push_back(*record);
  return records;
}

TEST(BackupRecords, LayersOfDifferencesGiveEachState) {
  Rng random(7);
  Content content;
  std::vector<std::vector<Record>> layers;
  const auto saved = [&] {
    std::vector<Records> streams;
    for (const auto& layer : layers) streams.push_back(stream_of(layer));
    return overlay(Mode::cp, streams);
  };
  for (int backup = 0; backup < 30; ++backup) {
    for (int change = 0; change < 5; ++change)
      content[std::to_string(random.next() % 40)] = std::string(random.next() % 3, 'v');
    content.erase(std::to_string(random.next() % 40));
    layers.push_back(all_of(difference(Mode::cp, saved(), stream_of(content))));
    EXPECT_LE(layers.back().size(), 6U);
    Content found;
    for (const Record& record : all_of(saved())) found[record.item.key.to_string()] = record.item.value.to_string();
    ASSERT_EQ(found, content);
  }
}

TEST(BackupRecords, KeysOutOfOrderAreDamage) {
  const Records stream = overlay(
      Mode::cp,
      {stream_of(std::vector<Record>{{.item = {.key = "b", .found = true}}, {.item = {.key = "a", .found = true}}})});
  EXPECT_TRUE(stream());
  EXPECT_EQ(stream().error().code, Code::corruption);
}

TEST(BackupManifest, NamesNoFileOutsideItsFolder) {
  const auto is_taken = [](const char* path) {
    const SavedPartition partition{.id = PartitionId(2), .layers = {{.path = path}}};
    return parse_manifest(to_text({.number = 1, .keyspaces = {{.spec = {.name = "bank"}, .partitions = {partition}}}}))
        .has_value();
  };
  EXPECT_TRUE(is_taken("000001/2.layer"));
  for (const char* path : {"../2.layer", "/2.layer", "1/../../2.layer", "000001/3.layer", ""})
    EXPECT_FALSE(is_taken(path)) << path;
}

}  // namespace
}  // namespace rift::backup
