// On a terminal, `rift` says what it is waiting for. When its output goes to a program, it does
// not.
#include "tests/e2e/terminal.h"
#include "tests/integration/program.h"
#include "tests/unit/chaos_live/sockets.h"

namespace rift::wait_line_test {
namespace {

using test::Terminal;

constexpr std::string_view line = "still waiting for a response from any node";

// A node that accepts connections and never answers.
class SilentNode : public testing::Test {
 protected:
  std::vector<std::string> get() const {
    return {test::rift_binary(), "get", "--ks", "bank", "k", "--endpoints", node_.address(), "--deadline", "10s"};
  }

 private:
  chaos::live::test::Listener node_;
};

TEST_F(SilentNode, IsNamedOnATerminalUntilTheWaitIsOver) {
  Terminal terminal(get());
  EXPECT_TRUE(terminal.shows(line)) << terminal.said();
  const auto status = terminal.exit_status();
  ASSERT_TRUE(status);
  EXPECT_EQ(WEXITSTATUS(*status), 5);
  EXPECT_TRUE(terminal.shows(std::string(line) + "\r\x1b[K")) << "the line is gone before the answer";
}

TEST_F(SilentNode, IsNotNamedToAProgram) {
  std::vector<std::string> as_json = get();
  as_json.insert(as_json.end(), {"-o", "json"});
  Terminal terminal(as_json);
  ASSERT_TRUE(terminal.exit_status());
  EXPECT_EQ(terminal.said().find(line), std::string::npos) << terminal.said();
  const test::Folder folder;
  EXPECT_EQ(test::Program(folder).run_program(get()).err.find(line), std::string::npos);
}

}  // namespace
}  // namespace rift::wait_line_test
