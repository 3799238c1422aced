#include "cli/data/value_file.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>

#include <fmt/core.h>

#include "base/limits.h"

namespace rift::cli {

Result<std::string> read_value(const std::string& path) {
  std::FILE* file = path == "-" ? stdin : std::fopen(path.c_str(), "rb");
  if (file == nullptr) return rift::fail(Code::invalid, fmt::format("cannot read {}: {}", path, std::strerror(errno)));
  std::string bytes(limits::value_bytes_max + 1, '\0');
  bytes.resize(std::fread(bytes.data(), 1, bytes.size(), file));
  const bool is_read = std::ferror(file) == 0;
  if (file != stdin) std::fclose(file);
  if (!is_read) return rift::fail(Code::invalid, "cannot read " + path);
  return bytes;
}

namespace {

// Reserves the space before anything is overwritten, so that a full disk does not cost the old
// content. Returns 0 or an errno; 0 also if the file system cannot reserve space. Checks the limit
// on the size of files first, because a write beyond it would end this process (SIGXFSZ).
int reserve(int fd, std::size_t bytes) {
  rlimit limit{};
  if (::getrlimit(RLIMIT_FSIZE, &limit) == 0 && bytes > limit.rlim_cur) return EFBIG;
  if (bytes == 0 || ::fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, static_cast<off_t>(bytes)) == 0) return 0;
  return errno == ENOSPC || errno == EDQUOT || errno == EFBIG ? errno : 0;
}

int write_all(int fd, ByteView value) {
  while (!value.empty()) {
    const ssize_t n = ::write(fd, value.data(), value.size());
    if (n < 0 && errno != EINTR) return errno;
    if (n > 0) value.remove_prefix(static_cast<std::size_t>(n));
  }
  return 0;
}

int replace_content(int fd, ByteView value) {
  struct stat file {};
  const bool is_regular = ::fstat(fd, &file) == 0 && S_ISREG(file.st_mode);
  int error = is_regular ? reserve(fd, value.size()) : 0;
  if (error == 0) error = write_all(fd, value);
  if (error == 0 && is_regular && ::ftruncate(fd, static_cast<off_t>(value.size())) != 0) error = errno;
  return error;
}

}  // namespace

Result<void> write_value(const std::string& path, ByteView value) {
  const int fd = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0666);
  int error = fd < 0 ? errno : replace_content(fd, value);
  if (fd >= 0 && ::close(fd) != 0 && error == 0) error = errno;
  if (error == 0) return {};
  return rift::fail(Code::invalid, fmt::format("cannot write {}: {}", path, std::strerror(error)));
}

}  // namespace rift::cli
