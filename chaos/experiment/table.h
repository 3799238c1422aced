// Table: one table of an experiment file, read key by key. A key that nobody has asked for is an
// error. Recipes (chaos/stores) use it too.
#pragma once

#include <algorithm>
#include <cmath>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <fmt/core.h>

#include "base/limits.h"
#include "base/nearest.h"
#include "base/result.h"
#include "base/text.h"
#include "chaos/experiment/experiment.h"

namespace rift::chaos::experiment {

struct Member;

// A value of the file and its place.
struct Node {
  using List = std::vector<Node>;
  using Members = std::vector<Member>;  // of a table, by key
  std::uint32_t line = 1;
  std::uint32_t column = 1;
  // monostate: a date. An initializer here would need Member, which is not complete yet.
  std::variant<std::monostate, std::string, bool, double, List, Members> value;

  bool is_table() const { return std::holds_alternative<Members>(value); }
  bool is_text() const { return std::holds_alternative<std::string>(value); }
  bool is_list_of_tables() const;
};
struct Member {
  std::string key;
  Node node;
};

// Returns the table that is the whole file.
Result<Node> parse_toml(const std::string& text, const std::string& file);
std::string to_toml(const Node& table);  // the reverse, with the keys in alphabetical order

class Table {
 public:
  // `node` must be a table.
  Table(const Node& node, std::string file) : node_(node), file_(std::move(file)) {}

  bool has(const std::string& key) { return find(key) != nullptr; }
  const Node* find(const std::string& key);

  // Each leaves `out` as it is if the key is missing.
  Result<void> text(const std::string& key, std::string& out);
  // A table of strings. A number or a boolean counts as its text.
  Result<void> texts(const std::string& key, std::map<std::string, std::string>& out);
  Result<void> flag(const std::string& key, bool& out);
  Result<void> duration(const std::string& key, Duration& out);
  Result<void> duration(const std::string& key, std::optional<Duration>& out);
  template <class Number>
  Result<void> number(const std::string& key, Number& out, double least, double most) {
    const Node* node = find(key);
    if (node == nullptr) return {};
    const double* value = std::get_if<double>(&node->value);
    const bool is_good = value != nullptr && *value >= least && *value <= most &&
                         (std::is_floating_point_v<Number> || std::floor(*value) == *value);
    if (!is_good)
      return wrong(*node, fmt::format("'{}' must be a {}number from {:.16g} to {:.16g}{}", key,
                                      std::is_floating_point_v<Number> ? "" : "whole ", least, most,
                                      node->is_text() ? ", without quotes" : ""));
    out = static_cast<Number>(*value);
    return {};
  }
  // A text that `parse` understands, in small or capital letters. It returns an optional or a
  // Result.
  template <class Value, class Parse>
  Result<void> word(const std::string& key, Value& out, Parse parse, const std::vector<std::string>& known) {
    std::string text_of;
    TRY(text(key, text_of));
    const Node* node = find(key);
    if (node == nullptr) return {};
    const auto value = parse(ascii_lower(text_of));
    if (!value)
      return wrong(*node, fmt::format("'{}' is not a valid value for '{}'; did you mean '{}'?", text_of, key,
                                      nearest(ascii_lower(text_of), known)));
    out = *value;
    return {};
  }

  Result<void> end() const;  // call this last

  Failed wrong(const Node& node, const std::string& why) const;
  Failed wrong(const std::string& why) const { return wrong(node_, why); }
  const std::string& file() const { return file_; }

 private:
  const Node& node_;
  std::string file_;
  std::vector<std::string> known_;
};

// Calls `read` for each table of [[key]].
template <class Read>
Result<void> for_each_table(Table& table, const std::string& key, Read read) {
  const Node* node = table.find(key);
  if (node == nullptr) return {};
  if (!node->is_list_of_tables())
    return table.wrong(*node, "each entry needs the header [[" + key + "]], in double brackets");
  for (const Node& one : std::get<Node::List>(node->value)) {
    Table part(one, table.file());
    TRY(read(part));
    TRY(part.end());
  }
  return {};
}

// Defined in file_expect.cc.
Result<void> read_demands(Table& table, Mode mode, Duration failover_allowance, check::Demands& demands);
// Defined in file_lesson.cc. `table` is the whole file, of which all else has been read.
Result<void> read_lesson(Table& table, Experiment& experiment);
// Defined in file_regions.cc. `table` is the whole file.
Result<void> read_cluster(Table& table, Experiment& experiment);
// Defined in file.cc. Refuses a regional level that the keyspace does not offer.
Result<void> check_level(Table& table, const topology::KeyspaceSpec& spec, Level level);
// Defined in file_subject.cc. `table` is the whole file.
Result<void> read_subject(Table& table, Experiment& experiment);
// Defined in file_subject.cc. A blank command is an error.
Result<void> read_command(Table& table, const std::string& key, std::string& command);
// Defined in file_service.cc. Needs the cluster and the services before this one.
Result<void> read_service(Table& table, Experiment& experiment);
// Defined in file_traffic.cc. `table` is the whole file.
Result<void> read_traffic(Table& table, Experiment& experiment);
// Defined in file_step.cc. Adds one step, or each repetition of it. `nodes` is how many there will
// be.
Result<void> read_step(Table& table, std::uint32_t nodes, Experiment& experiment);

constexpr std::size_t steps_max = 1000;
constexpr double nodes_max = limits::members_max;
inline const std::vector<std::string> level_words = {"one", "majority",       "all",
                                                     "any", "local_majority", "each_majority"};

}  // namespace rift::chaos::experiment
