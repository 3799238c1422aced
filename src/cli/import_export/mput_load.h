// Puts the pairs of `rift mput` in batches, so that the size of a file is not limited by memory.
// Main thread only.
#pragma once

#include <chrono>
#include <string>
#include <unordered_set>
#include <vector>

#include "cli/common/target.h"
#include "cli/import_export/mput_report.h"
#include "client/client.h"
#include "pairs/pair.h"

namespace rift::cli {

// Finds what a keyspace with this policy would refuse, whatever it holds.
Result<void> check_for_import(const pairs::Pair& pair, topology::Merge merge);

class MputLoad {
 public:
  struct Options {
    const Target& target;  // gives each pair its deadline
    std::string keyspace;
    // ttl: of pairs without their own; deadline: ignored, see `target`
    CallOptions call{};
    std::uint64_t keys = 0;                        // total, for the progress line
    bool is_watched = false;                       // show progress
    topology::Merge merge = topology::Merge::lww;  // sets and counters get adds instead of puts
  };
  MputLoad(Client& client, Options options, MputReport& report);

  // Puts the batch first if it is full or has the same key: the last value of a key must win.
  // For a counter, the pair must have passed check_for_import().
  void add(pairs::Pair pair);
  // Puts the pairs that add() still keeps. Call this after the last add().
  void put();

 private:
  void show_progress_line(std::uint64_t ended);

  Client& client_;
  Options options_;
  MputReport& report_;
  std::vector<std::pair<std::string, std::string>> batch_;
  std::vector<std::string> rows_;         // of the batch
  std::vector<Duration> ttls_;            // of the batch
  std::unordered_set<std::string> keys_;  // of the batch
  std::size_t bytes_ = 0;                 // of the batch
  std::chrono::steady_clock::time_point shown_at_;
  bool is_line_open_ = false;  // the progress line is on the terminal
};

}  // namespace rift::cli
