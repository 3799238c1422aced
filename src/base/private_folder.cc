#include "base/private_folder.h"

#include <sys/stat.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

#include <fmt/core.h>

namespace rift {
namespace {

Result<mode_t> mode_of(const std::string& path) {
  struct stat now {};
  if (::stat(path.c_str(), &now) == 0) return now.st_mode & ALLPERMS;
  return fail(Code::io, fmt::format("cannot access {}: {}", path, std::strerror(errno)));
}

bool is_shared(mode_t mode) { return (mode & S_ISGID) != 0 && (mode & S_IRWXG) != 0; }

}  // namespace

Result<void> make_private_folder(const std::string& path) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (error) return fail(Code::io, fmt::format("cannot create {}: {}", path, error.message()));
  const mode_t mode = TRY(mode_of(path));
  const mode_t allowed = S_IRWXU | (is_shared(mode) ? S_ISGID | S_IRWXG : 0U);
  // chmod fails if the folder belongs to another account, as a mounted volume may. Leave it then.
  if ((mode & ~allowed) != 0) (void)::chmod(path.c_str(), mode & allowed);
  return {};
}

Result<bool> make_outer_folder(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::exists(path, error)) TRY(make_private_folder(path));
  return is_shared(TRY(mode_of(path)));
}

}  // namespace rift
