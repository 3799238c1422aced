// Every parser of outside bytes, as a function that takes any bytes. It must neither crash nor
// hang, and what it accepts must survive being written and read again. libFuzzer drives these
// (scripts/fuzz), and so does a short seeded test.
#pragma once

#include <string>
#include <vector>

#include "base/bytes.h"

namespace rift::fuzz {

struct Target {
  std::string_view name;
  bool (*run)(ByteView bytes);  // returns whether some parser has accepted them
  std::vector<std::string> (*seeds)();
  int seeded_runs = 5000;
};
constexpr int slow_target_runs = 500;

std::vector<Target> targets();

}  // namespace rift::fuzz
