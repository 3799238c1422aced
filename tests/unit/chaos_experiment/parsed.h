// Parses the text of an experiment file for a test.
#pragma once

#include <string>

#include "chaos/experiment/file.h"

namespace rift::chaos::experiment {

inline Experiment parsed(const std::string& text) { return MUST(parse_experiment(text, "tea.toml")); }

inline std::string error_of(const std::string& text) {
  const auto made = parse_experiment(text, "tea.toml");
  return made ? "no error" : made.error().detail;
}

}  // namespace rift::chaos::experiment
