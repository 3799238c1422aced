#include "chaos/experiment/table.h"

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

}  // namespace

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

tl::unexpected<Error> Table::wrong(const Node& node, const std::string& why) const {
  return rift::fail(Code::invalid, fmt::format("{}:{}:{}: {}", file_, node.line, node.column, why));
}

}  // namespace rift::chaos::experiment
