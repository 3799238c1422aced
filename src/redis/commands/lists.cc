#include <algorithm>
#include <array>

#include "redis/commands/collections.h"

namespace rift::redis {
namespace {

enum class End : std::uint8_t { left, right };

End end_named_by(const Call& call) { return call.name().starts_with('l') ? End::left : End::right; }

Result<End> to_end(ByteView word) {
  if (!is_word(word, "left") && !is_word(word, "right")) return syntax_error();
  return is_word(word, "left") ? End::left : End::right;
}

Span span_at(const Elements& list, End end, std::size_t count) {
  const Span span{0, std::min(count, list.size())};
  return end == End::left ? span : mirrored(span, list.size());
}

// Beginning with the element that is nearest to `end`.
std::vector<Bytes> values_in(std::vector<Row> part, End end) {
  std::vector<Bytes> values;
  values.reserve(part.size());
  for (Row& row : part) values.push_back(std::move(row.value));
  if (end == End::right) std::ranges::reverse(values);
  return values;
}

Result<Reply> values_reply(const Call& call, const Elements& list, Span span, End end) {
  const auto value_bytes = [](const Row& row) { return row.value.size(); };
  return Reply::bulks(values_in(TRY(SizeCheck::of_reply(call).read(list, span, value_bytes)), end));
}

Result<Reply> take(const Call& call, Elements& list, End end, const std::optional<std::size_t>& count) {
  const Span span = span_at(list, end, count.value_or(1));
  Reply taken = count ? TRY(values_reply(call, list, span, end)) : Reply::bulk(list.at(span.begin).value);
  list.replace(span);
  return taken;
}

struct Search {
  End from = End::left;
  std::size_t matches_max = SIZE_MAX;
  std::size_t elements_max = SIZE_MAX;
};

// Reads ever longer parts, so that the cost follows the distance of the last match.
std::vector<std::size_t> positions_of(const Elements& list, const Bytes& value, const Search& search) {
  std::vector<std::size_t> found;
  const std::size_t size = list.size();
  for (Span part; found.size() < search.matches_max;) {
    part = {part.end, std::min({2 * part.end + 16, size, search.elements_max})};
    const auto values = values_in(list.read(search.from == End::left ? part : mirrored(part, size)), search.from);
    if (values.empty()) break;
    for (std::size_t i = 0; i < values.size() && found.size() < search.matches_max; ++i) {
      if (values[i] == value) found.push_back(search.from == End::left ? part.begin + i : size - 1 - part.begin - i);
    }
  }
  return found;
}

std::size_t magnitude(std::int64_t number) {
  return number < 0 ? 0 - static_cast<std::size_t>(number) : static_cast<std::size_t>(number);
}

std::size_t unless_zero(std::size_t limit) { return limit == 0 ? SIZE_MAX : limit; }

Result<Reply> push(const Call& call) {
  Elements list = TRY(call.open(Type::list));
  if (!list.exists() && call.name().ends_with('x')) return Reply::integer(0);
  std::vector<Row> added;
  for (const Bytes& value : call.from(2)) added.push_back({.value = value});
  if (end_named_by(call) == End::left) std::ranges::reverse(added);
  list.replace(span_at(list, end_named_by(call), 0), std::move(added));
  return Reply::integer(list.size());
}

Result<Reply> pop(const Call& call) {
  if (call.words.size() > 3) return arity_error(call.name());
  const bool has_count = call.words.size() == 3;
  const std::size_t count = has_count ? TRY(to_count(call.words[2])) : 1;
  Elements list = TRY(call.open(Type::list));
  if (!list.exists()) return has_count ? Reply::null_array() : Reply::null();
  return take(call, list, end_named_by(call), has_count ? std::optional(count) : std::nullopt);
}

Result<Reply> pop_first_list(const Call& call) {
  const FirstPop first = TRY(to_first_pop(call, Type::list));
  if (first.key.empty()) return Reply::null_array();
  Elements list(call.draft, first.key, Type::list);
  Reply taken = TRY(take(call, list, first.is_from_end ? End::right : End::left, first.count));
  return Reply::array({Reply::bulk(first.key), std::move(taken)});
}

// It pushes first, so that a list that rotates its only element keeps its time to live.
Result<Reply> move_element(const Call& call) {
  const bool names_ends = call.name().ends_with("move");
  const End from = names_ends ? TRY(to_end(call.words[3])) : End::right;
  const End to = names_ends ? TRY(to_end(call.words[4])) : End::left;
  if (call.name().starts_with('b')) call.effects.wait = TRY(to_timeout(call.words.back()));
  Elements source = TRY(call.open(Type::list));
  if (!source.exists()) return Reply::null();
  Elements target = TRY(call.draft.open(call.words[2], Type::list));
  target.replace(span_at(target, to, 0), {source.at(span_at(source, from, 1).begin)});
  return take(call, source, from, std::nullopt);
}

Result<Reply> llen(const Call& call) { return Reply::integer(TRY(call.open(Type::list)).size()); }

Result<Reply> range_or_trim(const Call& call) {
  const Span span = TRY(to_span(call.words[2], call.words[3], call.draft.at(call.key()).tree.size()));
  Elements list = TRY(call.open(Type::list));
  if (call.name() == "lrange") return values_reply(call, list, span, End::left);
  list.replace({span.end, list.size()});
  list.replace({0, span.begin});
  if (list.exists()) call.draft.at(call.key()).is_changed = true;  // as Redis, for WATCH
  return Reply::ok();
}

Result<Reply> lindex(const Call& call) {
  const Elements list = TRY(call.open(Type::list));
  if (!list.exists()) return Reply::null();
  const Span span = TRY(to_span(call.words[2], call.words[2], list.size()));
  return span.size() == 1 ? Reply::bulk(list.at(span.begin).value) : Reply::null();
}

Result<Reply> lset(const Call& call) {
  Elements list = TRY(call.open(Type::list));
  if (!list.exists()) return error("no such key");
  const Span span = TRY(to_span(call.words[2], call.words[2], list.size()));
  if (span.size() != 1) return error("index out of range");
  list.replace(span, {{.value = call.words[3]}});
  return Reply::ok();
}

// A negative count begins at the right end, and 0 removes all.
Result<Reply> lrem(const Call& call) {
  const std::int64_t count = TRY(to_integer(call.words[2]));
  Elements list = TRY(call.open(Type::list));
  auto found = positions_of(list, call.words[3], {count < 0 ? End::right : End::left, unless_zero(magnitude(count))});
  if (found.size() < list.size()) TRY(SizeCheck(call).expect_removals(list, found.size()));
  std::ranges::sort(found, std::greater());
  for (const std::size_t position : found) list.replace({position, position + 1});
  return Reply::integer(found.size());
}

Result<Reply> linsert(const Call& call) {
  const bool is_after = is_word(call.words[2], "after");
  if (!is_after && !is_word(call.words[2], "before")) return syntax_error();
  Elements list = TRY(call.open(Type::list));
  const auto found = positions_of(list, call.words[3], {.matches_max = 1});
  if (found.empty()) return Reply::integer(list.exists() ? -1 : 0);
  const std::size_t position = found.front() + (is_after ? 1 : 0);
  list.replace({position, position}, {{.value = call.words[4]}});
  return Reply::integer(list.size());
}

Result<Reply> lpos(const Call& call) {
  std::int64_t rank = 1;
  std::optional<std::size_t> count;
  Search search;
  for (auto rest = call.from(3); !rest.empty(); rest = rest.subspan(2)) {
    if (rest.size() > 1 && is_word(rest[0], "rank")) {
      rank = TRY(to_integer(rest[1]));
      if (rank == 0) return error("RANK can't be zero: 1 is the first match, and -1 the last");
    } else if (rest.size() > 1 && is_word(rest[0], "count")) {
      count = TRY(to_at_least(rest[1], 0, "COUNT can't be negative"));
    } else if (rest.size() > 1 && is_word(rest[0], "maxlen")) {
      search.elements_max = unless_zero(TRY(to_at_least(rest[1], 0, "MAXLEN can't be negative")));
    } else {
      return syntax_error();
    }
  }
  const std::size_t skipped = magnitude(rank) - 1;
  search.from = rank < 0 ? End::right : End::left;
  if (count.value_or(1) != 0) search.matches_max = skipped + count.value_or(1);
  const auto found = positions_of(TRY(call.open(Type::list)), call.words[2], search);
  std::vector<Reply> positions;
  for (std::size_t i = skipped; i < found.size(); ++i) positions.push_back(Reply::integer(found[i]));
  if (count) return Reply::array(std::move(positions));
  return positions.empty() ? Reply::null() : positions.front();
}

using enum Command::Flag;
using Keys = Command::Keys;
constexpr auto list_table = std::to_array<Command>({
    {"llen", 2, llen},
    {"lrange", 4, range_or_trim},
    {"lindex", 3, lindex},
    {"lpos", -3, lpos},
    {"lpush", -3, push, writes},
    {"rpush", -3, push, writes},
    {"lpushx", -3, push, writes},
    {"rpushx", -3, push, writes},
    {"lpop", -2, pop, writes},
    {"rpop", -2, pop, writes},
    {"lset", 4, lset, writes},
    {"linsert", 5, linsert, writes},
    {"ltrim", 4, range_or_trim, writes},
    {"lrem", 4, lrem, writes},
    {"lmove", 5, move_element, writes, Keys::two},
    {"rpoplpush", 3, move_element, writes, Keys::two},
    {"lmpop", -4, pop_first_list, writes, Keys::counted_first},
    {"blmpop", -5, pop_first_list, writes | blocks, Keys::counted},
    {"blpop", -3, pop_first_list, writes | blocks, Keys::all_but_last},
    {"brpop", -3, pop_first_list, writes | blocks, Keys::all_but_last},
    {"blmove", 6, move_element, writes | blocks, Keys::two},
    {"brpoplpush", 4, move_element, writes | blocks, Keys::two},
});

}  // namespace

std::span<const Command> list_commands() { return list_table; }

}  // namespace rift::redis
