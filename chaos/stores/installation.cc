#include "chaos/stores/installation.h"

#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fstream>

#include "base/printable.h"
#include "cluster/io_error.h"

namespace rift::chaos::stores {
namespace {

namespace fs = std::filesystem;

constexpr auto installer_silence_max = std::chrono::hours(2);
constexpr auto installer_exit_limit = std::chrono::seconds(10);

// Root's home will not do: a recipe's `user` cannot enter it.
fs::path default_stores_dir() {
  if (::geteuid() == 0) return "/usr/local/share/rift/stores";
  const char* data = std::getenv("XDG_DATA_HOME");
  if (data != nullptr && *data == '/') return fs::path(data) / "rift/stores";
  const char* home = std::getenv("HOME");
  if (home == nullptr || *home != '/') {
    const passwd* account = ::getpwuid(::geteuid());
    home = account == nullptr ? "/" : account->pw_dir;
  }
  return fs::path(home) / ".local/share/rift/stores";
}

}  // namespace

fs::path stores_dir() {
  std::error_code error;
  const char* named = std::getenv("RIFT_STORES");
  if (named != nullptr && *named != '\0') return fs::absolute(named, error);
  const fs::path own_dir = fs::read_symlink("/proc/self/exe", error).parent_path();
  fs::path beside = own_dir.parent_path() / "stores";
  const bool is_in_build_tree = fs::exists(own_dir / "CMakeCache.txt", error);
  return is_in_build_tree || fs::is_directory(beside / "bin", error) ? beside : default_stores_dir();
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
  return rift::fail(Code::unsupported,
                    fmt::format("{} is not installed ({}){}{}{}", printable(recipe.title), version.error().detail,
                                recipe.install.empty() ? "" : "; ", printable(recipe.install),
                                recipe.dir.empty() ? ", or set RIFT_STORES to a directory that has it" : ""));
}

Result<std::string> install_store(const Recipe& recipe, Shell& shell,
                                  const std::function<void(const std::string&)>& tell) {
  ASSERT(recipe.dir.empty());
  const Descriptor nothing = TRY(Descriptor::empty_input());
  cluster::Pipe output = TRY(cluster::Pipe::create());
  cluster::ProcessTree installer =
      TRY(shell.launch({}, {.command = {"/bin/sh", "-c", R"(exec /bin/sh "$RECIPE/../install.sh" "$0")", recipe.name},
                            .descriptors = {nothing.get(), output.writer.get(), output.writer.get()}}));
  output.writer = Descriptor();
  cluster::LineReader lines(std::move(output.reader));
  std::string last = "the installer has failed";
  while (const auto line = lines.next(installer_silence_max)) {
    if (line->empty()) continue;
    last = printable(*line, line->size());
    tell(last);
  }
  installer.wait(installer_exit_limit);
  const auto status = installer.exit();
  if (!status) return rift::fail(Code::timeout, "the installer did not finish");
  if (status->shell_code() != 0) return rift::fail(Code::io, last);
  auto version = shell.first_line(recipe.version);
  if (version) return version;
  return rift::fail(Code::io, fmt::format("it does not run ({}). Remove its files from {}, and install it again",
                                          version.error().detail, stores_dir().string()));
}

}  // namespace rift::chaos::stores
