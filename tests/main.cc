// main() of all test programs. Beside the flags of GoogleTest, it takes --file=NAME: run only the
// cases of the source file whose path ends in /NAME.
#include <gmock/gmock.h>

#include <iostream>
#include <string>

namespace {

// Returns the cases of all other files, as patterns of --gtest_filter.
std::string cases_outside(const std::string& file) {
  std::string patterns;
  const auto& program = *testing::UnitTest::GetInstance();
  for (int i = 0; i < program.total_test_suite_count(); ++i) {
    const testing::TestSuite& suite = *program.GetTestSuite(i);
    for (int j = 0; j < suite.total_test_count(); ++j) {
      const testing::TestInfo& test = *suite.GetTestInfo(j);
      if (!("/" + std::string(test.file())).ends_with("/" + file))
        patterns.append(suite.name()).append(".").append(test.name()).append(":");
    }
  }
  return patterns;
}

}  // namespace

int main(int argc, char** argv) {
  testing::InitGoogleMock(&argc, argv);
  constexpr std::string_view flag = "--file=";
  if (argc > 2 || (argc == 2 && !std::string_view(argv[1]).starts_with(flag))) {
    std::cerr << "usage: " << argv[0] << " [--file=NAME] [--gtest_...]\n";
    return 1;
  }
  if (argc == 2) {
    const std::string filter = GTEST_FLAG_GET(filter);
    GTEST_FLAG_SET(filter,
                   filter + (filter.find('-') == std::string::npos ? "-" : ":") + cases_outside(argv[1] + flag.size()));
  }
  const int status = RUN_ALL_TESTS();
  if (GTEST_FLAG_GET(list_tests) || testing::UnitTest::GetInstance()->test_to_run_count() > 0) return status;
  std::cerr << "no test case was selected\n";
  return 1;
}
