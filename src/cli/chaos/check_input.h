// Reads the files of `rift check` as one history. Main thread only.
#pragma once

#include <string>
#include <vector>

#include "cli/command/console.h"
#include "history/lines.h"

namespace rift::cli {

struct CheckFiles {
  std::vector<std::string> paths;
  bool is_in_order = false;
  bool has_no_keys = false;
};

// The files as one history, with what their readers have noticed.
struct CheckInput {
  history::History history;
  std::string confused_types;
  bool has_broadcasts = false;
};

// The histories of several programs become one. Their clocks must be the same, as on one machine.
Result<CheckInput> read_histories(const CheckFiles& files, const Console& console);

}  // namespace rift::cli
