// The use cases that score.h offers: what each needs, and how a run shows whether it got that.
#pragma once

#include <string>
#include <vector>

#include "chaos/check/row.h"
#include "history/history.h"

namespace rift::chaos::lab {

struct UseCase {
  struct Finding {
    bool is_met = false;
    std::string words;  // a sentence with the measured figures
  };
  // Judges the keyspace of `row`. Each need that is met earns one point.
  using Need = Finding (*)(const check::Row& row, const history::History& history);

  std::string name;
  std::string keyspace;
  std::string needs_text;
  std::vector<Need> needs;
  std::string workload;
  int rate = 0;                               // operations a second at each node
  std::vector<std::string> merges = {"lww"};  // that the workload can use; the first is the default
  std::string advice;
};

const std::vector<UseCase>& all_use_cases();

}  // namespace rift::chaos::lab
