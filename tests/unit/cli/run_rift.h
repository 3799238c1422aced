// Runs the whole program in the process of a test.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "cli/app.h"

namespace rift::cli {

struct Ran {
  int exit = -1;
  std::string out;
  std::string err;
};

inline int exit_of_rift(std::vector<std::string> words) {
  words.insert(words.begin(), "rift");
  std::vector<char*> argv;
  argv.reserve(words.size());
  for (std::string& word : words) argv.push_back(word.data());
  argv.push_back(nullptr);
  return run(static_cast<int>(words.size()), argv.data());
}

inline Ran run_rift(std::vector<std::string> words) {
  testing::internal::CaptureStdout();
  testing::internal::CaptureStderr();
  Ran ran;
  ran.exit = exit_of_rift(std::move(words));
  std::fflush(stdout);
  ran.out = testing::internal::GetCapturedStdout();
  ran.err = testing::internal::GetCapturedStderr();
  return ran;
}

inline bool has_control_bytes(const std::string& text) {
  return std::any_of(text.begin(), text.end(),
                     [](char c) { return (static_cast<unsigned char>(c) < 0x20 && c != '\n') || c == 0x7F; });
}

// Runs a verb without a cluster. Exit code 5 means that the arguments were accepted and only the
// cluster was missing.
inline Ran without_cluster(std::vector<std::string> words) {
  words.insert(words.begin() + 1, {"--endpoints", "127.0.0.1:1", "--deadline", "100ms"});
  return run_rift(std::move(words));
}

}  // namespace rift::cli
