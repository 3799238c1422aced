#include "history/txn.h"

#include <fmt/core.h>

#include "history/json.h"
#include "history/line.h"

namespace rift::history {
namespace {

void put_name(JsonWriter& json, const std::string& name) {
  const auto number = parse_integer<std::int64_t>(name);
  number&& std::to_string(*number) == name ? json.number(*number) : json.string(name);
}

bool take_name(JsonScanner& json, std::string& name) {
  if (json.peek('"')) {
    auto text = json.string();
    if (text) name = std::move(*text);
    return text.has_value();
  }
  const auto number = json.integer();
  if (number) name = std::to_string(*number);
  return number.has_value();
}

template <class TakeItem>
bool take_list(JsonScanner& json, TakeItem take_item) {
  if (!json.take('[')) return false;
  if (json.take(']')) return true;
  do {
    if (!take_item()) return false;
  } while (json.take(','));
  return json.take(']');
}

bool take_step(JsonScanner& json, MicroOp& step) {
  std::string verb;
  if (!json.take('[') || !take_name(json, verb) || !json.take(',') || !take_name(json, step.key) || !json.take(','))
    return false;
  step.kind = verb == "append" ? Kind::append : Kind::read;
  if (step.kind == Kind::append) return take_name(json, step.element) && json.take(']');
  const auto take_element = [&] { return take_name(json, step.list.emplace_back()); };
  return verb == "r" && (json.take_null() || take_list(json, take_element)) && json.take(']');
}

}  // namespace

Text txn_value(std::span<const MicroOp> steps) {
  JsonWriter json;
  json.begin_array();
  for (const MicroOp& step : steps) {
    json.begin_array().string(step.kind == Kind::append ? "append" : "r").string(step.key);
    if (step.kind == Kind::append) {
      put_name(json, step.element);
    } else if (step.list.empty()) {
      json.null();
    } else {
      json.begin_array();
      for (const std::string& element : step.list) put_name(json, element);
      json.end_array();
    }
    json.end_array();
  }
  return json.end_array().take();
}

Result<std::vector<MicroOp>> parse_txn(std::string_view value) {
  JsonScanner json(value);
  std::vector<MicroOp> steps;
  if (take_list(json, [&] { return take_step(json, steps.emplace_back()); }) && json.at_end()) return steps;
  return fail(Code::invalid,
              fmt::format("{} of the txn is malformed. Only list-append transactions can be checked: a list of "
                          R"(["append", key, element] and ["r", key, list or null], with strings or integers)",
                          steps.empty() ? "the \"value\"" : fmt::format("step {}", steps.size())));
}

std::vector<MicroOp> steps_of(const Operation& op) {
  if (op.kind != Kind::txn || !op.value) return {};
  return parse_txn(*op.value).value_or(std::vector<MicroOp>());
}

std::set<std::string, std::less<>> keys_of_txns(std::span<const Operation> operations, std::string_view keyspace) {
  std::set<std::string, std::less<>> keys;
  for (const Operation& op : operations) {
    if (op.kind != Kind::txn || op.keyspace != keyspace) continue;
    for (MicroOp& step : steps_of(op)) keys.insert(std::move(step.key));
  }
  return keys;
}

}  // namespace rift::history
