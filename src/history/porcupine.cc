#include "history/porcupine.h"

#include <limits>

#include "history/json.h"
#include "history/txn.h"

namespace rift::history {
namespace {

void put(JsonWriter& json, std::string_view name, const Value& value) {
  json.key(name);
  value ? json.string(*value) : json.null();
}

std::string line_of(const Operation& op) {
  JsonWriter json;
  const bool is_open = op.outcome == Outcome::unknown || op.complete == Time::max();
  json.begin_object().key("ClientId").number(op.process);
  json.key("Input").begin_object();
  json.key("op").string(to_string(op.kind)).key("keyspace").string(op.keyspace).key("key").string(op.key);
  if (op.kind == Kind::txn) json.key("steps").source(txn_value(steps_of(op)));
  if (is_write(op) && op.kind != Kind::txn) put(json, "value", op.value);
  if (op.kind == Kind::cas) put(json, "expected", op.expected);
  if (op.kind == Kind::increment) json.key("amount").number(op.amount);
  json.end_object();
  json.key("Call").number(static_cast<std::int64_t>(op.invoke.time_since_epoch().count()));
  json.key("Output").begin_object();
  json.key("outcome").string(is_open ? "unknown" : op.outcome == Outcome::done ? "done" : "condition failed");
  if (op.kind == Kind::read) put(json, "value", op.value);
  if (op.has_seen && op.kind != Kind::read) put(json, "value", op.seen);
  json.end_object();
  const std::int64_t end = is_open ? std::numeric_limits<std::int64_t>::max() : op.complete.time_since_epoch().count();
  return json.key("Return").number(end).end_object().take();
}

}  // namespace

std::size_t write_porcupine(const History& history, const std::function<void(std::string_view)>& sink) {
  std::size_t count = 0;
  sink("[");
  for (const Operation& op : history.operations) {
    const bool shows_nothing = op.kind == Kind::other || (op.outcome == Outcome::not_done && !is_answered(op)) ||
                               (op.kind == Kind::read && op.outcome != Outcome::done) ||
                               (op.kind == Kind::txn && op.outcome == Outcome::not_done);
    if (shows_nothing) continue;
    sink(count++ == 0 ? "\n" : ",\n");
    sink(line_of(op));
  }
  sink("\n]\n");
  return count;
}

}  // namespace rift::history
