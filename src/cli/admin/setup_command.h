// What `rift init`, `rift invite` and `rift join` share. Main thread only.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "cli/admin/machine.h"
#include "cli/command/command.h"

namespace rift::cli {

inline constexpr std::chrono::days node_certificate_life{365};

struct SetupOptions;
using SetupStep = Result<Output> (*)(const SetupOptions&);

struct SetupOptions {
  SetupStep step = nullptr;
  Machine machine;
  std::string word;  // the node to invite, or the file of the token
  std::vector<std::string> hosts;
  bool replaces = false;
  bool accepts_loss = false;
};

// Makes the command run `step`, and adds --etc.
SetupOptions& add_setup(Command& command, SetupStep step);
// Adds the flags that describe the node of this machine.
void add_machine_flags(Command& command, Machine& machine);

}  // namespace rift::cli
