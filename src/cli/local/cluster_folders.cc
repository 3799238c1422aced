#include "cli/local/cluster_folders.h"

#include <filesystem>

#include <fmt/core.h>

#include "cli/command/command.h"
#include "cli/common/cluster_choice.h"
#include "cluster/folder_lock.h"
#include "cluster/listing.h"
#include "cluster/plan.h"
#include "cluster/removal.h"
#include "table/table.h"

namespace rift::cli {
namespace {

struct RmOptions {
  ClusterChoice cluster;
  bool yes = false;
  bool is_named = false;  // RIFT_CLUSTER is enough: the parser counts it as --name
};

std::string flag_of(const cluster::Listed& it) {
  return it.name.empty() ? "--dir " + shell_word(it.dir) : "--name " + it.name;
}

Output list_local_clusters(const NoOptions&, const Console&) {
  Json entries = Json::array();
  table::Table rows{.columns = {{.width = 5}, {.width = 9}, {.width = 20}, {}}};
  for (const cluster::Listed& it : cluster::list_clusters()) {
    entries.push({{"name", it.name}, {"dir", it.dir}, {"up", it.is_up}, {"nodes", it.nodes}});
    const std::string nodes =
        it.nodes == 0 ? "corrupt" : fmt::format("{:>2} {}", it.nodes, it.nodes == 1 ? "node" : "nodes");
    rows.add({it.is_up ? "up" : "down", nodes, flag_of(it), it.name.empty() ? "" : it.dir});
  }
  Output output(Json{{"schema", "rift.cluster_ls/1"}, {"clusters", entries}});
  output.text(table::terminal(rows));
  if (rows.rows.empty()) output.note("no local clusters; `rift cluster up` creates one");
  return output;
}

// Returns why the cluster must not be deleted, or nothing. May ask the user.
std::optional<Output> why_kept(const RmOptions& options, const Console& console) {
  const std::string flag = options.cluster.flag();
  const std::string dir = options.cluster.folder();
  if (const auto plan = cluster::read_plan(dir); !plan) {
    std::error_code error;
    if (!std::filesystem::exists(dir + "/cluster.json", error)) return refusal(plan.error(), "rift cluster ls");
    return refusal(plan.error(), "rm -r " + shell_word(dir) +
                                     "   (check the contents first: cluster.json is unreadable, so rift "
                                     "cannot identify the cluster's files)");
  }
  if (cluster::FolderLock::is_held(dir))
    return refusal({Code::already_exists, "the cluster in " + dir + " is up"}, "rift cluster down" + flag);
  if (options.yes && options.is_named) return std::nullopt;
  // A script that names no cluster would delete the default one.
  if (options.yes)
    return refusal({Code::invalid, "nothing was deleted: --yes needs the cluster's --name or --dir"},
                   "rift cluster rm --yes --name " + options.cluster.name);
  if (console.can_ask() && console.is_confirmed("delete the cluster in " + dir + " and all its data?"))
    return std::nullopt;
  return refusal({Code::invalid, "nothing was deleted: not confirmed"},
                 "rift cluster rm --yes" + (flag.empty() ? " --name " + options.cluster.name : flag));
}

Output remove_local_cluster(const RmOptions& options, const Console& console) {
  const std::string dir = options.cluster.folder();
  if (const auto why = why_kept(options, console)) return *why;
  const auto left = cluster::remove_cluster(dir);
  if (!left) {
    const bool has_begun = left.error().code == Code::io;  // other errors delete nothing
    return refusal(left.error(),
                   has_begun ? "repeat the command: the deletion may have stopped halfway" : "rift cluster ls");
  }
  Output output(Json{{"schema", "rift.cluster_rm/1"}, {"dir", dir}, {"left", *left}});
  output.line("deleted the cluster in {}", dir);
  for (const std::string& folder : *left)
    output.line("{} was kept: it contains files that do not belong to the cluster", folder);
  return output;
}

}  // namespace

std::string flags_of_other_clusters(const std::string& dir) {
  std::string flags;
  std::error_code error;
  for (const auto& it : cluster::list_clusters()) {
    if (it.is_up && !std::filesystem::equivalent(it.dir, dir, error))
      flags += (flags.empty() ? "" : ", ") + flag_of(it);
  }
  return flags;
}

Command cluster_ls_command() {
  Command command({.name = "cluster ls",
                   .position = 40,
                   .summary = "List local clusters; those created with --dir appear only while running",
                   .example = "rift cluster ls"});
  command.runs(list_local_clusters);
  command.add_format();
  return command;
}

Command cluster_rm_command() {
  Command command({.name = "cluster rm",
                   .position = 50,
                   .summary = "Delete a stopped local cluster and its data",
                   .example = "rift cluster rm --name class --yes"});
  auto& options = command.runs(remove_local_cluster);
  add_cluster_choice(command, options.cluster);
  for (const char* name : {"--name", "--dir"}) command.flag(name).sets_if_given(options.is_named);
  command.add("--yes", options.yes, "Skip the confirmation prompt; requires --name or --dir");
  command.add_format();
  return command;
}

}  // namespace rift::cli
