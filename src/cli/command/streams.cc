#include "cli/command/streams.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>

#include "base/printable.h"

namespace rift::cli {
namespace {

int first_write_errno = 0;  // errno of the first failed write

}  // namespace

void put_out(const std::string& text) {
  if (std::fwrite(text.data(), 1, text.size(), stdout) != text.size() && first_write_errno == 0)
    first_write_errno = errno;
}

Result<void> put_out_now(const std::string& text) {
  if (std::fwrite(text.data(), 1, text.size(), stdout) == text.size() && std::fflush(stdout) == 0) return {};
  const std::string why = std::strerror(errno);
  std::clearerr(stdout);  // reported here, so end_output() must not report it again
  return rift::fail(Code::io, why);
}

void flush_out() {
  if (std::fflush(stdout) != 0 && first_write_errno == 0) first_write_errno = errno;
}

Exit end_output(Exit exit) {
  flush_out();
  if (first_write_errno == 0) return exit;
  const Exit lost = lost_output(std::strerror(first_write_errno));
  return exit == Exit::done ? lost : exit;
}

Exit lost_output(std::string_view why) {
  std::clearerr(stdout);
  say(stderr, fmt::format("rift: the output is incomplete: {}\n", why));
  return Exit::usage;
}

std::string for_stdout(std::string_view text) {
  static const bool is_watched = is_terminal(STDOUT_FILENO);
  if (!is_watched) return std::string(text);
  std::string shown;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of("\t\n"), text.size());
    shown.append(printable(text.substr(0, end), end)).append(text.substr(end, 1));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return shown;
}

bool is_terminal(int fd) { return ::isatty(fd) == 1; }

void make_output_private() {
  struct stat output {};
  if (::fstat(STDOUT_FILENO, &output) == 0 && S_ISREG(output.st_mode) && ::fchmod(STDOUT_FILENO, 0600) != 0)
    tell("Cannot set the mode of the output file to 600: other users may be able to read it.\n");
}

void say(std::FILE* stream, const std::string& text) {
  std::fwrite(text.data(), 1, text.size(), stream);
  std::fflush(stream);
}

}  // namespace rift::cli
