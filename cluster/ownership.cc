#include "cluster/ownership.h"

#include <fcntl.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <filesystem>

#include <fmt/core.h>

namespace rift::cluster {
namespace {

namespace fs = std::filesystem;

// The account that owns an existing folder and does not share it with this one.
std::optional<uid_t> foreign_owner(const fs::path& folder) {
  struct stat found {};
  if (::stat(folder.c_str(), &found) != 0 || !S_ISDIR(found.st_mode) || found.st_uid == ::geteuid())
    return std::nullopt;
  if (::faccessat(AT_FDCWD, folder.c_str(), R_OK | W_OK | X_OK, AT_EACCESS) == 0) return std::nullopt;
  return found.st_uid;
}

std::optional<std::string> describe(const fs::path& folder) {
  const auto owner = foreign_owner(folder);
  if (!owner) return std::nullopt;
  return fmt::format(
      "{} belongs to {}, but you are {}: choose another directory with --dir, or ask {} to change its owner",
      folder.string(), account_name(*owner), account_name(::geteuid()), account_name(*owner));
}

}  // namespace

std::string account_name(uid_t account) {
  std::array<char, 4096> strings{};  // a longer entry counts as unknown
  passwd entry{};
  passwd* found = nullptr;
  ::getpwuid_r(account, &entry, strings.data(), strings.size(), &found);
  return found != nullptr ? found->pw_name : fmt::format("account {}", account);
}

std::optional<std::string> why_foreign(const std::string& dir) {
  std::error_code error;
  fs::path folder = fs::absolute(dir, error);
  struct stat ignored {};
  while (::stat(folder.c_str(), &ignored) != 0 && folder.has_relative_path()) folder = folder.parent_path();
  if (auto why = describe(folder)) return why;
  if (folder != fs::absolute(dir, error)) return std::nullopt;
  for (fs::directory_iterator it(folder, error), end; !error && it != end; it.increment(error)) {
    if (auto why = describe(it->path())) return why;
    if (auto why = describe(it->path() / "data")) return why;
  }
  return std::nullopt;
}

}  // namespace rift::cluster
