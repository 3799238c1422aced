// What the transactions of a history tell about one list: the order of its appends, the reads that
// fit no order, and the dependencies that follow. Transactions are named by their position in the
// TxnGraph, and report their steps one transaction after the other. Internal to chaos/check.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <fmt/core.h>

#include "chaos/check/cycles.h"

namespace rift::chaos::check {

// Shared by the lists of a keyspace.
struct TxnFindings {
  static constexpr std::uint32_t final_state = ~std::uint32_t{0};  // as a reader
  struct Example {
    std::vector<std::uint32_t> transactions;
    std::string sentence;
  };
  TxnGraph graph;
  std::vector<bool> is_committed;
  std::map<AnomalyKind, Example> examples;  // of anomalies that are no cycles
  std::vector<std::uint64_t> lost;          // as in IsolationReport
  std::uint64_t informed_reads = 0;         // they returned an append of another transaction

  const Operation& op(std::uint32_t txn) const { return *graph.transactions[txn]; }
  std::string name(std::uint32_t txn) const;  // "T12"
};

class AppendedList {
 public:
  AppendedList(std::string key, TxnFindings& findings) : key_(std::move(key)), findings_(findings) {}

  void append(std::uint32_t txn, const std::string& element);
  void read(std::uint32_t txn, std::vector<std::string> list);                   // it is done
  void read_unordered(std::uint32_t txn, const std::vector<std::string>& list);  // it may be stale
  void end_with(std::vector<std::string> list);
  // The last read stands for the final state, if it began after `quiet`.
  void end_with_last_read(Time quiet);
  void exclude(std::string why) { why_excluded_ = std::move(why); }

  // Call these in this order, each for all lists that are not excluded.
  void judge_elements();
  void add_dependencies();

  const std::string& why_excluded() const { return why_excluded_; }
  bool is_read() const { return !reads_.empty(); }

 private:
  struct Append {
    std::uint32_t txn = 0;
    const Append* previous = nullptr;  // of the same transaction
    bool is_last = true;               // the same
    bool is_read = false;
  };
  using Appends = std::map<std::string, Append, std::less<>>;
  struct Read {
    std::uint32_t txn;
    std::size_t length;  // without its own appends
  };
  struct Shown {
    std::string element;
    std::uint32_t reader;  // the first
  };
  struct Whole {
    std::uint32_t reader;
    std::vector<std::string> list;
  };

  void merge(std::uint32_t reader, const std::vector<std::string>& list);
  void judge_element(const Shown& shown, bool is_ordered);
  void find_lost();
  bool add_source(std::uint32_t reader, const Append& source, const std::string& element);
  void add_unread(const std::vector<std::uint32_t>& last_readers);
  void add_arc(std::uint32_t from, std::uint32_t to, Dependency dependency, const std::string* element);
  // Keeps the first example of each kind.
  template <class... Args>
  void note(AnomalyKind kind, std::vector<std::uint32_t> transactions, fmt::format_string<Args...> sentence,
            Args&&... args) {
    if (examples_.contains(kind)) return;
    std::erase(transactions, TxnFindings::final_state);
    transactions.erase(std::unique(transactions.begin(), transactions.end()), transactions.end());
    examples_[kind] = {std::move(transactions), fmt::format(sentence, std::forward<Args>(args)...)};
  }

  const std::string key_;
  TxnFindings& findings_;
  Appends appends_;
  std::vector<Appends::iterator> own_;  // those of the transaction that appended last
  std::vector<Read> reads_;
  std::vector<Shown> order_;                     // the longest list that was read
  std::map<std::string, std::uint32_t> strays_;  // elements of reads outside that order
  std::optional<Whole> last_;                    // the read that began last, or the final state
  bool is_last_final_ = false;
  std::map<AnomalyKind, TxnFindings::Example> examples_;
  std::string why_excluded_;
};

}  // namespace rift::chaos::check
