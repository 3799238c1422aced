// What the commands on the data of one keyspace share. Main thread only.
#pragma once

#include <chrono>
#include <functional>
#include <string>

#include "cli/common/flags.h"
#include "cli/common/target.h"
#include "cli/data/reply.h"

namespace rift::cli {

struct DataOptions {
  Target target;
  std::string keyspace;
  std::string level;  // empty: the keyspace's default
  Duration max_staleness{};
};

// The command must also have --level.
void add_staleness(Command& command, DataOptions& options);
// The flags that each of these commands ends with: those of the target, and the format.
void add_target_and_format(Command& command, DataOptions& options);

// Connects and calls `use`, or says why that is impossible.
Output with_client(const DataOptions& options, const Console& console,
                   const std::function<Output(Client&, Level)>& use);

class Stopwatch {
 public:
  Duration elapsed() const { return std::chrono::steady_clock::now() - start_; }

 private:
  std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
};

}  // namespace rift::cli
