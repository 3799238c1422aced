// Counts and prints the results of `rift mput`. Main thread only.
#pragma once

#include <string>

#include "cli/command/console.h"
#include "client/client.h"
#include "pairs/repeated_keys.h"

namespace rift::cli {

class MputReport {
 public:
  explicit MputReport(Console console) : console_(console) {}

  // Counts the answer. In text format, prints the first failed keys at once, and an unknown
  // keyspace only once.
  void add(const std::string& key, const Answer& answer);
  std::uint64_t keys() const { return done_ + not_done_ + unknown_; }

  struct RunInfo {
    std::string keyspace;
    double seconds = 0;
    std::uint64_t lines = 0;  // lines of the file
    std::string summary;      // pairs::PairFile::summary()
    pairs::Repeats repeats{};
  };
  // The totals and the exit code.
  Output end(const RunInfo& run) const;

 private:
  void add_json(const std::string& key, const Answer& answer);
  void add_totals(Output& output, const RunInfo& run) const;

  Console console_;
  std::uint64_t done_ = 0;
  std::uint64_t not_done_ = 0;
  std::uint64_t unknown_ = 0;
  std::uint64_t on_fallback_ = 0;  // done, but stored only by a fallback replica so far
  std::uint64_t key_errors_ = 0;   // failed for another reason than an unknown keyspace
  bool is_keyspace_reported_ = false;
  std::string json_;  // one object per key: grows with the file
};

}  // namespace rift::cli
