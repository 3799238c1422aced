#include "cli/common/printed.h"

#include <cerrno>
#include <cstdio>
#include <cstring>

#include <fmt/core.h>

namespace rift::cli {
namespace {

int first_write_errno = 0;  // errno of the first failed write

}  // namespace

// Declared in cli/common/output.h.
void put_out(const std::string& text) {
  if (std::fwrite(text.data(), 1, text.size(), stdout) != text.size() && first_write_errno == 0)
    first_write_errno = errno;
}

Result<void> print_now(const std::string& text) {
  if (std::fwrite(text.data(), 1, text.size(), stdout) == text.size() && std::fflush(stdout) == 0) return {};
  const std::string why = std::strerror(errno);
  std::clearerr(stdout);  // reported here, so end_output() must not report it again
  return rift::fail(Code::io, why);
}

Exit end_output(Exit exit) {
  if (std::fflush(stdout) != 0 && first_write_errno == 0) first_write_errno = errno;
  if (first_write_errno == 0) return exit;
  const Exit lost = lost_output(std::strerror(first_write_errno));
  return exit == Exit::done ? lost : exit;
}

Exit lost_output(std::string_view why) {
  std::clearerr(stdout);
  say(stderr, fmt::format("rift: the output is incomplete: {}\n", why));
  return Exit::usage;
}

}  // namespace rift::cli
