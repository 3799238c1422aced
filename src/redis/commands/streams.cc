// Streams without consumer groups. An entry is a row: its id, and its fields packed like a list.
#include <algorithm>
#include <array>
#include <charconv>

#include <fmt/format.h>

#include "base/coding.h"
#include "redis/command.h"
#include "redis/size_check.h"

namespace rift::redis {
namespace {

struct StreamId {
  std::uint64_t time = 0;
  std::uint64_t sequence = 0;
  friend auto operator<=>(const StreamId&, const StreamId&) = default;

  static StreamId of(ByteView name) {
    KeyReader reader(name);
    return {reader.u64().value_or(0), reader.u64().value_or(0)};
  }
  std::string name() const {
    std::string out;
    put_u64(out, time);
    put_u64(out, sequence);
    return out;
  }
  Bytes text() const { return fmt::format("{}-{}", time, sequence); }
};
constexpr StreamId last_stream_id{UINT64_MAX, UINT64_MAX};

Result<StreamId> to_stream_id(ByteView word, std::uint64_t default_sequence = 0) {
  StreamId id{.sequence = default_sequence};
  auto parsed = std::from_chars(word.begin(), word.end(), id.time);
  if (parsed.ec == std::errc() && parsed.ptr != word.end() && *parsed.ptr == '-')
    parsed = std::from_chars(parsed.ptr + 1, word.end(), id.sequence);
  if (parsed.ec == std::errc() && parsed.ptr == word.end()) return id;
  return error("Invalid stream ID specified as stream command argument");
}

StreamId newest_id(const Call& call, const Bytes& key) { return StreamId::of(call.draft.at(key).text); }

Result<Reply> entries_in(const Call& call, const Elements& stream, Span span) {
  std::vector<Reply> entries;
  const auto field_bytes = [](const Row& row) { return row.value.size(); };
  for (const Row& row : TRY(SizeCheck::of_reply(call).read(stream, span, field_bytes))) {
    std::vector<Bytes> fields;
    for (const Row& field : decode_value(row.value).rows) fields.push_back(field.value);
    if (!call.draft.visit(2 * fields.size())) break;
    entries.push_back(Reply::array({Reply::bulk(StreamId::of(row.name).text()), Reply::bulks(fields)}));
  }
  return Reply::array(std::move(entries));
}

struct Trim {
  std::optional<std::size_t> length_max{};
  std::optional<StreamId> id_min{};
  std::optional<std::size_t> limit{};
  bool is_approximate = false;
  bool may_create = true;
  std::span<const Bytes> rest{};  // the words after the options
};

Result<Trim> to_trim(const Call& call) {
  Trim trim{.rest = call.from(2)};
  const auto next_word = [&]() -> ByteView { return (trim.rest = trim.rest.subspan(1)).front(); };
  for (; !trim.rest.empty(); trim.rest = trim.rest.subspan(1)) {
    const ByteView option = trim.rest[0];
    if (trim.rest.size() > 1 && (is_word(option, "maxlen") || is_word(option, "minid"))) {
      if (trim.length_max || trim.id_min)
        return error("syntax error, MAXLEN and MINID options at the same time are not compatible");
      ByteView bound = next_word();
      trim.is_approximate = bound == "~";
      if (trim.rest.size() > 1 && (bound == "~" || bound == "=")) bound = next_word();
      if (is_word(option, "minid")) trim.id_min = TRY(to_stream_id(bound));
      if (!trim.id_min && TRY(to_integer(bound)) < 0) return error("The MAXLEN argument must be >= 0.");
      if (!trim.id_min) trim.length_max = TRY(to_count(bound));
    } else if (trim.rest.size() > 1 && is_word(option, "limit")) {
      TRY(to_integer(trim.rest[1]));
      trim.limit = TRY(to_at_least(next_word(), 0, "The LIMIT argument must be >= 0."));
    } else if (is_word(option, "nomkstream")) {
      trim.may_create = false;
    } else {
      break;
    }
  }
  if (trim.limit && !trim.is_approximate)
    return error("syntax error, LIMIT cannot be used without the special ~ option");
  return trim;
}

std::size_t apply_trim(const Trim& trim, Elements& stream) {
  std::size_t count = stream.size() - std::min(stream.size(), trim.length_max.value_or(SIZE_MAX));
  if (trim.id_min) count = stream.lower_bound(trim.id_min->name());
  if (trim.limit.value_or(0) != 0) count = std::min(count, *trim.limit);
  stream.replace({0, count});
  return count;
}

Result<Reply> xadd(const Call& call) {
  const Trim trim = TRY(to_trim(call));
  const ByteView asked = trim.rest.empty() ? "*" : trim.rest[0].view();
  const bool counts_on = asked == "*" || (asked.ends_with("-*") && std::ranges::count(asked, '-') == 1);
  const StreamId newest = newest_id(call, call.key());
  StreamId id{.time = std::max(newest.time, static_cast<std::uint64_t>(call.now.time_since_epoch().count()))};
  if (asked != "*") id = TRY(to_stream_id(asked.substr(0, asked.size() - (counts_on ? 2 : 0))));
  if (trim.rest.size() < 3 || trim.rest.size() % 2 == 0) return arity_error("xadd");
  if (!counts_on && id == StreamId()) return error("The ID specified in XADD must be greater than 0-0");
  Elements stream = TRY(call.open(Type::stream));
  if (!stream.exists() && !trim.may_create) return Reply::null();
  if (newest == last_stream_id) return error("The stream has exhausted the last possible ID, unable to add more items");
  if (counts_on && id.time == newest.time) id.sequence = newest.sequence + 1;
  if (asked == "*" && id <= newest) ++id.time;
  if (id <= newest) return error("The ID specified in XADD is equal or smaller than the target stream top item");
  Value fields{.type = Type::list};
  for (const Bytes& word : trim.rest.subspan(1)) fields.rows.push_back({.value = word});
  stream.replace({stream.size(), stream.size()}, {{id.name(), encode_value(fields)}});
  call.draft.at(call.key()).text = id.name();
  apply_trim(trim, stream);
  return Reply::bulk(id.text());
}

Result<Reply> xtrim(const Call& call) {
  const Trim trim = TRY(to_trim(call));
  if (!trim.rest.empty() || !trim.may_create) return syntax_error();
  Elements stream = TRY(call.open(Type::stream));
  return Reply::integer(apply_trim(trim, stream));
}

Result<Reply> xdel(const Call& call) {
  Elements stream = TRY(call.open(Type::stream));
  if (!stream.exists()) return Reply::integer(0);
  std::vector<StreamId> ids;
  for (const Bytes& word : call.from(2)) ids.push_back(TRY(to_stream_id(word)));
  return Reply::integer(std::ranges::count_if(ids, [&](StreamId id) { return stream.erase(id.name()); }));
}

// The options are checked, but not stored: only XINFO and consumer groups would read them.
Result<Reply> xsetid(const Call& call) {
  const StreamId id = TRY(to_stream_id(call.words[2]));
  std::size_t added = SIZE_MAX;
  for (auto rest = call.from(3); !rest.empty(); rest = rest.subspan(2)) {
    if (rest.size() < 2 || (!is_word(rest[0], "entriesadded") && !is_word(rest[0], "maxdeletedid")))
      return syntax_error();
    if (is_word(rest[0], "entriesadded")) {
      TRY(to_integer(rest[1]));
      added = TRY(to_at_least(rest[1], 0, "entries_added must be positive"));
    } else if (id < TRY(to_stream_id(rest[1]))) {
      return error("The ID specified in XSETID is smaller than the provided max_deleted_entry_id");
    }
  }
  const Elements stream = TRY(call.open(Type::stream));
  if (!stream.exists()) return error("no such key");
  if (stream.size() > 0 && id < StreamId::of(stream.at(stream.size() - 1).name))
    return error("The ID specified in XSETID is smaller than the target stream top item");
  if (added < stream.size())
    return error("The entries_added specified in XSETID is smaller than the target stream length");
  Draft::Entry& entry = call.draft.at(call.key());
  entry.text = id.name();
  entry.is_changed = true;
  return Reply::ok();
}

Result<Reply> xlen(const Call& call) { return Reply::integer(TRY(call.open(Type::stream)).size()); }

Result<std::size_t> position_of_bound(const Elements& stream, ByteView word, bool is_upper) {
  const bool is_open = word.starts_with('(');
  StreamId id = word == "+" ? last_stream_id : StreamId();
  if (word != "-" && word != "+") id = TRY(to_stream_id(word.substr(is_open ? 1 : 0), is_upper ? UINT64_MAX : 0));
  if (is_open && id == (is_upper ? StreamId() : last_stream_id))
    return error(fmt::format("invalid {} ID for the interval", is_upper ? "end" : "start"));
  return is_open != is_upper ? stream.upper_bound(id.name()) : stream.lower_bound(id.name());
}

Result<std::size_t> to_entry_count(ByteView word) {
  return static_cast<std::size_t>(std::max<std::int64_t>(TRY(to_integer(word)), 0));
}

Result<Reply> xrange(const Call& call) {
  const bool is_reversed = call.name() == "xrevrange";
  const Elements stream(call.draft, call.key(), Type::stream);
  Span span{.begin = TRY(position_of_bound(stream, call.words[is_reversed ? 3 : 2], false))};
  span.end = TRY(position_of_bound(stream, call.words[is_reversed ? 2 : 3], true));
  std::size_t count = SIZE_MAX;
  for (auto rest = call.from(4); !rest.empty(); rest = rest.subspan(2)) {
    if (rest.size() < 2 || !is_word(rest[0], "count")) return syntax_error();
    count = TRY(to_entry_count(rest[1]));
  }
  if (TRY(call.open(Type::stream)).exists() && count == 0) return Reply::null_array();
  count = std::min(count, span.size());
  Reply reply = TRY(
      entries_in(call, stream, is_reversed ? Span{span.end - count, span.end} : Span{span.begin, span.begin + count}));
  if (is_reversed) std::ranges::reverse(reply.elements);
  return reply;
}

Result<Duration> to_block_time(ByteView word) {
  if (!to_integer(word)) return error("timeout is not an integer or out of range");
  return to_timeout(std::string(word) + "e-3");
}

Result<Reply> xread(const Call& call) {
  std::size_t count = 0;
  auto rest = call.from(1);
  for (; rest.size() < 2 || !is_word(rest[0], "streams"); rest = rest.subspan(2)) {
    if (rest.size() < 2 || (!is_word(rest[0], "count") && !is_word(rest[0], "block"))) return syntax_error();
    if (is_word(rest[0], "count")) count = TRY(to_entry_count(rest[1]));
    if (is_word(rest[0], "block")) call.effects.wait = TRY(to_block_time(rest[1]));
  }
  if (rest.size() % 2 == 0)
    return error("Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.");
  const std::size_t streams = rest.size() / 2;
  Words& words = call.effects.words_while_waiting = call.words;
  Reply found{.kind = Reply::Kind::nested_map};
  for (std::size_t i = words.size() - streams; i < words.size(); ++i) {
    const Bytes& key = words[i - streams];
    if (!call.may_take_from(key)) continue;
    const Elements stream = TRY(call.draft.open(key, Type::stream));
    if (words[i].view() == "$") words[i] = newest_id(call, key).text();
    Span span{stream.upper_bound(TRY(to_stream_id(words[i])).name()), stream.size()};
    if (count != 0) span.end = std::min(span.end, span.begin + count);
    if (span.size() == 0) continue;
    Reply entries = TRY(entries_in(call, stream, span));
    found.elements.push_back(Reply::array({Reply::bulk(key), std::move(entries)}));
  }
  return found.elements.empty() ? Reply::null_array() : std::move(found);
}

using enum Command::Flag;
constexpr auto stream_table = std::to_array<Command>({
    {"xlen", 2, xlen},
    {"xrange", -4, xrange},
    {"xrevrange", -4, xrange},
    {"xread", -4, xread, reads, Command::Keys::streams},
    {"xadd", -5, xadd, writes},
    {"xtrim", -4, xtrim, writes},
    {"xdel", -3, xdel, writes},
    {"xsetid", -3, xsetid, writes},
});

}  // namespace

std::span<const Command> stream_commands() { return stream_table; }

}  // namespace rift::redis
