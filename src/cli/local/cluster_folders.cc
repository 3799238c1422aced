#include "cli/local/cluster_folders.h"

#include <filesystem>

#include <fmt/core.h>
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "cli/common/empty_word.h"
#include "cli/common/json_parts.h"
#include "cluster/folder_lock.h"
#include "cluster/listing.h"
#include "cluster/plan.h"
#include "cluster/removal.h"

namespace rift::cli {
namespace {

using json = nlohmann::ordered_json;

struct RmOptions {
  ClusterChoice cluster;
  bool yes = false;
  const CLI::App* verb = nullptr;
  // RIFT_CLUSTER is enough: the parser counts it as --name.
  bool is_named() const { return verb->count("--name") + verb->count("--dir") > 0; }
};

std::string flag_of(const cluster::Listed& it) {
  return it.name.empty() ? "--dir " + shell_word(it.dir) : "--name " + it.name;
}

Exit list_clusters(const Context& context) {
  const auto clusters = cluster::list_clusters();
  if (context.format == Format::json) {
    json value = {{"schema", "rift.cluster_ls/1"}, {"clusters", json::array()}};
    for (const auto& it : clusters)
      value["clusters"].push_back({{"name", it.name}, {"dir", it.dir}, {"up", it.is_up}, {"nodes", it.nodes}});
    write_json(value);
    return Exit::done;
  }
  for (const auto& it : clusters) {
    const std::string nodes =
        it.nodes == 0 ? "corrupt" : fmt::format("{:>2} {}", it.nodes, it.nodes == 1 ? "node" : "nodes");
    write_out("{:<5} {:<9} {:<20} {}\n", it.is_up ? "up" : "down", nodes, flag_of(it), it.name.empty() ? "" : it.dir);
  }
  if (clusters.empty()) tell("no local clusters; `rift cluster up` creates one\n");
  return Exit::done;
}

// Returns why the cluster must not be deleted, and a hint, or nothing. May ask the user.
std::optional<std::pair<Error, std::string>> why_kept(const Context& context, const RmOptions& options) {
  const std::string flag = options.cluster.flag();
  const std::string dir = options.cluster.folder();
  const auto plan = cluster::read_plan(dir);
  if (!plan) {
    std::error_code error;
    const bool is_damaged = std::filesystem::exists(dir + "/cluster.json", error);
    return std::pair(plan.error(), is_damaged ? "rm -r " + shell_word(dir) +
                                                    "   (check the contents first: cluster.json is unreadable, so rift "
                                                    "cannot identify the cluster's files)"
                                              : "rift cluster ls");
  }
  if (cluster::FolderLock::is_held(dir))
    return std::pair(Error{Code::already_exists, "the cluster in " + dir + " is up"}, "rift cluster down" + flag);
  if (options.yes && options.is_named()) return std::nullopt;
  // A script that names no cluster would delete the default one.
  if (options.yes)
    return std::pair(Error{Code::invalid, "nothing was deleted: --yes needs the cluster's --name or --dir"},
                     "rift cluster rm --yes --name " + options.cluster.name);
  if (can_ask(context.format) && is_confirmed("delete the cluster in " + dir + " and all its data?"))
    return std::nullopt;
  return std::pair(Error{Code::invalid, "nothing was deleted: not confirmed"},
                   "rift cluster rm --yes" + (flag.empty() ? " --name " + options.cluster.name : flag));
}

Exit rm(const Context& context, const RmOptions& options) {
  const std::string dir = options.cluster.folder();
  if (const auto why = why_kept(context, options)) return show_error(context.format, why->first, why->second);
  const auto left = cluster::remove_cluster(dir);
  if (!left) {
    const bool has_begun = left.error().code == Code::io;  // other errors delete nothing
    return show_error(context.format, left.error(),
                      has_begun ? "repeat the command: the deletion may have stopped halfway" : "rift cluster ls");
  }
  if (context.format == Format::json) {
    write_json({{"schema", "rift.cluster_rm/1"}, {"dir", dir}, {"left", *left}});
    return Exit::done;
  }
  write_out("deleted the cluster in {}\n", dir);
  for (const std::string& folder : *left)
    write_out("{} was kept: it contains files that do not belong to the cluster\n", folder);
  return Exit::done;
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

void add_cluster_folders(CLI::App& cluster, Context& context) {
  CLI::App* ls_verb =
      cluster.add_subcommand("ls", "List local clusters; those created with --dir appear only while running");
  ls_verb->footer("Example:  rift cluster ls");
  add_format(*ls_verb, context);
  ls_verb->callback([&context] { context.exit = list_clusters(context); });

  auto options = std::make_shared<RmOptions>();
  CLI::App* rm_verb = cluster.add_subcommand("rm", "Delete a stopped local cluster and its data");
  rm_verb->footer("Example:  rift cluster rm --name class --yes");
  add_cluster_choice(*rm_verb, options->cluster);
  rm_verb->add_flag("--yes", options->yes, "Skip the confirmation prompt; requires --name or --dir");
  add_format(*rm_verb, context);
  options->verb = rm_verb;
  rm_verb->callback([&context, options] { context.exit = rm(context, *options); });
}

}  // namespace rift::cli
