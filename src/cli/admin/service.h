// Starts the node of this machine: as the systemd service of the package, or else as a process in
// the background. Main thread only; blocks.
#pragma once

#include "cli/admin/machine.h"
#include "client/admin.h"

namespace rift::cli {

bool uses_systemd(const Machine& machine);
// Creates the folder for the user riftkv, and makes it writable in the unit's sandbox.
Result<void> give_data_folder_to_service(const std::string& data);
// Returns when `admin` reaches the node: its process id, or 0 under systemd. An error says where
// its log is.
Result<pid_t> start_service(const Machine& machine, AdminClient& admin);
// Undoes the start_service() that has returned `pid`, and waits until the node has exited.
Result<void> stop_service(const Machine& machine, pid_t pid);

}  // namespace rift::cli
