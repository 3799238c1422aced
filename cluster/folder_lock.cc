#include "cluster/folder_lock.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <thread>
#include <utility>

#include <fmt/core.h>

#include "base/private_folder.h"
#include "cluster/control.h"
#include "cluster/io_error.h"
#include "cluster/plan.h"

namespace rift::cluster {
namespace {

constexpr auto lock_patience = std::chrono::seconds(3);
constexpr auto lock_period = std::chrono::milliseconds(20);

// Also returns false if the file system does not answer, because then nothing is known to be lost.
bool is_replaced(const std::string& path, int held) {
  struct stat there {};
  struct stat ours {};
  if (::stat(path.c_str(), &there) != 0) return errno == ENOENT || errno == ENOTDIR || errno == ELOOP;
  return ::fstat(held, &ours) == 0 && (there.st_dev != ours.st_dev || there.st_ino != ours.st_ino);
}

// Returns nothing if there is no lock file, or if its state cannot be read. The shared lock taken
// here for a moment can make a simultaneous FolderLock::take() fail, which then tries again.
std::optional<bool> is_locked(const std::string& dir) {
  const int lock = ::open((dir + "/lock").c_str(), O_RDONLY | O_CLOEXEC);
  if (lock < 0) return std::nullopt;
  const int error = ::flock(lock, LOCK_SH | LOCK_NB) == 0 ? 0 : errno;
  ::close(lock);
  return error == 0 || error == EWOULDBLOCK ? std::optional(error != 0) : std::nullopt;
}

}  // namespace

Result<FolderLock> FolderLock::take(const std::string& dir) {
  const auto deadline = std::chrono::steady_clock::now() + lock_patience;
  while (true) {
    const bool is_served = TRY(has_listener(control_path(dir)));
    FolderLock lock(dir);
    TRY(lock.open());
    const bool is_ours = ::flock(lock.lock_, LOCK_EX | LOCK_NB) == 0;
    if (!is_ours && errno != EWOULDBLOCK) return io_error(fmt::format("cannot lock {}/lock", dir));
    if (is_ours && !is_served && !lock.why_lost()) return lock;
    // If a supervisor answers and the lock is held, a cluster is up. Only one of the two soon
    // passes: the last node of a killed supervisor is still ending, or a supervisor is starting, or
    // has not noticed yet that its lock was removed.
    if ((is_served && !is_ours) || std::chrono::steady_clock::now() > deadline)
      return rift::fail(Code::already_exists,
                        fmt::format("{} is in use by a cluster that is running, starting, stopping or being deleted{}",
                                    dir, is_served ? "; `rift cluster restart NODE` starts a stopped node" : ""));
    std::this_thread::sleep_for(lock_period);
  }
}

bool FolderLock::is_held(const std::string& dir) { return is_locked(dir) == true; }
bool FolderLock::is_free(const std::string& dir) { return is_locked(dir) == false; }

Result<void> FolderLock::open() {
  is_shared_ = TRY(make_outer_folder(dir_));
  folder_ = ::open(dir_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (folder_ < 0) return io_error("cannot open " + dir_);
  lock_ = ::openat(folder_, "lock", O_RDWR | O_CREAT | O_CLOEXEC, is_shared_ ? 0660 : 0600);
  if (lock_ < 0) return io_error(fmt::format("cannot open {}/lock", dir_));
  return {};
}

FolderLock::~FolderLock() {
  if (lock_ >= 0) ::close(lock_);
  if (folder_ >= 0) ::close(folder_);
}

FolderLock::FolderLock(FolderLock&& other) noexcept
    : dir_(std::move(other.dir_)),
      folder_(std::exchange(other.folder_, -1)),
      lock_(std::exchange(other.lock_, -1)),
      is_shared_(other.is_shared_) {}

std::string FolderLock::files() const { return fmt::format("/proc/self/fd/{}", folder_); }

std::optional<std::string> FolderLock::why_lost(std::initializer_list<std::string_view> names) const {
  const auto lost = [](const std::string& path) { return path + " was removed, renamed or replaced"; };
  if (is_replaced(dir_, folder_)) return lost(dir_);
  if (is_replaced(dir_ + "/lock", lock_)) return lost(dir_ + "/lock");
  for (const std::string_view name : names) {
    struct stat ignored {};
    if (::fstatat(folder_, std::string(name).c_str(), &ignored, 0) != 0 && errno == ENOENT)
      return fmt::format("{}/{} was removed or renamed", dir_, name);
  }
  return std::nullopt;
}

std::optional<std::string> FolderLock::renamed_to() const {
  struct stat ours {};
  if (!is_replaced(dir_, folder_) || ::fstat(folder_, &ours) != 0 || ours.st_nlink == 0) return std::nullopt;
  std::error_code error;
  const auto path = std::filesystem::read_symlink(files(), error);
  return error ? std::nullopt : std::optional(path.string());
}

// systemd-tmpfiles skips a locked directory with everything in it (tmpfiles.d(5), "Age"). The lock
// stays until the folder is closed. Locking fails while systemd-tmpfiles itself holds the lock.
// Other programs look at the time of the last access.
void FolderLock::keep_from_cleaners() const {
  (void)::flock(folder_, LOCK_EX | LOCK_NB);
  constexpr timespec times[2] = {{.tv_sec = 0, .tv_nsec = UTIME_NOW}, {.tv_sec = 0, .tv_nsec = UTIME_OMIT}};
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator it(files(), error), end; !error && it != end; it.increment(error))
    (void)::utimensat(AT_FDCWD, it->path().c_str(), times, AT_SYMLINK_NOFOLLOW);
}

}  // namespace rift::cluster
