// What `rift init`, `rift invite` and `rift join` share. Main thread only.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "cli/admin/machine.h"
#include "cli/commands.h"

namespace rift::cli {

inline constexpr std::chrono::days node_certificate_life{365};

struct SetupOptions {
  Machine machine;
  std::string word;  // the node to invite, or the file of the token
  std::vector<std::string> hosts;
  bool replaces = false;
  bool accepts_loss = false;
};

struct SetupCommand {
  std::string name;
  std::string example;  // the arguments
  std::string help;
  Result<void> (*run)(const SetupOptions&) = nullptr;
};

// Adds the command with the flags that describe the machine.
std::pair<CLI::App*, std::shared_ptr<SetupOptions>> add_setup_command(CLI::App& app, Context& context,
                                                                      const SetupCommand& command);

}  // namespace rift::cli
