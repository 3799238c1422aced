// main() of all test programs. Beside the flags of GoogleTest, it takes --file=NAME: run only the
// cases of the source file whose path ends in /NAME.
#include <gmock/gmock.h>

#include <iostream>
#include <string>

#include "server/allocator.h"

namespace {

// Returns a --gtest_filter for the cases of `file` that `filter` selects. GoogleTest prints it, so
// it names the cases of other files only if it must.
std::string cases_in(const std::string& file, const std::string& filter) {
  std::string inside;
  std::string outside;
  const auto& program = *testing::UnitTest::GetInstance();
  for (int i = 0; i < program.total_test_suite_count(); ++i) {
    const testing::TestSuite& suite = *program.GetTestSuite(i);
    for (int j = 0; j < suite.total_test_count(); ++j) {
      const testing::TestInfo& test = *suite.GetTestInfo(j);
      std::string& cases = ("/" + std::string(test.file())).ends_with("/" + file) ? inside : outside;
      cases.append(suite.name()).append(".").append(test.name()).append(":");
    }
  }
  if (inside.empty()) return "-*";
  if (filter == "*") return inside;
  if (filter.starts_with('-')) return inside + filter;
  return filter + (filter.find('-') == std::string::npos ? "-" : ":") + outside;
}

}  // namespace

int main(int argc, char** argv) {
  testing::InitGoogleMock(&argc, argv);
  constexpr std::string_view flag = "--file=";
  for (int i = 1; i < argc; ++i) {
    const std::string word = argv[i];
    if (word == "--rewrite") continue;  // the stories of raft read it
    if (!word.starts_with(flag)) {
      std::cerr << "usage: " << argv[0] << " [--file=NAME] [--rewrite] [--gtest_...]\n";
      return 1;
    }
    GTEST_FLAG_SET(filter, cases_in(word.substr(flag.size()), GTEST_FLAG_GET(filter)));
  }
  const int status = RUN_ALL_TESTS();
  if (status != 0 || GTEST_FLAG_GET(list_tests)) return status;
  const auto& program = *testing::UnitTest::GetInstance();
  constexpr int all_skipped = 77;  // ctest knows it from cmake/rift_test.cmake
  if (program.test_to_run_count() > 0) return program.successful_test_count() > 0 ? 0 : all_skipped;
  std::cerr << "no test case was selected\n";
  return 1;
}
