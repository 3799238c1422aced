// `rift cluster ls|rm`: lists the local clusters and deletes one with its data. Main thread only.
#pragma once

#include <string>

#include "cli/commands.h"

namespace rift::cli {

void add_cluster_folders(CLI::App& cluster, Context& context);

// The flags that choose the running clusters other than that in `dir`, such as "--name class, --dir
// /tmp/x". Empty if there are none.
std::string flags_of_other_clusters(const std::string& dir);

}  // namespace rift::cli
