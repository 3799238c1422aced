#include "chaos/stores/installation.h"

#include <sys/stat.h>

#include <fstream>

#include "chaos/report/words.h"
#include "cluster/io_error.h"

namespace rift::chaos::stores {

namespace fs = std::filesystem;

fs::path stores_dir() {
  std::error_code error;
  const char* named = std::getenv("RIFT_STORES");
  if (named != nullptr && *named != '\0') return fs::absolute(named, error);
  return fs::read_symlink("/proc/self/exe", error).parent_path().parent_path() / "stores";
}

Result<void> unpack_recipes(const fs::path& dir) {
  for (const auto& [name, text] : recipe_files()) {
    std::error_code error;
    fs::create_directories((dir / name).parent_path(), error);
    if (!(std::ofstream(dir / name) << text).flush()) return cluster::io_error("cannot write to " + dir.string());
    // The nodes may run as another user, whatever the umask is.
    for (const fs::path& path : {dir, (dir / name).parent_path(), dir / name}) ::chmod(path.c_str(), 0755);
  }
  return {};
}

Result<std::string> installed_version(const Recipe& recipe, Shell& shell) {
  auto version = shell.first_line(recipe.version);
  if (version) return version;
  if (version.error().code == Code::timeout)
    return rift::fail(Code::timeout, "the recipe's 'version' command did not finish");
  return rift::fail(
      Code::unsupported,
      fmt::format("{} is not installed ({}){}{}{}", report::printable(recipe.title), version.error().detail,
                  recipe.install.empty() ? "" : "; ", report::printable(recipe.install),
                  recipe.dir.empty() ? ", or set RIFT_STORES to the directory build/stores that has it" : ""));
}

}  // namespace rift::chaos::stores
