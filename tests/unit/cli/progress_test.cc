#include "cli/common/progress.h"

#include <errno.h>
#include <pty.h>
#include <unistd.h>

#include <future>

#include <gtest/gtest.h>

namespace rift::cli {
namespace {

// While this object lives, stderr is a terminal.
class Terminal {
 public:
  Terminal() : before_(::dup(STDERR_FILENO)) {
    int end = -1;
    EXPECT_EQ(::openpty(&terminal_, &end, nullptr, nullptr, nullptr), 0);
    ::dup2(end, STDERR_FILENO);
    ::close(end);
  }
  ~Terminal() {
    ::dup2(before_, STDERR_FILENO);
    ::close(before_);
    ::close(terminal_);
  }
  // Returns what was written to the terminal. Waits for at least one byte.
  std::string read() const {
    char bytes[4096];
    const ssize_t n = ::read(terminal_, bytes, sizeof bytes);
    return n > 0 ? std::string(bytes, static_cast<std::size_t>(n)) : "";
  }

 private:
  int before_;
  int terminal_ = -1;
};

TEST(Progress, IsALineOnATerminalThatGoesAwayAtTheEnd) {
  const Terminal terminal;
  auto progress = std::make_unique<Progress>(Console(Format::text), [] { return "3 of 7"; });
  EXPECT_EQ(terminal.read(), "\r\x1b[K3 of 7");
  progress->tell("news\n");
  // On a busy machine, another line of progress may come first.
  const std::string news = terminal.read();
  EXPECT_NE(news.find("\r\x1b[Knews\r\n"), std::string::npos) << news;
  progress.reset();
}

TEST(Progress, IsNeverShownToAProgram) {
  const auto unasked = [] {
    ADD_FAILURE() << "nobody reads it";
    return std::string();
  };
  {
    const Terminal terminal;
    EXPECT_FALSE(Console(Format::json).shows_progress());
    const Progress progress(Console(Format::json), unasked);
  }
  testing::internal::CaptureStderr();
  EXPECT_FALSE(Console(Format::text).shows_progress());
  {
    Progress progress(Console(Format::text), unasked);
    progress.tell("news\n");
  }
  EXPECT_EQ(testing::internal::GetCapturedStderr(), "news\n");
}

TEST(AsTyped, ACommandNamesTheProgramAsItWasCalled) {
  char* const before = ::program_invocation_name;
  char typed[] = "./build/my rift";
  ::program_invocation_name = typed;
  EXPECT_EQ(as_typed("rift sim --seeds 7"), "'./build/my rift' sim --seeds 7");
  ::program_invocation_name = before;
}

}  // namespace
}  // namespace rift::cli
