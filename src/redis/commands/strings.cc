#include <array>
#include <limits>

#include "base/text.h"
#include "redis/command.h"

namespace rift::redis {
namespace {

constexpr Duration no_end{};

struct SetOptions {
  bool if_absent = false;
  bool if_present = false;
  bool returns_old = false;
  std::optional<Duration> ttl = no_end;  // absent: the key keeps its own
  bool has_expired = false;
};

bool is_unit(ByteView option) { return option == "ex" || option == "px" || option == "exat" || option == "pxat"; }

// Zero: the time is in the past.
Result<Duration> to_positive_ttl(const Call& call, ByteView unit, ByteView word) {
  if (TRY(to_integer(word)) <= 0) return error("invalid expire time in '" + ascii_lower(call.words[0]) + "' command");
  return to_ttl(call, unit, word);
}

Result<SetOptions> to_set_options(const Call& call) {
  SetOptions options;
  std::string unit;  // or keepttl; it may be repeated
  ByteView amount;
  for (std::size_t i = 3; i < call.words.size(); ++i) {
    const std::string option = ascii_lower(call.words[i]);
    const bool may_set_ttl = unit.empty() || unit == option;
    if (option == "nx" && !options.if_present) {
      options.if_absent = true;
    } else if (option == "xx" && !options.if_absent) {
      options.if_present = true;
    } else if (option == "get") {
      options.returns_old = true;
    } else if (option == "keepttl" && may_set_ttl) {
      unit = option;
      options.ttl.reset();
    } else if (is_unit(option) && may_set_ttl && ++i < call.words.size()) {
      unit = option;
      amount = call.words[i];
    } else {
      return syntax_error();
    }
  }
  if (is_unit(unit)) options.ttl = TRY(to_positive_ttl(call, unit, amount));
  options.has_expired = is_unit(unit) && options.ttl == Duration::zero();
  return options;
}

Result<Reply> get(const Call& call) { return Reply::bulk_or_null(TRY(call.draft.string(call.key()))); }

Result<Reply> set(const Call& call) {
  const SetOptions options = TRY(to_set_options(call));
  const Reply old = options.returns_old ? TRY(get(call)) : Reply::null();
  if ((options.if_absent || options.if_present) && call.draft.at(call.key()).exists() == options.if_absent) return old;
  TRY(call.draft.put(call.key(), call.words[2], options.ttl));
  if (options.has_expired) call.draft.erase(call.key());
  return options.returns_old ? old : Reply::ok();
}

Result<Reply> setex(const Call& call) {
  const Duration ttl = TRY(to_positive_ttl(call, is_word(call.words[0], "setex") ? "ex" : "px", call.words[2]));
  TRY(call.draft.put(call.key(), call.words[3], ttl));
  return Reply::ok();
}

Result<Reply> getset(const Call& call) {
  Reply old = TRY(get(call));
  TRY(call.draft.put(call.key(), call.words[2], no_end));
  return old;
}

Result<Reply> getdel(const Call& call) {
  Reply old = TRY(get(call));
  call.draft.erase(call.key());
  return old;
}

Result<Reply> getex(const Call& call) {
  const bool persists = call.words.size() == 3 && is_word(call.words[2], "persist");
  const bool expires = call.words.size() == 4 && is_unit(ascii_lower(call.words[2]));
  if (!persists && !expires && call.words.size() > 2) return syntax_error();
  Reply old = TRY(get(call));
  if (old.kind == Reply::Kind::null || call.words.size() == 2) return old;
  const Duration ttl = expires ? TRY(to_positive_ttl(call, ascii_lower(call.words[2]), call.words[3])) : no_end;
  expires&& ttl == Duration::zero() ? call.draft.erase(call.key()) : call.draft.set_ttl(call.key(), ttl);
  return old;
}

Result<Reply> mget(const Call& call) {
  std::vector<Reply> values;
  for (const Bytes& key : call.from(1)) values.push_back(Reply::bulk_or_null(call.draft.string(key).value_or(nullptr)));
  return Reply::array(std::move(values));
}

Result<Reply> mset(const Call& call) {
  if (call.words.size() % 2 == 0) return arity_error("mset");
  for (const Bytes& word : call.words) TRY(check_value_size(word.size()));
  for (std::size_t i = 1; i < call.words.size(); i += 2) TRY(call.draft.put(call.words[i], call.words[i + 1], no_end));
  return Reply::ok();
}

Result<Reply> msetnx(const Call& call) {
  if (call.words.size() % 2 == 0) return arity_error("msetnx");
  for (std::size_t i = 1; i < call.words.size(); i += 2) {
    if (call.draft.at(call.words[i]).exists()) return Reply::integer(0);
  }
  TRY(mset(call));
  return Reply::integer(1);
}

Result<Bytes> text_or_empty(const Call& call) { return TRY(get(call)).text; }

Result<Reply> setrange(const Call& call) {
  TRY(to_integer(call.words[2]));
  const std::size_t offset = TRY(to_at_least(call.words[2], 0, "offset is out of range"));
  const ByteView part = call.words[3];
  std::string text = TRY(text_or_empty(call)).to_string();
  if (part.empty()) return Reply::integer(text.size());
  TRY(check_value_size(offset + part.size()));
  text.resize(std::max(text.size(), offset + part.size()));
  TRY(call.draft.put(call.key(), text.replace(offset, part.size(), part), std::nullopt));
  return Reply::integer(text.size());
}

Result<Reply> append(const Call& call) {
  const Bytes joined = TRY(text_or_empty(call)).to_string().append(call.words[2]);
  TRY(call.draft.put(call.key(), joined, std::nullopt));
  return Reply::integer(joined.size());
}

Result<Reply> length(const Call& call) { return Reply::integer(TRY(text_or_empty(call)).size()); }

// Unlike in LRANGE, an end before the first byte means the first byte.
Result<Reply> getrange(const Call& call) {
  const std::int64_t first = TRY(to_integer(call.words[2]));
  const std::int64_t last = TRY(to_integer(call.words[3]));
  const Bytes text = TRY(text_or_empty(call));
  const bool ends_before = last < -std::ssize(text.view()) && (first >= 0 || first <= last);
  const Span span = TRY(to_span(call.words[2], ends_before ? "0" : call.words[3].view(), text.size()));
  return Reply::bulk(text.slice(span.begin, span.end - span.begin));
}

Result<Reply> increment(const Call& call) {
  const std::int64_t delta = TRY(delta_of(call.words));
  const Bytes* old = TRY(call.draft.string(call.key()));
  const std::int64_t before = old != nullptr ? TRY(to_integer(*old)) : 0;
  const std::int64_t sum = TRY(add_integers(before, delta));
  TRY(call.draft.put(call.key(), Bytes(std::to_string(sum)), std::nullopt));
  return Reply::integer(sum);
}

Result<Reply> incrbyfloat(const Call& call) {
  const Bytes* old = TRY(call.draft.string(call.key()));
  const Bytes sum = TRY(add_reals(old != nullptr ? old->view() : "0", call.words[2]));
  TRY(call.draft.put(call.key(), sum, std::nullopt));
  return Reply::bulk(sum);
}

using enum Command::Flag;
using Keys = Command::Keys;
constexpr auto string_table = std::to_array<Command>({
    {"get", 2, get},
    {"mget", -2, mget, reads, Keys::all},
    {"strlen", 2, length},
    {"getrange", 4, getrange},
    {"set", -3, set, writes},
    {"setex", 4, setex, writes | is_blind},
    {"psetex", 4, setex, writes | is_blind},
    {"mset", -3, mset, writes | is_blind, Keys::every_other},
    {"setnx", 3, msetnx, writes},
    {"msetnx", -3, msetnx, writes, Keys::every_other},
    {"getset", 3, getset, writes},
    {"getdel", 2, getdel, writes},
    {"getex", -2, getex, writes},
    {"setrange", 4, setrange, writes},
    {"append", 3, append, writes},
    {"incr", 2, increment, writes},
    {"decr", 2, increment, writes},
    {"incrby", 3, increment, writes},
    {"decrby", 3, increment, writes},
    {"incrbyfloat", 3, incrbyfloat, writes},
});

}  // namespace

std::span<const Command> string_commands() { return string_table; }

Result<std::int64_t> delta_of(const Words& words) {
  const std::int64_t amount = words.size() > 2 ? TRY(to_integer(words[2])) : 1;
  if (is_word(words[0].view().substr(0, 4), "incr")) return amount;
  if (amount == std::numeric_limits<std::int64_t>::min()) return error("decrement would overflow");
  return -amount;
}

}  // namespace rift::redis
