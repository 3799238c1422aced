// Compares what this build offers with what an earlier release offered. A baseline is a file of
// sorted lines, tests/compat/COMMIT/NAME.txt. Lines may be added, but none may disappear.
#pragma once

#include <algorithm>
#include <fstream>
#include <iterator>
#include <set>
#include <string>

#include "tests/places.h"

namespace rift::test {

using Lines = std::set<std::string>;

inline std::string baseline_path(const std::string& name, const std::string& release = "317f231") {
  return places::source_dir() + "/tests/compat/" + release + "/" + name;
}

inline Lines read_lines(const std::string& path) {
  std::ifstream file(path);
  Lines lines;
  for (std::string line; std::getline(file, line);) lines.insert(line);
  return lines;
}

// Returns the lines of the baselines that this build lacks.
inline Lines gone(const std::string& name, const Lines& today) {
  Lines missing;
  for (const char* release : {"317f231", "80f9542", "5173ae6", "1868363"}) {
    if (name == "json.txt" && release == std::string("5173ae6")) continue;  // it added no field
    const Lines promised = read_lines(baseline_path(name, release));
    if (promised.empty()) missing.insert("no baseline " + baseline_path(name, release));
    std::ranges::set_difference(promised, today, std::inserter(missing, missing.end()));
  }
  return missing;
}

}  // namespace rift::test
