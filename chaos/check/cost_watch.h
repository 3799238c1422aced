// Follows a history while it grows, and tells what the missing order costs as it happens: reads of
// old values, and items that are gone from their carts. For people who watch; the checkers judge
// the whole history at the end. Single-threaded.
#pragma once

#include <map>
#include <string>
#include <unordered_map>
#include <vector>

#include "chaos/check/ap_version.h"
#include "chaos/check/history.h"

namespace rift::chaos::check {

class CostWatch {
 public:
  struct Counts {
    std::uint64_t stale = 0;  // reads
    std::uint64_t lost = 0;   // items
  };
  // Takes the operations that have ended since the last call. An item is lost if the newest write
  // of its cart lacks it. That counts once nobody uses the cart and no fault lasts (`is_whole`).
  // Returns a sentence for each new cost.
  std::vector<std::string> follow(const History& history, bool is_whole);
  const Counts& counts() const { return counts_; }

 private:
  using Place = std::pair<std::string_view, std::string_view>;  // keyspace and key
  struct Write {
    Operation op{};  // a copy, because the history moves as it grows
    ApVersion version{};
  };
  void take(const Operation& op, std::vector<std::string>& told);
  void judge_register(const Operation& read, std::vector<std::string>& told);
  void judge_cart(const std::vector<Operation>& added, std::vector<std::string>& told);

  std::size_t next_ = 0;           // the first operation that was never looked at
  std::vector<std::size_t> open_;  // before it, those that had not ended
  std::map<Place, Write> newest_;  // the newest acknowledged write of each register
  // The acknowledged items of the carts that have yet to be judged, in the order of their answers.
  std::map<Place, std::vector<Operation>> added_;
  Time now_{};  // of the latest answer
  Counts counts_;
};

}  // namespace rift::chaos::check
