#include "chaos/experiment/table.h"

#include <sstream>

#include <toml++/toml.h>

#include "base/text.h"
#include "base/units.h"

namespace rift::chaos::experiment {
namespace {

Node copy_of(const toml::node& from) {
  Node node{.line = from.source().begin.line, .column = from.source().begin.column, .value = {}};
  if (const auto text = from.value_exact<std::string>()) {
    node.value = *text;
  } else if (const auto flag = from.value_exact<bool>()) {
    node.value = *flag;
  } else if (from.is_number()) {
    node.value = from.value<double>().value_or(0);
  } else if (const toml::array* array = from.as_array()) {
    auto& list = node.value.emplace<Node::List>();
    for (const toml::node& one : *array) list.push_back(copy_of(one));
  } else if (const toml::table* table = from.as_table()) {
    auto& members = node.value.emplace<Node::Members>();
    for (const auto& [key, one] : *table) members.push_back({.key = std::string(key.str()), .node = copy_of(one)});
  }
  return node;
}

void append_to(toml::array& array, const Node& node) {
  if (const auto* text = std::get_if<std::string>(&node.value)) {
    array.push_back(*text);
  } else if (const auto* flag = std::get_if<bool>(&node.value)) {
    array.push_back(*flag);
  } else if (const auto* number = std::get_if<double>(&node.value)) {
    const bool is_whole = std::floor(*number) == *number && std::abs(*number) < 1e18;
    is_whole ? array.push_back(static_cast<std::int64_t>(*number)) : array.push_back(*number);
  } else if (const auto* list = std::get_if<Node::List>(&node.value)) {
    auto& inner = array.emplace_back<toml::array>();
    for (const Node& one : *list) append_to(inner, one);
  } else if (const auto* members = std::get_if<Node::Members>(&node.value)) {
    auto& table = array.emplace_back<toml::table>();
    for (const Member& member : *members) {
      toml::array value;
      append_to(value, member.node);
      if (!value.empty()) table.insert(member.key, value.front());
    }
  }
}

}  // namespace

std::string to_toml(const Node& table) {
  toml::array top;
  append_to(top, table);
  using enum toml::format_flags;
  std::ostringstream text;
  text << toml::toml_formatter(top.front(), allow_unicode_strings | relaxed_float_precision) << '\n';
  return text.str();
}

Result<Node> parse_toml(const std::string& text, const std::string& file) {
  try {
    return copy_of(toml::parse(text, file));
  } catch (const toml::parse_error& e) {
    const toml::source_position& at = e.source().begin;
    return rift::fail(Code::invalid, fmt::format("{}:{}:{}: {}", file, at.line, at.column, e.description()));
  }
}

bool Node::is_list_of_tables() const {
  const List* list = std::get_if<List>(&value);
  return list != nullptr && !list->empty() &&
         std::all_of(list->begin(), list->end(), [](const Node& one) { return one.is_table(); });
}

const Node* Table::find(const std::string& key) {
  known_.push_back(key);
  for (const Member& member : std::get<Node::Members>(node_.value)) {
    if (member.key == key) return &member.node;
  }
  return nullptr;
}

Result<void> Table::text(const std::string& key, std::string& out) {
  const Node* node = find(key);
  if (node == nullptr) return {};
  const std::string* value = std::get_if<std::string>(&node->value);
  if (value == nullptr) return wrong(*node, "'" + key + "' must be a string in quotes");
  out = *value;
  return {};
}

Result<void> Table::texts(const std::string& key, std::map<std::string, std::string>& out) {
  const Node* node = find(key);
  if (node == nullptr) return {};
  if (!node->is_table()) return wrong(*node, fmt::format("'{0}' must be a table: [{0}]", key));
  for (const Member& member : std::get<Node::Members>(node->value)) {
    std::string& value = out[member.key];
    if (const double* number = std::get_if<double>(&member.node.value)) value = fmt::format("{}", *number);
    if (const bool* is_on = std::get_if<bool>(&member.node.value)) value = fmt::format("{}", *is_on);
    if (value.empty()) TRY(Table(*node, file_).text(member.key, value));
  }
  return {};
}

Result<void> Table::flag(const std::string& key, bool& out) {
  const Node* node = find(key);
  if (node == nullptr) return {};
  const bool* value = std::get_if<bool>(&node->value);
  if (value == nullptr)
    return wrong(*node, "'" + key + "' must be true or false" + (node->is_text() ? ", without quotes" : ""));
  out = *value;
  return {};
}

Result<void> Table::duration(const std::string& key, Duration& out) {
  if (const Node* node = find(key); node != nullptr && std::holds_alternative<double>(node->value))
    return wrong(*node,
                 fmt::format("'{}' needs a unit and quotes, such as \"{:g}s\"", key, std::get<double>(node->value)));
  std::string text_of;
  TRY(text(key, text_of));
  const Node* node = find(key);
  if (node == nullptr) return {};
  const auto value = parse_duration(ascii_lower(text_of));
  if (!value) return wrong(*node, value.error().detail);
  out = *value;
  return {};
}

Result<void> Table::duration(const std::string& key, std::optional<Duration>& out) {
  return has(key) ? duration(key, out.emplace()) : Result<void>();
}

Result<void> Table::end() const {
  for (const Member& member : std::get<Node::Members>(node_.value)) {
    if (std::find(known_.begin(), known_.end(), member.key) != known_.end()) continue;
    return wrong(member.node, fmt::format("unknown key '{}'; did you mean '{}'?", member.key,
                                          nearest(ascii_lower(member.key), known_)));
  }
  return {};
}

Failed Table::wrong(const Node& node, const std::string& why) const {
  return rift::fail(Code::invalid, fmt::format("{}:{}:{}: {}", file_, node.line, node.column, why));
}

}  // namespace rift::chaos::experiment
