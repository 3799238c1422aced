// Finds processes of this account in /proc, and the program that listens on a port. Blocking system
// calls; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace rift::cluster {

std::vector<int> process_ids();  // of all accounts

struct Process {
  int pid = 0;
  std::vector<std::string> command;
};
std::vector<Process> own_processes();

// Describes the program that listens on this TCP port of 127.0.0.1, such as "python3 -m http.server
// (pid 4242)". For programs of another account, only the account is known. Returns nothing if no
// program listens there.
std::optional<std::string> listener_on(std::uint16_t port);

}  // namespace rift::cluster
