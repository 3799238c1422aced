// What the commands on one key share: get, put, del, cas, add and remove. Main thread only.
#pragma once

#include <functional>
#include <string>

#include "cli/data/data_command.h"

namespace rift::cli {

// A member stays empty if the command does not have its flag.
struct KeyOptions : DataOptions {
  std::string key;
  std::string ttl;
  std::string seen;
  std::string context;
};

// Adds --ks, the key and --level.
void add_key(Command& command, KeyOptions& options);
void add_expiry(Command& command, KeyOptions& options);
Flag& add_seen(Command& command, KeyOptions& options);
// `otherwise` says what the command means without the flag.
Flag& add_context(Command& command, KeyOptions& options, std::string_view otherwise);

Result<caller::Operation> key_operation(const KeyOptions& options, Verb verb, std::string value = {});

struct KeyCall {
  Result<caller::Operation> operation;               // an error is a usage error
  Show show;                                         // run_key_call() adds key, time and token
  std::function<Answer(Client&)> send = {};          // shows progress; empty: just execute
  std::function<Output(Show, Answer&)> finish = {};  // empty: reply_output()
};
// Connects, sends the operation, and returns the answer with advice.
Output run_key_call(const KeyOptions& options, const Console& console, const KeyCall& call);

}  // namespace rift::cli
