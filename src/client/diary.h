// Records what a program asks and is answered, as a history (docs/reference/history.md) in the file
// that the environment variable RIFT_HISTORY names. `rift check` and `rift chaos run` judge it. An
// operation is written before it is sent, so that a program may end at any moment. Any thread.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "client/client.h"
#include "history/history.h"

namespace rift::client {

class Diary {
 public:
  // The diary of this process, or null if RIFT_HISTORY is not set. Error: the file cannot be
  // opened.
  static Result<std::shared_ptr<Diary>> of_process();
  // Appends to the file: several programs may write to one.
  static Result<std::shared_ptr<Diary>> open(const std::string& path);
  ~Diary();
  Diary(const Diary&) = delete;
  Diary& operator=(const Diary&) = delete;

  // Records an operation that was not sent, because its client could not connect.
  static void note_unsent(const caller::Operation& operation, bool is_pinned, const Error& error);
  // Writes what must be the same in a whole history, such as the cluster.
  void note(const std::string& what);
  struct Writer {
    std::uint64_t client = 0;
    NodeId node{};  // of a pinned client, if it is known
  };
  Writer new_writer(bool is_pinned);
  // Writes the begin of `operation`. Returns a callback that writes its end and then calls `done`.
  Client::Callback follow(const Writer& writer, const caller::Operation& operation, Client::Callback done);

 private:
  explicit Diary(int fd);
  void begin(std::vector<history::Operation>& records);
  void end(std::vector<history::Operation>& records);
  void write(const std::string& lines) REQUIRES_LOCK(mutex_);

  const int fd_;
  const std::uint64_t first_number_;  // no other process uses this number and those behind it
  std::atomic<std::uint64_t> next_client_ = 0;
  Mutex mutex_;                                         // every thread of the program writes
  std::vector<std::uint64_t> idle_ GUARDED_BY(mutex_);  // processes without an operation
  std::uint64_t next_process_ GUARDED_BY(mutex_) = 0;
  bool has_failed_ GUARDED_BY(mutex_) = false;
};

}  // namespace rift::client
