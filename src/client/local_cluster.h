// Finds the cluster that `rift cluster up` started, by the same rules as the `rift` command. The
// module `cluster` writes the files that this reads, but is not part of the SDK. Any thread.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"

namespace rift::client {

// Returns the client addresses of the local cluster named by RIFT_CLUSTER, or of the default one.
// Errors: invalid, for a bad name; unreachable, if the cluster does not exist or is down.
Result<std::vector<std::string>> local_endpoints();

}  // namespace rift::client
