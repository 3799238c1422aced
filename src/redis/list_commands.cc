// A command that blocks is tried once here. The session repeats it while its reply is null.
#include <algorithm>
#include <array>

#include "base/text.h"
#include "redis/command.h"

namespace rift::redis {
namespace {

enum class End : std::uint8_t { left, right };

// LPUSH, RPOP, BLPOP and their kin name the end in their name.
End end_named_by(ByteView command) {
  const std::string name = ascii_lower(command);
  return name.starts_with('l') || name.starts_with("bl") ? End::left : End::right;
}

Result<End> to_end(ByteView word) {
  if (!is_word(word, "left") && !is_word(word, "right")) return syntax_error();
  return is_word(word, "left") ? End::left : End::right;
}

void put(List& list, End end, const Bytes& element) {
  list.insert(end == End::left ? list.begin() : list.end(), element);
}

Bytes take(List& list, End end) {
  Bytes element = end == End::left ? list.front() : list.back();
  end == End::left ? list.pop_front() : list.pop_back();
  return element;
}

auto at(const List& list, std::size_t position) { return list.begin() + static_cast<std::ptrdiff_t>(position); }

Result<std::optional<std::size_t>> to_position(ByteView word, const List& list) {
  const std::int64_t index = TRY(to_integer(word));
  if (index >= std::ssize(list) || index < -std::ssize(list)) return std::optional<std::size_t>();
  return std::optional(static_cast<std::size_t>(index < 0 ? index + std::ssize(list) : index));
}

Result<Reply> push(const Call& call) {
  List& list = *TRY(call.draft.grow<List>(call.key(), bytes_of(call.from(2))));
  const End end = end_named_by(call.words[0]);
  for (const Bytes& element : call.from(2)) put(list, end, element);
  call.draft.touch(call.key());
  return Reply::integer(list.size());
}

Result<Reply> pop(const Call& call) {
  if (call.words.size() > 3) return arity_error(ascii_lower(call.words[0]));
  const bool has_count = call.words.size() == 3;
  const std::size_t count = has_count ? TRY(to_count(call.words[2])) : 1;
  List* list = TRY(call.draft.find<List>(call.key()));
  if (list == nullptr) return has_count ? Reply::null_array() : Reply::null();
  const End end = end_named_by(call.words[0]);
  std::vector<Bytes> taken;
  while (taken.size() < count && !list->empty()) taken.push_back(take(*list, end));
  call.draft.settle(call.key(), taken.size());
  return has_count ? Reply::bulks(taken) : Reply::bulk(taken.front());
}

Result<Reply> pop_first_found(const Call& call) {
  for (const Bytes& key : call.from(1).first(call.words.size() - 2)) {
    List* list = TRY(call.draft.find<List>(key));
    if (list == nullptr) continue;
    const Bytes element = take(*list, end_named_by(call.words[0]));
    call.draft.touch(key);
    return Reply::bulks(std::array{key, element});
  }
  return Reply::null_array();
}

Result<Reply> move_element(const Call& call) {
  const bool names_ends = ascii_lower(call.words[0]).ends_with("move");
  const End from = names_ends ? TRY(to_end(call.words[3])) : End::right;
  const End to = names_ends ? TRY(to_end(call.words[4])) : End::left;
  List* source = TRY(call.draft.find<List>(call.key()));
  if (source == nullptr) return Reply::null();
  const Bytes element = from == End::left ? source->front() : source->back();
  const std::size_t growth = call.key() == call.words[2] ? 0 : bytes_of({&element, 1});
  List& target = *TRY(call.draft.grow<List>(call.words[2], growth));
  put(target, to, take(*source, from));
  call.draft.touch(call.words[2]);
  call.draft.touch(call.key());
  return Reply::bulk(element);
}

Result<Reply> llen(const Call& call) { return Reply::integer(TRY(call.draft.view<List>(call.key()))->size()); }

Result<Reply> lrange(const Call& call) {
  const List& list = *TRY(call.draft.view<List>(call.key()));
  const Span span = TRY(to_span(call.words[2], call.words[3], list.size()));
  return Reply::bulks(List(at(list, span.begin), at(list, span.end)));
}

Result<Reply> lindex(const Call& call) {
  const List& list = *TRY(call.draft.view<List>(call.key()));
  if (list.empty()) return Reply::null();
  const auto position = TRY(to_position(call.words[2], list));
  return position ? Reply::bulk(list[*position]) : Reply::null();
}

Result<Reply> lset(const Call& call) {
  List* list = TRY(call.draft.find<List>(call.key()));
  if (list == nullptr) return error("no such key");
  const auto position = TRY(to_position(call.words[2], *list));
  if (!position) return error("index out of range");
  TRY(call.draft.grow<List>(call.key(), call.words[3].size()));
  (*list)[*position] = call.words[3];
  call.draft.touch(call.key());
  return Reply::ok();
}

Result<Reply> ltrim(const Call& call) {
  List* list = TRY(call.draft.find<List>(call.key()));
  const Span span = TRY(to_span(call.words[2], call.words[3], list != nullptr ? list->size() : 0));
  if (list == nullptr) return Reply::ok();
  *list = List(at(*list, span.begin), at(*list, span.end));
  call.draft.touch(call.key());
  return Reply::ok();
}

// A negative count begins at the right end, and 0 removes all.
Result<Reply> lrem(const Call& call) {
  const std::int64_t count = TRY(to_integer(call.words[2]));
  List* list = TRY(call.draft.find<List>(call.key()));
  if (list == nullptr) return Reply::integer(0);
  List kept;
  std::int64_t erased = 0;
  while (!list->empty()) {
    const Bytes element = take(*list, count < 0 ? End::right : End::left);
    const bool goes = element == call.words[3] && (count == 0 || (erased != count && -erased != count));
    goes ? static_cast<void>(++erased) : put(kept, count < 0 ? End::left : End::right, element);
  }
  *list = std::move(kept);
  call.draft.settle(call.key(), static_cast<std::size_t>(erased));
  return Reply::integer(erased);
}

using enum Command::Flag;
using Keys = Command::Keys;
constexpr auto list_table = std::to_array<Command>({
    {"llen", 2, llen},
    {"lrange", 4, lrange},
    {"lindex", 3, lindex},
    {"lpush", -3, push, writes},
    {"rpush", -3, push, writes},
    {"lpop", -2, pop, writes},
    {"rpop", -2, pop, writes},
    {"lset", 4, lset, writes},
    {"ltrim", 4, ltrim, writes},
    {"lrem", 4, lrem, writes},
    {"lmove", 5, move_element, writes, Keys::two},
    {"rpoplpush", 3, move_element, writes, Keys::two},
    {"blpop", -3, pop_first_found, writes | blocks, Keys::all_but_last},
    {"brpop", -3, pop_first_found, writes | blocks, Keys::all_but_last},
    {"blmove", 6, move_element, writes | blocks, Keys::two},
    {"brpoplpush", 4, move_element, writes | blocks, Keys::two},
});

}  // namespace

std::span<const Command> list_commands() { return list_table; }

}  // namespace rift::redis
