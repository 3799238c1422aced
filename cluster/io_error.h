// The error of a system call that has just failed.
#pragma once

#include <cerrno>
#include <cstring>
#include <string>

#include <fmt/format.h>

#include "base/result.h"

namespace rift::cluster {

inline Failed io_error(const std::string& what) {
  return rift::fail(Code::io, fmt::format("{}: {}", what, std::strerror(errno)));
}

}  // namespace rift::cluster
