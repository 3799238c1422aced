#include "history/record.h"

#include <algorithm>
#include <unordered_set>

#include <fmt/core.h>

#include "base/hash.h"
#include "base/limits.h"
#include "base/text.h"
#include "base/utf8.h"

namespace rift::history {
namespace {

Kind kind_of(Verb verb) {
  switch (verb) {
    case Verb::get:
      return Kind::read;
    case Verb::put:
      return Kind::write;
    case Verb::cas:
      return Kind::cas;
    case Verb::del:
      return Kind::erase;
    case Verb::increment:
      return Kind::increment;
    case Verb::lock:
      return Kind::lock;
    case Verb::unlock:
      return Kind::unlock;
    case Verb::resolve:
    case Verb::del_range:
    case Verb::txn:
    case Verb::multi_get:
    case Verb::scan:
    case Verb::watch:
    case Verb::compact:
    case Verb::add:
    case Verb::remove:
    case Verb::expire:
    case Verb::verify:
    case Verb::two_phase:
      break;
  }
  return Kind::other;
}

std::string_view name_of(Verb verb) {
  if (verb == Verb::txn) return "txn";
  if (verb == Verb::multi_get) return "mget";
  if (verb == Verb::scan) return "scan";
  if (verb == Verb::add) return "add to a set";
  if (verb == Verb::remove) return "remove from a set";
  return verb == Verb::del_range ? deleted_range : "request";
}

constexpr std::size_t value_bytes_max = 1024;

bool is_text(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::size_t length = utf8_length(bytes);
    if (length == 0) return false;
    bytes.remove_prefix(length);
  }
  return true;
}

std::string united(const Collection& collection) {
  std::string text;
  std::unordered_set<std::string_view> known;
  for (const Bytes& value : collection.values) {
    for (std::string_view rest = value.view(); !rest.empty();) {
      const std::string_view word = rest.substr(0, rest.find(' '));
      rest.remove_prefix(std::min(word.size() + 1, rest.size()));
      if (!word.empty() && known.insert(word).second) text.append(text.empty() ? "" : " ").append(word);
    }
  }
  return text;
}

}  // namespace

Value value_in(const Response& response) {
  if (!response.found) return std::nullopt;
  return response.collection ? Text(united(*response.collection)) : Text(response.value.view());
}

Operation record_of(const Asked& asked) {
  Operation op;
  op.kind = kind_of(asked.verb);
  op.keyspace = asked.keyspace;
  op.key = asked.key.view();
  op.level = asked.level;
  if (op.kind == Kind::read && asked.max_staleness > Duration::zero()) {
    op.level = Level::one;
    op.max_staleness = std::min(asked.max_staleness, limits::staleness_max);  // nodes refuse more
  }
  if (asked.operands) op.ttl = asked.operands->ttl;
  if (op.kind == Kind::increment) op.amount = asked.operands ? asked.operands->delta : 0;
  if (op.kind == Kind::other) op.value = Text(name_of(asked.verb));
  const bool has_value =
      op.kind == Kind::write || op.kind == Kind::cas || op.kind == Kind::lock || op.kind == Kind::unlock;
  if (has_value) op.value = Text(asked.value.view());
  if (op.kind == Kind::cas && asked.condition.kind == Condition::Kind::value)
    op.expected = Text(asked.condition.value.view());
  // Only these two conditions tell which value was replaced.
  if (op.kind == Kind::cas && asked.condition.kind != Condition::Kind::value &&
      asked.condition.kind != Condition::Kind::absent) {
    op.kind = Kind::write;
  }
  return op;
}

void note_outcome(Operation& op, const Response& response) {
  op.outcome = response.outcome;
  op.code = response.code;
  op.error = response.why;
  if (op.outcome == Outcome::not_done && !took_no_effect(response.code)) op.outcome = Outcome::unknown;
  if (response.receipt.degraded) op.held = response.receipt.reached;
  if (op.outcome == Outcome::done || op.code == Code::condition_failed) op.version = version_text(response.version);
  if (op.outcome == Outcome::done) op.revision = response.version.modify_revision.value();
}

void note_answer(Operation& op, const Response& response) {
  note_outcome(op, response);
  if (op.kind == Kind::read) op.value = op.outcome == Outcome::done ? value_in(response) : std::nullopt;
  if (op.kind == Kind::read && op.value && response.collection) {
    op.has_seen = true;
    op.seen = std::to_string(response.collection->values.size());
  }
  const bool shows_number = op.kind == Kind::increment && op.outcome == Outcome::done;
  // A delete without a version found nothing to delete, unless it says otherwise: a transaction
  // across partitions may answer before its writes have their revisions.
  if (op.kind == Kind::erase && op.outcome == Outcome::done) op.has_seen = op.version.empty() && !response.found;
  if ((op.kind == Kind::cas && op.code == Code::condition_failed) || shows_number) {
    // A repeated answer may lack the value, if that was too large to be kept.
    op.has_seen = !response.receipt.duplicate || !response.value.empty();
    if (op.has_seen) op.seen = value_in(response);
  }
  if (op.kind == Kind::lock && op.outcome == Outcome::done) op.revision = response.version.create_revision.value();
}

Text recorded_value(std::string_view value) {
  if (value.size() <= value_bytes_max && is_text(value)) return value;
  return fmt::format("hash:{:016x}", xxh3_64(value));
}

Text recorded_key(std::string_view key) {
  if (is_text(key) && !key.starts_with(hex_prefix)) return key;
  return std::string(hex_prefix) + to_hex(key);
}

std::string version_text(const Version& version) {
  if (version.hlc != 0) {
    return fmt::format("{:x}.{}.{:x}.{}", version.hlc, version.dot_node.value(), version.dot_incarnation,
                       version.dot_sequence);
  }
  return version.modify_revision == Revision() ? std::string() : std::to_string(version.modify_revision.value());
}

}  // namespace rift::history
