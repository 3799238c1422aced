// Which local cluster a command means. Main thread only.
#pragma once

#include <string>

#include "cli/command/command.h"

namespace rift::cli {

// The cluster in the folder `dir` (--dir), or, if that is empty, the one called `name` (--name).
struct ClusterChoice {
  std::string name = "default";
  std::string dir;
  std::string folder() const;
  // " --name two" or " --dir X", for the commands that we print. Empty if they mean this cluster
  // without a flag.
  std::string flag() const;
};

void add_cluster_choice(Command& command, ClusterChoice& choice);

}  // namespace rift::cli
