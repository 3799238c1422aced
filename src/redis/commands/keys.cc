// Commands for keys of any type, and the few that need no key but may stand in a MULTI.
#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/text.h"
#include "redis/command.h"
#include "redis/limits.h"
#include "redis/size_check.h"

namespace rift::redis {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

Result<Reply> del(const Call& call) {
  return Reply::integer(std::ranges::count_if(call.from(1), [&](const Bytes& key) { return call.draft.erase(key); }));
}

Result<Reply> exists(const Call& call) {
  const auto is_present = [&](const Bytes& key) { return call.draft.at(key).exists(); };
  return Reply::integer(std::ranges::count_if(call.from(1), is_present));
}

Result<Reply> type_of(const Call& call) { return Reply::status(type_name(call.draft.at(call.key()).type)); }

Result<void> copy_to(const Bytes& target, const Call& call) {
  const Draft::Entry& source = call.draft.at(call.key());
  // The rows count like those of a list. A long name ends in a digest, which a packed copy lacks.
  const auto row_bytes = [](const Row& row) { return std::min(row.name.size(), limits::kibi) + row.value.size(); };
  const Elements elements(call.draft, call.key(), source.type);
  auto all = TRY(SizeCheck::of_stored(call, target, Type::list).read(elements, {0, elements.size()}, row_bytes));
  call.draft.put(target, Draft::Content{.type = source.type, .text = source.text}, source.ttl);
  Elements(call.draft, target, source.type).replace({}, std::move(all));
  return {};
}

Result<Reply> rename_key(const Call& call) {
  const bool if_absent = is_word(call.words[0], "renamenx");
  Draft::Entry& source = call.draft.at(call.key());
  if (!source.exists()) return error("no such key");
  if (if_absent && call.draft.at(call.words[2]).exists()) return Reply::integer(0);
  if (call.key() == call.words[2]) return Reply::ok();
  const Snapshot& snapshot = call.draft.snapshot();
  // Stored rows cannot leave their partition.
  if (!source.rows_of.empty() && snapshot.partition_of(source.rows_of) != snapshot.partition_of(call.words[2])) {
    TRY(copy_to(call.words[2], call));
  } else {
    call.draft.put(call.words[2], std::exchange(static_cast<Draft::Content&>(source), {}), source.ttl);
  }
  call.draft.put(call.key(), Draft::Content(), Duration());
  return if_absent ? Reply::integer(1) : Reply::ok();
}

Result<Reply> copy_key(const Call& call) {
  for (const Bytes& option : call.from(3)) {
    if (!is_word(option, "replace"))
      return is_word(option, "db") ? error("COPY with DB is not supported") : syntax_error();
  }
  const Bytes& target = call.words[2];
  if (call.key() == target) return error("source and destination objects are the same");
  const Draft::Entry& source = call.draft.at(call.key());
  if (!source.exists() || (call.words.size() == 3 && call.draft.at(target).exists())) return Reply::integer(0);
  TRY(copy_to(target, call));
  return Reply::integer(1);
}

// Whether the options of EXPIRE allow `wanted` in place of `held`.
Result<bool> allows(std::span<const Bytes> words, Duration held, Duration wanted) {
  std::set<std::string> options;
  for (const Bytes& word : words) {
    const std::string option = *options.insert(ascii_lower(word)).first;
    if (option != "nx" && option != "xx" && option != "gt" && option != "lt")
      return error("Unsupported option " + in_quotes(word));
  }
  const auto has = [&](const char* option) { return options.contains(option); };
  if (has("nx") && options.size() > 1) return error("NX and XX, GT or LT options at the same time are not compatible");
  if (has("gt") && has("lt")) return error("GT and LT options at the same time are not compatible");
  if (held == Duration::zero()) return !has("xx") && !has("gt");
  return !has("nx") && (!has("gt") || wanted > held) && (!has("lt") || wanted < held);
}

Result<Reply> expire(const Call& call) {
  const std::string name = ascii_lower(call.words[0]);
  const std::string unit = std::string(name.starts_with('p') ? "px" : "ex") + (name.ends_with("at") ? "at" : "");
  const Duration ttl = TRY(to_ttl(call, unit, call.words[2]));
  if (!TRY(allows(call.from(3), call.draft.at(call.key()).ttl, ttl))) return Reply::integer(0);
  return Reply::integer(ttl > Duration::zero() ? call.draft.set_ttl(call.key(), ttl) : call.draft.erase(call.key()));
}

Result<Reply> time_to_live(const Call& call) {
  const Draft::Entry& entry = call.draft.at(call.key());
  if (!entry.exists() || entry.ttl == Duration::zero()) return Reply::integer(entry.exists() ? -1 : -2);
  auto left = std::chrono::ceil<milliseconds>(entry.ttl).count();
  if (call.name().ends_with("time")) left += call.now.time_since_epoch().count();
  return Reply::integer(call.name().starts_with('p') ? left : (left + 500) / 1000);
}

Result<Reply> persist(const Call& call) {
  const bool has_end = call.draft.at(call.key()).ttl != Duration::zero();
  return Reply::integer(has_end && call.draft.set_ttl(call.key(), Duration::zero()));
}

Result<Reply> ping(const Call& call) {
  if (call.words.size() > 2) return arity_error("ping");
  return call.words.size() == 2 ? Reply::bulk(call.words[1]) : Reply::status("PONG");
}

// In a MULTI or script. The message leaves once the job is committed.
Result<Reply> publish_later(const Call& call) {
  Publication publication{.channel = call.words[1], .message = call.words[2]};
  const std::size_t receivers = TRY(call.services.count_receivers(publication));
  call.effects.published_bytes += bytes_of(call.words);
  if (call.effects.published_bytes > command_bytes_max)
    return error(fmt::format("a script can publish at most {} bytes", command_bytes_max));
  call.effects.publications.push_back(std::move(publication));
  return Reply::integer(receivers);
}

Result<Reply> wall_time(const Call& call) {
  const auto now = call.now.time_since_epoch().count();
  return Reply::bulks(std::array{std::to_string(now / 1000), std::to_string(now % 1000 * 1000)});
}

using enum Command::Flag;
using Keys = Command::Keys;
constexpr auto key_table = std::to_array<Command>({
    {"exists", -2, exists, reads, Keys::all},
    {"type", 2, type_of},
    {"ttl", 2, time_to_live, reads_ttl},
    {"pttl", 2, time_to_live, reads_ttl},
    {"expiretime", 2, time_to_live, reads_ttl},
    {"pexpiretime", 2, time_to_live, reads_ttl},
    {"touch", -2, exists, reads, Keys::all},
    {"copy", -3, copy_key, writes | reads_ttl, Keys::two},
    {"del", -2, del, writes, Keys::all},
    {"unlink", -2, del, writes, Keys::all},
    {"rename", 3, rename_key, writes | reads_ttl, Keys::two},
    {"renamenx", 3, rename_key, writes | reads_ttl, Keys::two},
    {"expire", -3, expire, writes | reads_ttl},
    {"pexpire", -3, expire, writes | reads_ttl},
    {"expireat", -3, expire, writes | reads_ttl},
    {"pexpireat", -3, expire, writes | reads_ttl},
    {"persist", 2, persist, writes | reads_ttl},
    {"publish", 3, publish_later, reads, Keys::none},
    {"ping", -1, ping, reads, Keys::none},
    {"echo", 2, ping, reads, Keys::none},
    {"time", 1, wall_time, reads, Keys::none},
});

}  // namespace

std::span<const Command> key_commands() { return key_table; }

Result<Duration> to_ttl(const Call& call, ByteView unit, ByteView word) {
  constexpr std::int64_t far = std::int64_t{1} << 52;  // times 1,000, it fits
  const std::int64_t given = TRY(to_integer(word));
  if (unit.starts_with("ex") && (given < INT64_MIN / 1000 || given > INT64_MAX / 1000))
    return error(fmt::format("invalid expire time in '{}' command", call.name()));
  const std::int64_t number = std::clamp(given, -far, far);
  milliseconds ttl = unit.starts_with("ex") ? seconds(number) : milliseconds(number);
  if (unit.ends_with("at")) ttl -= call.now.time_since_epoch();
  if (ttl > std::chrono::floor<milliseconds>(limits::ttl_max)) {
    return error(fmt::format("invalid expire time in '{}' command: the maximum TTL is {} s", ascii_lower(call.words[0]),
                             to_seconds(limits::ttl_max)));
  }
  return Duration(std::max(ttl, milliseconds(0)));
}

}  // namespace rift::redis
