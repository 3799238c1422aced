// What the commands on the data of one keyspace share. Main thread only.
#pragma once

#include <functional>
#include <string>

#include "cli/common/target.h"

namespace rift::cli {

struct DataOptions {
  Target target;
  std::string keyspace;
  std::string level;  // empty: the keyspace's default
  Duration max_staleness{};
};

struct CommandHelp {
  const char* name;
  const char* description;
  const char* example;
};

// Adds a command that has --ks. `options` must live as long as `app`.
CLI::App& add_data_command(CLI::App& app, const CommandHelp& help, DataOptions& options);
CLI::Option* add_level_option(CLI::App& command, std::string& level);
// The command must have --level already.
void add_staleness_option(CLI::App& command, DataOptions& options);

// Shows an error that the parser could not detect, and returns Exit::usage.
Exit refuse_arguments(const Context& context, const Error& error);

// Connects and calls `use`, or shows why that is impossible.
Exit with_client(const Context& context, const DataOptions& options, const std::function<Exit(Client&, Level)>& use);

}  // namespace rift::cli
