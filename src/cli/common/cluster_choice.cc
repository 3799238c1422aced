#include "cli/common/cluster_choice.h"

#include <cstdlib>

#include "cluster/plan.h"

namespace rift::cli {

std::string ClusterChoice::folder() const { return dir.empty() ? cluster::default_folder(name) : dir; }

std::string ClusterChoice::flag() const {
  if (!dir.empty()) return " --dir " + shell_word(dir);
  // If RIFT_CLUSTER is set, a command without a flag means that cluster.
  const bool is_default = name == ClusterChoice{}.name && std::getenv("RIFT_CLUSTER") == nullptr;
  return is_default ? "" : " --name " + name;
}

void add_cluster_choice(Command& command, ClusterChoice& choice) {
  // With a mere check, an invalid RIFT_CLUSTER would run the command on the default cluster.
  const auto choose = [&choice](const std::string& name) {
    choice.name = name;
    return cluster::check_name(name);
  };
  command.add_read("--name", choose, "Name of the local cluster").from_variable("RIFT_CLUSTER").default_text =
      choice.name;
  command.add("--dir", choice.dir, "Directory of the local cluster (overrides --name)")
      .not_empty("the cluster that --name selects");
}

}  // namespace rift::cli
