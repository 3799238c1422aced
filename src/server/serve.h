// Runs one node as a process, for `rift serve`. It reads the configuration, starts a Server
// (server.h), and stops it cleanly on SIGTERM or SIGINT. If the store needs a salvage, it starts
// another. Each prints one JSON line once it listens. Called from the main thread.
#pragma once

#include <string>
#include <vector>

namespace rift::server {

struct ServeOptions {
  std::string config_path;
  std::vector<std::string> overrides;  // --set key=value
};

// Returns 0 after a clean stop, and 1 if the node cannot start (stderr says why). If the store
// fails later, the process exits with 1 at once.
int serve(const ServeOptions& options);

}  // namespace rift::server
