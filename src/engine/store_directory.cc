#include "engine/store_directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "engine/directory.h"

namespace rift::engine {
namespace {

constexpr const char* lock_name = "IN_USE";

// The lock belongs to the open file, not to the process. So it also excludes a second store in
// this process, and closing another descriptor of the file does not release it.
bool lock_whole(int file) {
  struct flock whole {};
  whole.l_type = F_WRLCK;
  whole.l_whence = SEEK_SET;
  return ::fcntl(file, F_OFD_SETLK, &whole) == 0;
}

}  // namespace

Result<std::unique_ptr<StoreDirectory>> StoreDirectory::take(const std::string& path, const std::string& descriptors) {
  TRY(make_directories(path));
  std::unique_ptr<StoreDirectory> directory(new StoreDirectory(path));
  TRY(directory->open_and_lock(descriptors));
  return directory;
}

StoreDirectory::~StoreDirectory() {
  for (const auto& [name, file] : relied_upon_) ::close(file.descriptor);
  if (lock_ >= 0) ::close(lock_);
  if (directory_.descriptor >= 0) ::close(directory_.descriptor);
}

Result<void> StoreDirectory::open_and_lock(const std::string& descriptors) {
  const int opened = ::open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (opened < 0) return fail(Code::io, "cannot open the directory " + path_ + ": " + std::strerror(errno));
  directory_.descriptor = opened;
  directory_ = TRY(identify(opened, path_));
  lock_ = ::openat(opened, lock_name, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
  if (lock_ < 0 || !lock_whole(lock_)) {
    return fail(Code::io, "the data directory " + path_ + " is in use by a running node, or cannot be written (" +
                              std::strerror(errno) + "); stop that node or choose another directory");
  }
  keep_from_cleaners();
  inside_ = descriptors + "/" + std::to_string(opened);
  struct stat found {};
  if (::stat(inside_.c_str(), &found) != 0 || !directory_.is(found)) inside_ = path_;
  return rely_on(lock_name);
}

// systemd-tmpfiles deletes old files below /tmp, but skips a locked directory (tmpfiles.d(5),
// "Age"). It holds the lock itself while it looks, so an attempt may fail; check() repeats it.
void StoreDirectory::keep_from_cleaners() const { (void)::flock(directory_.descriptor, LOCK_EX | LOCK_NB); }

Result<StoreDirectory::Opened> StoreDirectory::identify(int descriptor, const std::string& name) const {
  struct stat found {};
  if (::fstat(descriptor, &found) != 0) return fail(Code::io, "cannot access " + name + ": " + std::strerror(errno));
  return Opened{.descriptor = descriptor, .device = found.st_dev, .inode = found.st_ino};
}

std::string StoreDirectory::readable(std::string message) const {
  if (inside_ == path_) return message;
  for (auto at = message.find(inside_); at != std::string::npos; at = message.find(inside_, at + path_.size()))
    message.replace(at, inside_.size(), path_);
  return message;
}

Result<void> StoreDirectory::rely_on(const std::string& name) {
  const int file = ::openat(directory_.descriptor, name.c_str(), O_PATH | O_CLOEXEC);
  if (file < 0) return fail(Code::io, "cannot open " + path_ + "/" + name + ": " + std::strerror(errno));
  auto opened = identify(file, path_ + "/" + name);
  if (!opened) {
    ::close(file);
    return Failed(opened.error());
  }
  drop(name);
  const Lock lock(mutex_);
  relied_upon_[name] = *opened;
  return {};
}

void StoreDirectory::drop(const std::string& name) {
  const Lock lock(mutex_);
  const auto file = relied_upon_.find(name);
  if (file == relied_upon_.end()) return;
  ::close(file->second.descriptor);
  relied_upon_.erase(file);
}

Result<void> StoreDirectory::check() const {
  const auto gone = [](const std::string& what) {
    return fail(Code::io, what + " was removed, renamed or replaced while the node was running: new writes would be " +
                              "lost after a restart");
  };
  // Other errors, such as a lack of memory or permission, prove nothing.
  const auto is_gone = [](int looked, const Opened& file, const struct stat& found) {
    return looked == 0 ? !file.is(found) : errno == ENOENT || errno == ENOTDIR || errno == ELOOP;
  };
  struct stat found {};
  if (is_gone(::stat(path_.c_str(), &found), directory_, found)) return gone("the directory " + path_);
  keep_from_cleaners();
  const Lock lock(mutex_);
  for (const auto& [name, file] : relied_upon_) {
    if (is_gone(::fstatat(directory_.descriptor, name.c_str(), &found, 0), file, found))
      return gone("the file " + path_ + "/" + name);
  }
  return {};
}

}  // namespace rift::engine
