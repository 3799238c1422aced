#include "chaos/record/redis_operations.h"

#include <algorithm>

#include "base/limits.h"
#include "base/text.h"
#include "chaos/check/elements.h"
#include "history/record.h"
#include "redis/command.h"

namespace rift::chaos::record {
namespace {

using history::Kind;
using history::Operation;
using redis::Reply;
using Operations = std::vector<Operation>;

Code code_of(const Reply& reply) {
  if (reply.kind != Reply::Kind::error) return Code::ok;
  const ByteView text = reply.text;
  if (text.starts_with("UNKNOWN") || text.starts_with("ERR the command ran")) return Code::timeout;
  if (text.starts_with("REFUSED")) return Code::level_unreachable;
  if (text.starts_with("UNSUPPORTED")) return Code::unsupported;
  return text == watch_failed().text.view() ? Code::condition_failed : Code::invalid;
}

// Any other error may come from the script itself, after it has written.
bool is_refusal_of_script(ByteView text) {
  return text.starts_with("REFUSED nothing was changed") || text.starts_with("UNSUPPORTED EVAL") ||
         text == watch_failed().text.view();
}

// The final state holds stored bytes, which differ from the client's for a few strings.
history::Text stored(const Bytes& value) {
  return history::recorded_value(redis::encode_value({.type = redis::Type::string, .text = value}));
}

bool is_element(const Bytes& word) {
  const ByteView text = word;
  return !text.empty() && text.find_first_of(check::element_separators) == ByteView::npos &&
         history::recorded_value(text) == text;
}

class Translation {
 public:
  Translation(const redis::Words& words, const Reply& reply)
      : words_(words), reply_(reply), name_(ascii_lower(words.front())), code_(code_of(reply)) {}

  Operations run(topology::Merge merge) {
    const redis::Command* command = redis::find_command(name_ == "evalsha" ? "eval" : name_);
    const auto call = command == nullptr ? redis::syntax_error() : redis::invocation_of(*command, words_);
    if (call && code_ != Code::unsupported) {
      if (merge == topology::Merge::lww || merge == topology::Merge::counter) translate_string(call->keys);
      if (merge == topology::Merge::set) translate_set();
    }
    if (name_.starts_with("eval") && code_ != Code::ok && !is_refusal_of_script(reply_.text)) code_ = Code::timeout;
    const bool may_have_run = outcome_of(code_) != Outcome::not_done;
    if (operations_.empty() && call && may_have_run && (call->flags & redis::Command::writes) != 0) {
      for (const Bytes& key : call->keys) add_unchecked(key);
    }
    if (operations_.empty()) add_unchecked({});
    return std::move(operations_);
  }

 private:
  Operation& add(Kind kind, const Bytes& key) {
    Operation& op = operations_.emplace_back();
    op.kind = kind;
    op.key = history::recorded_key(key);
    op.code = code_;
    op.outcome = outcome_of(code_);
    if (code_ != Code::ok) op.error = history::recorded_value(reply_.text);
    return op;
  }

  void add_unchecked(const Bytes& key) {
    Operation& op = add(Kind::other, key);
    const std::string quoted = redis::in_quotes(name_);  // short and printable
    op.error = ascii_upper(quoted.substr(1, quoted.size() - 2));
    op.value = name_ == "flushdb" ? history::Text(history::deleted_range) : op.error;
  }

  void translate_string(const std::vector<Bytes>& keys) {
    if (name_ == "set") return add_write(words_[2], {words_.begin() + 3, words_.end()});
    if (name_ == "setnx") return add_write(words_[2], {Bytes("nx")});
    if (name_ == "setex") return add_write(words_[3], {"ex", words_[2]});
    if (name_ == "psetex") return add_write(words_[3], {"px", words_[2]});
    if (name_ == "incr" || name_ == "incrby" || name_ == "decr" || name_ == "decrby") return add_increment();
    for (std::size_t i = 0; i < keys.size(); ++i) {
      if (name_ == "mset") add(Kind::write, keys[i]).value = stored(words_[2 * i + 2]);
      if (name_ == "del" || name_ == "unlink") add(Kind::erase, keys[i]);
      if (name_ == "get" || name_ == "mget")
        add_read(keys[i], i < reply_.elements.size() ? reply_.elements[i] : reply_);
    }
  }

  void add_read(const Bytes& key, const Reply& found) {
    Operation& op = add(Kind::read, key);
    if (found.kind == Reply::Kind::bulk) op.value = stored(found.text);
  }

  // Adds nothing if there is an option other than NX, EX and PX.
  void add_write(const Bytes& value, const redis::Words& options) {
    Kind kind = Kind::write;
    Duration ttl{};
    for (std::size_t i = 0; i < options.size(); ++i) {
      const std::string option = ascii_lower(options[i]);
      if (option == "nx") {
        kind = Kind::cas;
        continue;
      }
      ++i;
      if ((option != "ex" && option != "px") || i == options.size()) return;
      const Duration unit = std::chrono::milliseconds(option == "ex" ? 1000 : 1);
      const std::int64_t count = redis::to_integer(options[i]).value_or(0);
      if (count <= 0 || count > limits::ttl_max / unit) return;
      ttl = count * unit;
    }
    Operation& op = add(kind, words_[1]);
    op.value = stored(value);
    op.ttl = ttl;
    if (reply_.kind == Reply::Kind::null || (reply_.kind == Reply::Kind::integer && reply_.number == 0)) {
      op.outcome = Outcome::not_done;
      op.code = Code::condition_failed;
    }
  }

  void add_increment() {
    const auto delta = redis::delta_of(words_);
    if (!delta) return;
    Operation& op = add(Kind::increment, words_[1]);
    op.amount = *delta;
    op.has_seen = code_ == Code::ok;
    if (op.has_seen) op.seen = std::to_string(reply_.number);
  }

  void translate_set() {
    if (name_ == "sadd" && std::all_of(words_.begin() + 2, words_.end(), is_element)) {
      for (const Bytes& element : std::span(words_).subspan(2)) add(Kind::add, words_[1]).value = element.view();
    }
    if (name_ != "smembers") return;
    Operation& op = add(Kind::read, words_[1]);
    if (reply_.elements.empty()) return;
    std::string all;
    for (const Reply& element : reply_.elements) all.append(" ").append(history::recorded_value(element.text).view());
    op.value = all.substr(1);
    op.has_seen = true;
    op.seen = std::to_string(reply_.elements.size());
  }

  const redis::Words& words_;
  const Reply& reply_;
  const std::string name_;
  Code code_;
  Operations operations_;
};

}  // namespace

Operations operations_of(const redis::Words& words, const Reply& reply, topology::Merge merge) {
  return Translation(words, reply).run(merge);
}

}  // namespace rift::chaos::record
