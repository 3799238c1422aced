// What the commands on one key share: get, put, del, cas, add and remove. Main thread only.
#pragma once

#include <functional>
#include <string>

#include "cli/data/data_command.h"

namespace rift::cli {

// A member stays empty if the command does not have its flag.
struct KeyOptions : DataOptions {
  std::string command;  // its name, which also names the JSON schema
  std::string key;
  std::string ttl;
  std::string seen;
  std::string context;
};

// Adds a command that has --ks, a key and --level. `options` must live as long as `app`.
CLI::App& add_key_command(CLI::App& app, const CommandHelp& help, KeyOptions& options);
void add_ttl_option(CLI::App& command, KeyOptions& options);
CLI::Option* add_seen_option(CLI::App& command, KeyOptions& options);
// `otherwise` says what the command means without the flag.
CLI::Option* add_context_option(CLI::App& command, KeyOptions& options, const std::string& otherwise);

Result<caller::Operation> key_operation(const KeyOptions& options, Verb verb, std::string value = {});

struct KeyCall {
  Result<caller::Operation> operation;           // an error is shown as a usage error
  std::function<Answer(Client&)> send = {};      // empty: execute the operation
  std::function<Exit(Show, Answer&)> show = {};  // empty: show_response()
  bool shows_progress = false;                   // `send` has its own line on the terminal
};
// Connects, sends the operation, and shows the answer with advice.
Exit run_key_call(const Context& context, const KeyOptions& options, const KeyCall& call);

}  // namespace rift::cli
