#include "base/log.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <thread>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/log_pace.h"

namespace rift {
namespace {

using testing::HasSubstr;

std::string text_of(const std::filesystem::path& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

class ProcessLogTest : public testing::Test {
 protected:
  ProcessLogTest() {
    std::string name = testing::TempDir() + "rift-log-XXXXXX";
    folder_ = ::mkdtemp(name.data());
    // As in a server, because a thread may still write when a test closes its pipe.
    std::signal(SIGPIPE, SIG_IGN);
  }
  ~ProcessLogTest() override { std::filesystem::remove_all(folder_); }

  // A full pipe that nobody reads, so that every write to it blocks.
  struct FullPipe {
    std::string path;
    int end = -1;
  };
  FullPipe make_full_pipe() const {
    FullPipe pipe{.path = (folder_ / "pipe").string()};
    EXPECT_EQ(::mkfifo(pipe.path.c_str(), 0600), 0);
    pipe.end = ::open(pipe.path.c_str(), O_RDWR | O_NONBLOCK);
    const std::string page(4096, '.');
    while (::write(pipe.end, page.data(), page.size()) > 0) continue;
    return pipe;
  }
  static std::string read_all(int end) {
    std::string text(1 << 20, '\0');
    const ssize_t size = ::read(end, text.data(), text.size());
    text.resize(size > 0 ? static_cast<std::size_t>(size) : 0);
    return text;
  }

  std::filesystem::path folder_;
};

TEST_F(ProcessLogTest, AStalledReaderHoldsUpNobodyAndIsToldWhatWasDropped) {
  const FullPipe pipe = make_full_pipe();
  const auto begun = std::chrono::steady_clock::now();
  std::string text;
  {
    const auto log = MUST(make_process_log(LogLevel::debug, "n1", pipe.path));
    const std::string line(1000, 'x');
    for (int i = 0; i < 10'000; ++i) LOG_DEBUG(*log, "test.line", "{} {}", i, line);
    // The log waits for errors, but not for each one.
    for (int i = 0; i < 100; ++i) LOG_ERROR(*log, "test.error", "{}", i);
    EXPECT_LT(std::chrono::steady_clock::now() - begun, std::chrono::seconds(5));
    while (text.find("log.dropped") == std::string::npos) text += read_all(pipe.end);
  }
  EXPECT_THAT(text, HasSubstr("test.line 0 "));
  EXPECT_THAT(text, testing::ContainsRegex("log.dropped [0-9]+ lines dropped"));
  ::close(pipe.end);
}

TEST_F(ProcessLogTest, EndsThoughNobodyReads) {
  const FullPipe pipe = make_full_pipe();
  const auto begun = std::chrono::steady_clock::now();
  {
    const auto log = MUST(make_process_log(LogLevel::info, "n1", pipe.path));
    LOG_ERROR(*log, "test.last", "words");
  }
  EXPECT_LT(std::chrono::steady_clock::now() - begun, std::chrono::seconds(5));
  ::close(pipe.end);  // ends the write that blocks
}

TEST_F(ProcessLogTest, TheLastLinesComeOutBeforeTheEnd) {
  const auto end = [&](const std::string& name, void (*how)(Log&)) {
    const std::string path = (folder_ / name).string();
    const pid_t pid = ::fork();
    if (pid == 0) {
      const auto log = MUST(make_process_log(LogLevel::info, "n1", path));
      for (int i = 0; i < 100; ++i) LOG_INFO(*log, "test.line", "{}", i);
      LOG_ERROR(*log, "test.fatal", "the reason");
      how(*log);
    }
    int status = 0;
    EXPECT_EQ(::waitpid(pid, &status, 0), pid);
    EXPECT_THAT(text_of(path), HasSubstr("test.fatal the reason"));
    return status;
  };
  const int left = end("exit", [](Log&) { std::_Exit(1); });
  EXPECT_TRUE(WIFEXITED(left) && WEXITSTATUS(left) == 1);
  const int aborted = end("abort", [](Log&) { std::abort(); });
  EXPECT_TRUE(WIFSIGNALED(aborted) && WTERMSIG(aborted) == SIGABRT);
  const int killed = end("kill", [](Log&) {
    ::kill(::getpid(), SIGABRT);  // as a watchdog does
    while (true) ::pause();
  });
  EXPECT_TRUE(WIFSIGNALED(killed) && WTERMSIG(killed) == SIGABRT);
}

TEST_F(ProcessLogTest, FilesAreBounded) {
  const std::filesystem::path path = folder_ / "n1.log";
  const std::string line(64 * 1024, 'x');
  // The file also grows in the middle of a line.
  const auto size_after_a_line = [&]() -> std::optional<std::streamoff> {
    std::ifstream file(path);
    if (file.seekg(-1, std::ios::end).get() != '\n') return std::nullopt;
    return file.tellg();
  };
  {
    const auto log = MUST(make_process_log(LogLevel::debug, "n1", path.string()));
    for (std::size_t written = 0; written < (log_files_max + 1) * log_file_bytes_max; written += line.size()) {
      const auto before = size_after_a_line().value_or(0);
      LOG_DEBUG(*log, "test.line", "{}", line);
      // The log drops lines if its thread falls behind.
      const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(1);
      for (; size_after_a_line().value_or(before) == before; std::this_thread::yield())
        ASSERT_TRUE(std::chrono::steady_clock::now() < deadline);
    }
    LOG_INFO(*log, "test.newest", "line");
  }
  std::size_t files = 0;
  for (const auto& file : std::filesystem::directory_iterator(folder_)) {
    ++files;
    EXPECT_LE(file.file_size(), log_file_bytes_max) << file.path();
  }
  EXPECT_EQ(files, log_files_max);
  EXPECT_THAT(text_of(path), HasSubstr("test.newest"));
}

TEST_F(ProcessLogTest, AnEventThatNeverEndsIsCounted) {
  const std::string path = (folder_ / "n1.log").string();
  {
    const auto log = MUST(make_process_log(LogLevel::info, "n1", path));
    for (int i = 0; i < log_event_burst + 500; ++i) LOG_INFO(*log, "test.again", "number {}", i);
    LOG_INFO(*log, "test.other", "event");
  }
  const std::string text = text_of(path);
  EXPECT_THAT(text, HasSubstr("test.again 500 similar lines were suppressed; the last: number 1499"));
  EXPECT_THAT(text, HasSubstr("test.other event"));
}

TEST(LogPace, WritesABurstThenOneCountPerInterval) {
  LogPace pace;
  Time now{};
  int written = 0;
  std::uint64_t omitted = 0;
  std::size_t counts = 0;
  constexpr auto step = std::chrono::milliseconds(100);
  for (; now < Time() + std::chrono::hours(1); now += step) {
    written += pace.admit("event", "text", now) ? 1 : 0;
    for (const auto& one : pace.take_omitted(now)) {
      ++counts;
      omitted += one.lines;
    }
  }
  EXPECT_GE(written, log_event_burst);
  EXPECT_LE(written + static_cast<int>(counts), log_event_burst + 361);
  EXPECT_GE(static_cast<std::uint64_t>(written) + omitted, 36'000U - 200);
  EXPECT_TRUE(pace.next_omitted().has_value());
}

}  // namespace
}  // namespace rift
