#include "cluster/descriptor.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>

#include "base/steady.h"
#include "cluster/io_error.h"

namespace rift::cluster {
namespace {

constexpr std::size_t read_line_bytes_max = std::size_t{64} * 1024;

Result<Descriptor> open_descriptor(const std::string& path, int flags, mode_t mode) {
  const int fd = ::open(path.c_str(), flags | O_CLOEXEC, mode);
  if (fd < 0) return io_error("cannot open " + path);
  return Descriptor(fd);
}

}  // namespace

Descriptor::~Descriptor() {
  if (fd_ >= 0) ::close(fd_);
}

Result<Descriptor> Descriptor::empty_input() { return open_descriptor("/dev/null", O_RDONLY, 0); }

Result<Descriptor> Descriptor::append_to(const std::string& path, mode_t mode) {
  return open_descriptor(path, O_WRONLY | O_CREAT | O_APPEND, mode);
}

bool Descriptor::wait_until_readable(Time deadline) const {
  pollfd entry{.fd = fd_, .events = POLLIN, .revents = 0};
  int ready = -1;
  do {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(std::max(deadline - steady_now(), Duration()));
    ready = ::poll(&entry, 1, static_cast<int>(left.count()));
  } while (ready < 0 && errno == EINTR);
  return ready > 0;
}

Result<SocketPair> SocketPair::create() {
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) return io_error("cannot create a socket pair");
  return SocketPair{.ours = Descriptor(ends[0]), .theirs = Descriptor(ends[1])};
}

Result<Pipe> Pipe::create() {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return io_error("cannot create a pipe");
  return Pipe{.reader = Descriptor(ends[0]), .writer = Descriptor(ends[1])};
}

Result<std::string> LineReader::next(Duration limit) {
  const Time deadline = steady_now() + limit;
  while (pending_.find('\n') == std::string::npos) {
    if (pending_.size() >= read_line_bytes_max) return rift::fail(Code::io, "the line is too long");
    if (!input_.wait_until_readable(deadline)) return rift::fail(Code::timeout, "no line arrived in time");
    std::array<char, 4096> bytes{};
    const ssize_t size = ::read(input_.get(), bytes.data(), bytes.size());
    if (size <= 0) return rift::fail(Code::io, "the input has ended");
    pending_.append(bytes.data(), static_cast<std::size_t>(size));
  }
  std::string line = pending_.substr(0, pending_.find('\n'));
  pending_.erase(0, line.size() + 1);
  return line;
}

}  // namespace rift::cluster
