#include <algorithm>
#include <array>
#include <cmath>

#include "base/text.h"
#include "redis/commands/collections.h"

namespace rift::redis {
namespace {

std::optional<Bytes> field_of(const Elements& hash, const Bytes& field) {
  const auto row = hash.find(row_of({field}).name);
  return row ? std::optional(element_of(*row).payload) : std::nullopt;
}

Result<std::optional<Bytes>> named_field(const Call& call) {
  return field_of(TRY(call.open(Type::hash)), call.words[2]);
}

// `pairs` are fields and values in turn. Returns the number of new fields.
Result<std::size_t> put_fields(const Call& call, std::span<const Bytes> pairs) {
  Elements hash = TRY(call.open(Type::hash));
  const std::size_t before = hash.size();
  for (std::size_t i = 0; i < pairs.size(); i += 2) hash.put(row_of({pairs[i], pairs[i + 1]}));
  return hash.size() - before;
}

Result<Reply> hset(const Call& call) {
  if (call.words.size() % 2 != 0) return arity_error(ascii_lower(call.words[0]));
  const std::size_t added = TRY(put_fields(call, call.from(2)));
  return is_word(call.words[0], "hmset") ? Reply::ok() : Reply::integer(added);
}

Result<Reply> hsetnx(const Call& call) { return TRY(named_field(call)) ? Reply::integer(0) : hset(call); }
Result<Reply> hget(const Call& call) { return Reply::bulk_or_null(TRY(named_field(call))); }
Result<Reply> hexists(const Call& call) { return Reply::integer(TRY(named_field(call)).has_value()); }
Result<Reply> hlen(const Call& call) { return Reply::integer(TRY(call.open(Type::hash)).size()); }

Result<Reply> hstrlen(const Call& call) {
  const auto value = TRY(named_field(call));
  return Reply::integer(value ? value->size() : 0);
}

Result<Reply> hmget(const Call& call) {
  const Elements hash = TRY(call.open(Type::hash));
  std::vector<Reply> values;
  for (const Bytes& field : call.from(2)) values.push_back(Reply::bulk_or_null(field_of(hash, field)));
  return Reply::array(std::move(values));
}

Result<Reply> list_all(const Call& call) {
  const bool has_fields = !is_word(call.words[0], "hvals");
  const bool has_values = !is_word(call.words[0], "hkeys");
  std::vector<Bytes> all;
  const Elements hash = TRY(call.open(Type::hash));
  const auto listed_bytes = [&](const Row& row) {
    const Element element = element_of(row);
    return (has_fields ? element.member.size() : 0) + (has_values ? element.payload.size() : 0);
  };
  for (const Row& row : TRY(SizeCheck::of_reply(call).read(hash, {0, hash.size()}, listed_bytes))) {
    const auto [field, value] = element_of(row);
    if (has_fields) all.push_back(field);
    if (has_values) all.push_back(value);
  }
  return Reply::bulks(all, has_fields && has_values ? Reply::Kind::map : Reply::Kind::array);
}

Result<Reply> hdel(const Call& call) {
  Elements hash = TRY(call.open(Type::hash));
  return Reply::integer(
      std::ranges::count_if(call.from(2), [&](const Bytes& it) { return hash.erase(row_of({it}).name); }));
}

Result<Reply> hincrby(const Call& call) {
  const std::int64_t delta = TRY(to_integer(call.words[3]));
  const auto old = TRY(named_field(call));
  const auto before = to_integer(old ? old->view() : "0");
  if (!before) return error("hash value is not an integer");
  const std::int64_t sum = TRY(add_integers(*before, delta));
  TRY(put_fields(call, std::array{call.words[2], Bytes(std::to_string(sum))}));
  return Reply::integer(sum);
}

Result<Reply> hincrbyfloat(const Call& call) {
  if (std::isinf(TRY(to_real(call.words[3])))) return error("value is NaN or Infinity");
  const auto old = TRY(named_field(call));
  if (old && !to_real(*old)) return error("hash value is not a float");
  const Bytes sum = TRY(add_reals(old ? old->view() : "0", call.words[3]));
  TRY(put_fields(call, std::array{call.words[2], sum}));
  return Reply::bulk(sum);
}

using enum Command::Flag;
constexpr auto hash_table = std::to_array<Command>({
    {"hget", 3, hget},
    {"hmget", -3, hmget},
    {"hexists", 3, hexists},
    {"hlen", 2, hlen},
    {"hstrlen", 3, hstrlen},
    {"hgetall", 2, list_all},
    {"hkeys", 2, list_all},
    {"hvals", 2, list_all},
    {"hscan", -3, scan_elements},
    {"hrandfield", -2, random_elements},
    {"hset", -4, hset, writes},
    {"hmset", -4, hset, writes},
    {"hsetnx", 4, hsetnx, writes},
    {"hdel", -3, hdel, writes},
    {"hincrby", 4, hincrby, writes},
    {"hincrbyfloat", 4, hincrbyfloat, writes},
});

}  // namespace

std::span<const Command> hash_commands() { return hash_table; }

}  // namespace rift::redis
