#include "cli/data/context_text.h"

#include <gtest/gtest.h>

namespace rift::cli {
namespace {

TEST(ContextText, CarriesEveryByte) {
  std::string bytes;
  for (int byte = 0; byte < 256; ++byte) bytes += static_cast<char>(byte);
  EXPECT_EQ(MUST(parse_context(context_text(bytes))).view(), bytes);
}

TEST(ContextText, RefusesWhatItCannotHaveWritten) {
  for (const char* text : {"", "abc", "0x", "AB", "ab\n ", "null"}) EXPECT_FALSE(parse_context(text)) << text;
}

}  // namespace
}  // namespace rift::cli
