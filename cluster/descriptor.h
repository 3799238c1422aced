// File descriptors that close themselves. Each object is for one thread at a time.
#pragma once

#include <sys/types.h>

#include <string>
#include <utility>

#include "base/result.h"
#include "base/time.h"

namespace rift::cluster {

class Descriptor {
 public:
  explicit Descriptor(int fd = -1) : fd_(fd) {}
  Descriptor(Descriptor&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  Descriptor& operator=(Descriptor&& other) noexcept {
    std::swap(fd_, other.fd_);
    return *this;
  }
  ~Descriptor();

  static Result<Descriptor> empty_input();  // /dev/null
  // Creates the file with `mode` if it is missing.
  static Result<Descriptor> append_to(const std::string& path, mode_t mode = 0666);

  int get() const { return fd_; }
  bool wait_until_readable(Time deadline) const;

 private:
  int fd_;
};

struct Pipe {
  static Result<Pipe> create();
  Descriptor reader;
  Descriptor writer;
};

struct SocketPair {
  static Result<SocketPair> create();
  Descriptor ours;
  Descriptor theirs;
};

class LineReader {
 public:
  explicit LineReader(Descriptor input = Descriptor()) : input_(std::move(input)) {}
  // Errors: timeout; io, if the input has ended or the line has over 64 KiB.
  Result<std::string> next(Duration limit);

 private:
  Descriptor input_;
  std::string pending_;  // read, and not yet returned
};

}  // namespace rift::cluster
