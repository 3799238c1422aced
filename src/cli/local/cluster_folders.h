// `rift cluster ls|rm`: lists the local clusters and deletes one with its data. Main thread only.
#pragma once

#include <string>

namespace rift::cli {

// The flags that choose the running clusters other than that in `dir`, such as "--name class, --dir
// /tmp/x". Empty if there are none.
std::string flags_of_other_clusters(const std::string& dir);

}  // namespace rift::cli
