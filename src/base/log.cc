#include "base/log.h"

#include <csignal>
#include <ctime>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include <spdlog/sinks/base_sink.h>
#include <spdlog/spdlog.h>

#include "base/line_file.h"
#include "base/log_pace.h"
#include "base/mutex.h"
#include "base/steady.h"

namespace rift {
namespace {

constexpr std::size_t waiting_bytes_max = std::size_t{1024} * 1024;
constexpr std::size_t line_overhead_bytes = 128;
constexpr Duration flush_patience = std::chrono::milliseconds(100);
constexpr Duration close_patience = std::chrono::seconds(1);

class NullLog final : public Log {
 public:
  NullLog() : Log(LogLevel::off) {}
  void write(LogLevel, std::string_view, std::string_view) override {}
};

spdlog::level::level_enum to_spdlog(LogLevel level) {
  switch (level) {
    case LogLevel::debug:
      return spdlog::level::debug;
    case LogLevel::info:
      return spdlog::level::info;
    case LogLevel::warn:
      return spdlog::level::warn;
    case LogLevel::error:
      return spdlog::level::err;
    case LogLevel::off:
      return spdlog::level::off;
  }
  return spdlog::level::off;
}

// spdlog's own sinks do not fit: they buffer lines and lose them uncounted, cannot continue after a
// failed rotation, and hold the lock of stderr while they write, which would block exit().
class LineSink final : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
 public:
  explicit LineSink(LineFile file) : file_(std::move(file)) {}

 private:
  void sink_it_(const spdlog::details::log_msg& message) override {
    spdlog::memory_buf_t line;
    formatter_->format(message, line);
    if (!file_.write({line.data(), line.size()})) throw spdlog::spdlog_ex("cannot write a log line");
  }
  void flush_() override {}

  LineFile file_;
};

struct Line {
  LogLevel level = LogLevel::info;
  std::chrono::system_clock::time_point at{};
  std::string event{};
  std::string text{};
  std::size_t bytes() const { return event.size() + text.size() + line_overhead_bytes; }
};

// The queue between the threads that log and the thread that writes. The writing thread shares
// ownership, because a blocked write may outlast the log.
class Writer {
 public:
  explicit Writer(std::shared_ptr<spdlog::logger> logger) : logger_(std::move(logger)) {
    // spdlog calls this when LineSink throws.
    logger_->set_error_handler([this](const std::string&) { ++lost_; });
  }

  void push(Line line) {
    const Lock lock(mutex_);
    if (waiting_bytes_ + line.bytes() > waiting_bytes_max) {
      ++dropped_;
      return;
    }
    waiting_bytes_ += line.bytes();
    waiting_.push_back(std::move(line));
    ++pushed_;
    changed_.notify_all();
  }

  // Waits until the lines pushed so far are written, but only briefly. Does not wait while the
  // writing thread is stuck.
  void flush() {
    const Time until = steady_now() + flush_patience;
    const Lock lock(mutex_);
    if (stuck_at_ == written_) return;
    for (const std::uint64_t wanted = pushed_; written_ < wanted;) {
      const Duration left = until - steady_now();
      if (left <= Duration::zero()) {
        stuck_at_ = written_;
        return;
      }
      changed_.wait_for(mutex_, left);
    }
  }

  // Returns true if everything was written and run() returns, false if a write blocks for too long.
  bool close() {
    const Time until = steady_now() + close_patience;
    const Lock lock(mutex_);
    is_closed_ = true;
    changed_.notify_all();
    while (!has_ended_) {
      const Duration left = until - steady_now();
      if (left <= Duration::zero()) return false;
      changed_.wait_for(mutex_, left);
    }
    return true;
  }

  void run() {
    while (const auto batch = take()) {
      for (const Line& line : batch->lines) {
        if (line.level == LogLevel::debug || pace_.admit(line.event, line.text, steady_now())) write(line);
      }
      tell_omitted(steady_now());
      tell_dropped(batch->dropped);
      const Lock lock(mutex_);
      written_ += batch->lines.size();
      changed_.notify_all();
    }
    // The log ends: report the omitted lines now, not when they are due.
    while (const auto due = pace_.next_omitted()) tell_omitted(*due);
    const Lock lock(mutex_);
    has_ended_ = true;
    changed_.notify_all();
  }

 private:
  struct Batch {
    std::vector<Line> lines;
    std::uint64_t dropped = 0;  // after these lines
  };

