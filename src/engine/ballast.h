// A file without content that reserves disk space for one store. Other stores and programs may
// share the disk and use up its free space, but not the space of this file. When a write of the
// store finds no space, the file is shortened (hooks.cc). Callable from any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "base/mutex.h"

namespace rift::engine {

class Ballast {
 public:
  // Adopts the file that an earlier run left at `path`. Does not create one.
  explicit Ballast(std::string path);
  ~Ballast();
  Ballast(const Ballast&) = delete;
  Ballast& operator=(const Ballast&) = delete;

  std::uint64_t size() const { return size_.load(std::memory_order_relaxed); }
  // False if the file system cannot reserve space. Known only after grow_to().
  bool can_hold() const { return can_hold_.load(std::memory_order_relaxed); }
  // Leaves the file as it is if the disk has less space than that.
  void grow_to(std::uint64_t bytes);
  // Returns space to the disk. False if there was none to return.
  // At least `kept` bytes stay reserved.
  bool give(std::uint64_t bytes, std::uint64_t kept = 0);

 private:
  const std::string path_;
  Mutex mutex_;  // the shard's thread sets the size, RocksDB's threads shorten the file
  int file_ GUARDED_BY(mutex_) = -1;
  std::atomic<std::uint64_t> size_{0};
  std::atomic<bool> can_hold_{true};
};

}  // namespace rift::engine
