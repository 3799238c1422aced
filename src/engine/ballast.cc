#include "engine/ballast.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "engine/directory.h"

namespace rift::engine {
namespace {

// Returns the space that the file really occupies. That is less than its length if the file was
// copied, or if the file system cannot reserve space.
std::uint64_t bytes_on_disk(int file) {
  struct stat found {};
  if (::fstat(file, &found) != 0) return 0;
  return std::min(static_cast<std::uint64_t>(found.st_size),
                  static_cast<std::uint64_t>(found.st_blocks) * stat_block_bytes);
}

}  // namespace

Ballast::Ballast(std::string path) : path_(std::move(path)) {
  const Lock lock(mutex_);
  file_ = ::open(path_.c_str(), O_RDWR | O_CLOEXEC);
  if (file_ >= 0) size_ = bytes_on_disk(file_);
}

Ballast::~Ballast() {
  if (file_ >= 0) ::close(file_);
}

void Ballast::grow_to(std::uint64_t bytes) {
  const Lock lock(mutex_);
  if (bytes <= size_) return;
  if (file_ < 0) file_ = ::open(path_.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (file_ < 0) {
    can_hold_ = errno == ENOSPC || errno == EDQUOT;
    return;
  }
  if (::fallocate(file_, 0, 0, static_cast<off_t>(bytes)) == 0) {
    size_ = bytes_on_disk(file_);
    can_hold_ = size_ >= bytes;  // ZFS reports success and makes a sparse file
  } else {
    // Any other error means that the disk is full, or failed once.
    can_hold_ = errno != EOPNOTSUPP && errno != ENOSYS;
    // The failed fallocate may have extended the file in part.
    (void)!::ftruncate(file_, static_cast<off_t>(size_.load()));
  }
}

bool Ballast::give(std::uint64_t bytes, std::uint64_t kept) {
  const Lock lock(mutex_);
  if (size_ <= kept) return false;
  const std::uint64_t left = size_ - std::min<std::uint64_t>(size_ - kept, bytes);
  if (::ftruncate(file_, static_cast<off_t>(left)) != 0) return false;
  size_ = left;
  return true;
}

}  // namespace rift::engine
