#include "cluster/removal.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <initializer_list>

#include <fmt/core.h>

#include "cluster/folder_lock.h"
#include "cluster/plan.h"
#include "env/fault_board.h"

namespace rift::cluster {
namespace {

namespace fs = std::filesystem;

class Removal {
 public:
  Removal(fs::path files, fs::path dir) : files_(std::move(files)), dir_(std::move(dir)) {}

  // Deletes the files `made` in this folder of the cluster, then the folder if it is empty.
  Result<void> clear(const fs::path& folder, std::initializer_list<const char*> made) {
    if (!is_inside(folder)) return {};
    const fs::path path = files_ / folder;
    std::error_code error;
    for (const std::string name : made) {
      // Symbolic links, and folders other than the store, were created by a user.
      const fs::file_type type = fs::symlink_status(path / name, error).type();
      if (type == fs::file_type::symlink || (type == fs::file_type::directory && name != "store")) continue;
      fs::remove_all(path / name, error);
      if (error) {
        return rift::fail(Code::io,
                          fmt::format("cannot delete {}: {}", (dir_ / folder / name).string(), error.message()));
      }
    }
    if (!fs::is_empty(path, error)) keep(folder == "." ? dir_ : dir_ / folder);
    if (folder != ".") fs::remove(path, error);
    return {};
  }
  // Only a cluster with fault injection has this file, so the content must show who made it.
  Result<void> clear_fault_board(const fs::path& folder) {
    const fs::path path = files_ / folder / "faults";
    std::error_code error;
    if (!is_inside(folder) || !fs::is_regular_file(fs::symlink_status(path, error)) || !env::FaultBoard::open(path))
      return {};
    fs::remove(path, error);
    if (!error) return {};
    return rift::fail(Code::io,
                      fmt::format("cannot delete {}: {}", (dir_ / folder / "faults").string(), error.message()));
  }
  std::vector<std::string> remaining() && { return std::move(remaining_); }

 private:
  // False if a part of the path is a symbolic link, whose target does not belong to the cluster.
  bool is_inside(const fs::path& folder) const {
    fs::path path = files_;
    return std::all_of(folder.begin(), folder.end(), [&](const fs::path& part) {
      std::error_code error;
      return fs::is_directory(fs::symlink_status(path /= part, error));
    });
  }
  // Lists a folder that remains, unless one inside it is listed: so clear the inner folders first.
  void keep(const std::string& folder) {
    const bool is_covered = std::any_of(remaining_.begin(), remaining_.end(),
                                        [&](const std::string& inner) { return inner.starts_with(folder + "/"); });
    if (!is_covered) remaining_.push_back(folder);
  }

  fs::path files_;  // the locked folder, even if its path leads elsewhere by now
  fs::path dir_;
  std::vector<std::string> remaining_;
};

}  // namespace

Result<std::vector<std::string>> remove_cluster(const std::string& dir) {
  TRY(read_plan(dir));  // check before taking the lock, which would create the folder
  const FolderLock lock = TRY(FolderLock::take(dir));
  const Plan plan = TRY(read_plan(lock.files()));
  Removal removal(lock.files(), dir);
  for (const NodePlan& node : plan.nodes) {
    const fs::path folder = to_string(node.node);
    TRY(removal.clear(folder / "data", {"store", "format"}));
    TRY(removal.clear_fault_board(folder));
    TRY(removal.clear(folder, {"node.toml", "log", "log.1"}));
  }
  // Delete the plan last, so that an interrupted removal can be repeated.
  TRY(removal.clear(
      ".", {"control.sock", "supervisor.log", "supervisor.log.1", "cluster.json.new", "cluster.json", "lock"}));
  ::rmdir(dir.c_str());  // fails if the folder is not empty, or is reached through a symbolic link
  return std::move(removal).remaining();
}

}  // namespace rift::cluster
