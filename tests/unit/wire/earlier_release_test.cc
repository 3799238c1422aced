// The tests of an earlier release recorded its bytes in tests/compat/COMMIT/frames.txt. This build
// must read them, and write the same values as the same bytes. Then nodes of both releases
// understand each other's messages and stores.
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>

#include "samples.h"
#include "tests/compat/baseline.h"
#include "tests/unit/wire/samples.h"

namespace rift::wire {
namespace {

struct Recorded {
  std::string name;
  std::string hex;
};

// After the heading, the file has blocks of three lines: the name, the bytes, and the same as text.
std::vector<Recorded> recorded() {
  std::ifstream file(test::baseline_path("frames.txt"));
  std::vector<Recorded> all;
  std::string before;
  for (std::string line; std::getline(file, line); before = line) {
    const bool is_hex = !line.empty() && line.find_first_not_of("0123456789abcdef") == std::string::npos;
    if (is_hex && !before.empty()) all.push_back({.name = before, .hex = line});
  }
  return all;
}

Result<Bytes> read_and_write(const std::string& name, const Bytes& bytes) {
  if (name == "Hello") return encode_hello(TRY(decode_hello(bytes)));
  if (name == "Frame") return encode_frame(TRY(decode_frame(bytes)));
  const auto records = samples::records();
  const auto record = std::find_if(records.begin(), records.end(), [&](const auto& each) { return each.name == name; });
  if (record != records.end()) return record->recode(bytes);
  return encode_message(TRY(decode_message(bytes)));
}

TEST(EarlierRelease, ItsMessagesAndRecordsAreReadAndWrittenAsTheyWere) {
  const auto all = recorded();
  EXPECT_EQ(all.size(), 57U);
  for (const Recorded& sample : all) {
    if (sample.name == "log_durable") continue;  // a replica sent it only to itself
    const auto written = read_and_write(sample.name, samples::from_hex(sample.hex));
    ASSERT_TRUE(written.has_value()) << sample.name << ": " << written.error().detail;
    EXPECT_EQ(samples::to_hex(*written), sample.hex) << sample.name;
  }
}

}  // namespace
}  // namespace rift::wire