  // Returns the waiting lines; there may be none if a count of omitted lines is due. Returns
  // nullopt when the log has ended and no line waits.
  std::optional<Batch> take() {
    const auto due = pace_.next_omitted();
    const Lock lock(mutex_);
    while (waiting_.empty() && !is_closed_) {
      const Duration left = due ? *due - steady_now() : Duration::zero();
      if (due && left <= Duration::zero()) break;
      due ? changed_.wait_for(mutex_, left) : changed_.wait(mutex_);
    }
    if (waiting_.empty() && is_closed_) return std::nullopt;
    waiting_bytes_ = 0;
    return Batch{.lines = std::exchange(waiting_, {}), .dropped = std::exchange(dropped_, 0)};
  }

  void write(const Line& line) {
    logger_->log(line.at, spdlog::source_loc{}, to_spdlog(line.level), fmt::format("{} {}", line.event, line.text));
  }
  void tell(std::string event, std::string text) {
    write({.level = LogLevel::warn,
           .at = std::chrono::system_clock::now(),
           .event = std::move(event),
           .text = std::move(text)});
  }

  void tell_omitted(Time now) {
    for (LogPace::Omitted& omitted : pace_.take_omitted(now)) {
      tell(std::move(omitted.event),
           fmt::format("{} similar lines were suppressed; the last: {}", omitted.lines, omitted.last));
    }
  }

  void tell_dropped(std::uint64_t dropped) {
    dropped += std::exchange(lost_, 0);
    if (dropped == 0) return;
    tell("log.dropped", fmt::format("{} lines dropped: the log could not be written", dropped));
    if (lost_ > 0) lost_ = dropped;  // this line was lost too
  }

  const std::shared_ptr<spdlog::logger> logger_;
  // Used by the writing thread only.
  LogPace pace_;
  std::uint64_t lost_ = 0;

  Mutex mutex_;  // never held during a write
  CondVar changed_;
  std::vector<Line> waiting_ GUARDED_BY(mutex_);
  std::size_t waiting_bytes_ GUARDED_BY(mutex_) = 0;
  std::uint64_t dropped_ GUARDED_BY(mutex_) = 0;
  std::uint64_t pushed_ GUARDED_BY(mutex_) = 0;
  std::uint64_t written_ GUARDED_BY(mutex_) = 0;
  // The value of written_ when a flush gave up.
  std::optional<std::uint64_t> stuck_at_ GUARDED_BY(mutex_);
  bool is_closed_ GUARDED_BY(mutex_) = false;
  bool has_ended_ GUARDED_BY(mutex_) = false;
};

class ProcessLog final : public Log {
 public:
  ProcessLog(LogLevel level, std::shared_ptr<spdlog::logger> logger)
      : Log(level),
        writer_(std::make_shared<Writer>(std::move(logger))),
        thread_([writer = writer_] { writer->run(); }) {}
  ~ProcessLog() override { writer_->close() ? thread_.join() : thread_.detach(); }
  ProcessLog(const ProcessLog&) = delete;
  ProcessLog& operator=(const ProcessLog&) = delete;

  void write(LogLevel level, std::string_view event, std::string_view text) override {
    writer_->push({.level = level,
                   .at = std::chrono::system_clock::now(),
                   .event = std::string(event),
                   .text = std::string(text)});
    // The process may end right after an error, without destructors.
    if (level == LogLevel::error) writer_->flush();
  }

 private:
  std::shared_ptr<Writer> writer_;
  std::thread thread_;
};

// Delays an abort for a moment, so that the writing thread can write the last lines.
void end_after_last_lines(int signal) {
  const timespec moment{.tv_sec = 0, .tv_nsec = std::chrono::nanoseconds(flush_patience).count()};
  ::nanosleep(&moment, nullptr);
  std::signal(signal, SIG_DFL);
  std::raise(signal);  // takes effect when this handler returns
}

}  // namespace

std::unique_ptr<Log> make_null_log() { return std::make_unique<NullLog>(); }

Result<std::unique_ptr<Log>> make_process_log(LogLevel level, const std::string& name, const std::string& path) {
  auto file = path.empty() ? LineFile::of_stderr() : LineFile::open(path, log_file_bytes_max, log_files_max);
  if (!file) return fail(file.error().code, "cannot write the log to " + path + ": " + file.error().detail);
  auto logger = std::make_shared<spdlog::logger>(name, std::make_shared<LineSink>(std::move(*file)));
  logger->set_level(to_spdlog(level));
  logger->set_pattern("%Y-%m-%dT%H:%M:%S.%e %L %n %v");
  std::signal(SIGABRT, end_after_last_lines);
  return std::unique_ptr<Log>(std::make_unique<ProcessLog>(level, std::move(logger)));
}

}  // namespace rift
