#include "engine/disk_faults.h"

#include <pthread.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <filesystem>

#include "engine/directory.h"

namespace rift::engine {
namespace {

constexpr auto look_interval = std::chrono::milliseconds(5);

std::uint64_t size_of(const std::string& path) {
  struct stat found {};
  return ::stat(path.c_str(), &found) == 0 ? static_cast<std::uint64_t>(found.st_size) : 0;
}

// Counts allocated blocks: the store reserves space that its files do not use yet.
std::uint64_t used_bytes(const std::string& directory) {
  std::uint64_t bytes = 0;
  std::error_code error;
  for (std::filesystem::directory_iterator it(directory, error), end; !error && it != end; it.increment(error)) {
    struct stat found {};
    if (::stat(it->path().c_str(), &found) == 0) bytes += static_cast<std::uint64_t>(found.st_blocks);
  }
  return bytes * stat_block_bytes;
}

}  // namespace

DiskFaults::DiskFaults(const env::FaultBoard& board, std::string directory)
    : board_(board), directory_(std::move(directory)) {
  look();  // the store must not open on a disk that is disturbed a moment later
  thread_ = std::thread([this] { run(); });
}

DiskFaults::~DiskFaults() {
  is_stopping_ = true;
  thread_.join();
}

DiskFaults::Change::Change(DiskFaults& faults) : faults_(faults) {
  for (++faults_.changes_; faults_.is_power_lost_; ++faults_.changes_) {
    --faults_.changes_;
    faults_.stop_without_power();
  }
}
DiskFaults::Change::~Change() { --faults_.changes_; }

void DiskFaults::stop_without_power() const {
  while (is_power_lost_) std::this_thread::sleep_for(look_interval);
}

void DiskFaults::created(const std::string& path) {
  const Lock lock(mutex_);
  files_[name_of(path)] = File{};
}
void DiskFaults::renamed(const std::string& from, const std::string& to) {
  const Lock lock(mutex_);
  files_.erase(name_of(to));
  auto file = files_.extract(name_of(from));
  if (file.empty()) return;
  file.key() = name_of(to);
  files_.insert(std::move(file));
}
void DiskFaults::deleted(const std::string& path) {
  const Lock lock(mutex_);
  files_.erase(name_of(path));
}

bool DiskFaults::sync(const std::string& path, const std::function<bool()>& sync) {
  const auto begin = std::chrono::steady_clock::now();
  // Looks at the board again and again, so that a disk that is fast again delays nobody.
  for (;;) {
    const Duration left = board_.disk().sync_delay - (std::chrono::steady_clock::now() - begin);
    if (left <= Duration(0)) break;
    std::this_thread::sleep_for(std::min<Duration>(left, look_interval));
  }
  const Change change(*this);
  const std::uint64_t covered = size_of(path);  // what is written during the sync may be too late
  const bool is_refused = board_.disk().do_syncs_fail;
  const bool is_synced = !is_refused && sync();
  if (is_refused) errno = EIO;
  const Lock lock(mutex_);
  const auto found = files_.find(name_of(path));
  if (found == files_.end()) return is_synced;
  File& file = found->second;
  file.has_lost_pages = file.has_lost_pages || !is_synced;
  if (file.has_lost_pages) return is_synced;
  file.is_synced = true;
  file.synced_bytes = std::max(file.synced_bytes, covered);
  return true;
}

std::uint64_t DiskFaults::free_bytes() const {
  const std::uint64_t capacity = capacity_;
  if (capacity == unlimited) return unlimited;
  const std::uint64_t used = used_bytes(directory_);
  return capacity > used ? capacity - used : 0;
}

void DiskFaults::run() {
  pthread_setname_np(pthread_self(), "rift-faults");
  while (!is_stopping_) {
    look();
    std::this_thread::sleep_for(look_interval);
  }
}

void DiskFaults::look() {
  if (board_.is_power_lost()) lose_power();
  const bool is_asked = board_.disk().is_full;
  if (is_asked != is_full()) capacity_ = is_asked ? used_bytes(directory_) : unlimited;
}

void DiskFaults::stop_changes() {
  is_power_lost_ = true;
  while (changes_ > 0) std::this_thread::sleep_for(std::chrono::milliseconds(1));
}

Result<void> DiskFaults::copy_as_crashed(const std::string& to, const KeptBytes& kept) {
  stop_changes();
  const Lock lock(mutex_);
  std::error_code error;
  std::filesystem::create_directory(to, error);
  for (std::filesystem::directory_iterator it(directory_, error), end; !error && it != end; it.increment(error)) {
    const std::string name = name_of(it->path());
    if (!it->is_regular_file(error) || name == "reserved_space") continue;
    const auto file = files_.find(name);
    const bool is_new = file != files_.end();
    const std::uint64_t written = size_of(it->path());
    const std::uint64_t synced = is_new ? std::min(file->second.synced_bytes, written) : written;
    const std::uint64_t size = synced + kept(written - synced);
    if (is_new && !file->second.is_synced && size == 0) continue;
    const auto copy = std::filesystem::path(to) / name;
    if (std::filesystem::copy_file(it->path(), copy, error)) std::filesystem::resize_file(copy, size, error);
    if (error) break;
  }
  is_power_lost_ = false;
  if (error) return fail(Code::io, to + ": " + error.message());
  return {};
}

void DiskFaults::lose_power() {
  stop_changes();
  const Lock lock(mutex_);
  bool is_done = true;
  for (const auto& [name, file] : files_) {
    const std::string path = directory_ + "/" + name;
    const int result =
        file.is_synced ? ::truncate(path.c_str(), static_cast<off_t>(file.synced_bytes)) : ::unlink(path.c_str());
    is_done = is_done && (result == 0 || errno == ENOENT);
  }
  ::_exit(is_done ? env::power_loss_status : EXIT_FAILURE);
}

bool sync_data(int file, const std::string& path, DiskFaults* faults) {
  const auto sync = [file] { return ::fdatasync(file) == 0; };
  return faults != nullptr ? faults->sync(path, sync) : sync();
}

}  // namespace rift::engine
