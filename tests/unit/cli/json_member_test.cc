#include "cli/import_export/json_member.h"

#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "cli/common/json_parts.h"

namespace rift::cli {
namespace {

TEST(JsonMember, IsWrittenAsJsonWouldWriteIt) {
  std::vector<std::string> texts = {"", "caf\xC3\xA9", "\xE2\x80\xA8", "\xF0\x9F\x98\x80", "\xED\xA0\x80"};
  for (int byte = 0; byte < 256; ++byte) texts.push_back({'a', static_cast<char>(byte), 'z'});
  for (const std::string& text : texts) {
    Json expected;
    put_bytes(expected, "key", text);
    std::string written = "{";
    append_json_member(written, "key", text);
    EXPECT_EQ(written + "}", expected.dump());
  }
}

}  // namespace
}  // namespace rift::cli
