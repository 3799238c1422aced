// Draft: an experiment file that explore, shrink and sweep edit. Each run reads the draft's text,
// so a saved failure is exactly what has run. Pure.
#pragma once

#include "chaos/experiment/table.h"

namespace rift::chaos::search {

using experiment::Node;

// These need a table of a valid experiment file.
Node* find(Node& table, std::string_view key);
void set(Node& table, const std::string& key, Node value);
void erase(Node& table, std::string_view key);
std::optional<Duration> duration_at(Node& table, std::string_view key);
void set_duration(Node& table, const std::string& key, Duration duration);

std::string duration_text(Duration duration);  // "2.5s"

class Draft {
 public:
  // The draft names its seed, stores, settings and network, even if they came from flags.
  static Result<Draft> as_written(const experiment::Experiment& experiment);
  // It also names its length. Each step has `for`, and there is no `repeat` and no `heal`.
  static Result<Draft> of(const experiment::Experiment& experiment);

  Node& top() { return top_; }
  Node::List& tables(const std::string& key);  // of [[key]]
  void set_seed(std::uint64_t seed);

  std::string text() const;
  Result<experiment::Experiment> parse() const;

 private:
  Draft(Node top, std::string name) : top_(std::move(top)), name_(std::move(name)) {}

  Node top_;
  std::string name_;
};

}  // namespace rift::chaos::search
