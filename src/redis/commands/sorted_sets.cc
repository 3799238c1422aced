// The commands for single members of a sorted set, and for its two ends.
#include <algorithm>
#include <array>
#include <cmath>

#include "base/text.h"
#include "redis/commands/collections.h"

namespace rift::redis {
namespace {

struct AddOptions {
  std::set<std::string> said;
  std::span<const Bytes> pairs;  // scores and members in turn
  bool has(const char* option) const { return said.contains(option); }
};

Result<AddOptions> to_add_options(const Call& call) {
  AddOptions options{.said = {}, .pairs = call.from(2)};
  if (is_word(call.words[0], "zincrby")) return AddOptions{.said = {"incr"}, .pairs = options.pairs};
  const std::set<std::string> known = {"nx", "xx", "gt", "lt", "ch", "incr"};
  for (; !options.pairs.empty() && known.contains(ascii_lower(options.pairs[0]));
       options.pairs = options.pairs.subspan(1))
    options.said.insert(ascii_lower(options.pairs[0]));
  if (options.pairs.empty() || options.pairs.size() % 2 != 0) return syntax_error();
  if (options.has("nx") && options.has("xx")) return error("XX and NX options at the same time are not compatible");
  if (options.said.count("gt") + options.said.count("lt") + options.said.count("nx") > 1)
    return error("GT, LT, and/or NX options at the same time are not compatible");
  if (options.has("incr") && options.pairs.size() > 2)
    return error("INCR option supports a single increment-element pair");
  return options;
}

Result<Reply> zadd(const Call& call) {
  const AddOptions options = TRY(to_add_options(call));
  std::vector<Scored> wanted;
  for (std::size_t i = 0; i < options.pairs.size(); i += 2)
    wanted.push_back({TRY(to_real(options.pairs[i])), options.pairs[i + 1]});
  Elements set = TRY(call.open(Type::zset));
  std::size_t added = 0;
  std::size_t changed = 0;
  Reply last_score = Reply::null();
  for (auto [score, member] : wanted) {
    const auto old = score_in(set, member);
    if (options.has(old ? "nx" : "xx")) continue;
    if (old) {
      if (options.has("incr")) score += *old;
      if (std::isnan(score)) return error("resulting score is not a number (NaN)");
      if ((options.has("gt") && score <= *old) || (options.has("lt") && score >= *old)) continue;
    }
    last_score = Reply::real(score);
    if (old == score) continue;
    ++changed;
    added += old ? 0U : 1U;
    if (old) set.erase(score_row({*old, member}).name);
    set.put(score_row({score, member}));
    set.put(member_row({score, member}));
  }
  return options.has("incr") ? last_score : Reply::integer(options.has("ch") ? changed : added);
}

Result<Reply> zrem(const Call& call) {
  Elements set = TRY(call.open(Type::zset));
  return Reply::integer(std::ranges::count_if(call.from(2), [&](const Bytes& member) {
    const auto score = score_in(set, member);
    return score && set.erase(score_row({*score, member}).name) && set.erase(member_row({*score, member}).name);
  }));
}

Result<std::vector<Scored>> take_members(const Call& call, const FirstPop& pop) {
  Elements set = TRY(call.draft.open(pop.key, Type::zset));
  const Span lowest{0, std::min(pop.count.value_or(1), members_in(set))};
  std::vector<Scored> taken =
      TRY(remove_ranks(set, pop.is_from_end ? mirrored(lowest, members_in(set)) : lowest, SizeCheck::of_reply(call)));
  if (pop.is_from_end) std::ranges::reverse(taken);
  return taken;
}

Result<Reply> zpop(const Call& call) {
  if (call.words.size() > 3) return syntax_error();
  const bool has_count = call.words.size() == 3;
  const std::size_t count = has_count ? TRY(to_count(call.words[2])) : 1;
  const FirstPop pop{.key = call.key(), .is_from_end = call.name() == "zpopmax", .count = count};
  Reply reply = scored_reply(TRY(take_members(call, pop)), true);
  if (!has_count) reply.kind = Reply::Kind::array;
  return reply;
}

Result<Reply> pop_first_sorted_set(const Call& call) {
  const FirstPop first = TRY(to_first_pop(call, Type::zset));
  if (first.key.empty()) return Reply::null_array();
  std::vector<Reply> pairs;
  for (const auto& [score, member] : TRY(take_members(call, first))) {
    if (!first.count) return Reply::array({Reply::bulk(first.key), Reply::bulk(member), Reply::real(score)});
    pairs.push_back(Reply::array({Reply::bulk(member), Reply::real(score)}));
  }
  return Reply::array({Reply::bulk(first.key), Reply::array(std::move(pairs))});
}

Result<Reply> zcard(const Call& call) { return Reply::integer(members_in(TRY(call.open(Type::zset)))); }

Result<Reply> zscore(const Call& call) {
  const Elements set = TRY(call.open(Type::zset));
  std::vector<Reply> scores;
  for (const Bytes& member : call.from(2)) {
    const auto score = score_in(set, member);
    scores.push_back(score ? Reply::real(*score) : Reply::null());
  }
  return is_word(call.words[0], "zscore") ? scores.front() : Reply::array(std::move(scores));
}

Result<Reply> zrank(const Call& call) {
  const Elements set = TRY(call.open(Type::zset));
  const auto score = score_in(set, call.words[2]);
  if (!score) return Reply::null();
  const std::size_t rank = set.lower_bound(score_row({*score, call.words[2]}).name);
  return Reply::integer(call.name() == "zrank" ? rank : members_in(set) - 1 - rank);
}

using Keys = Command::Keys;
using enum Command::Flag;
constexpr auto sorted_set_table = std::to_array<Command>({
    {"zcard", 2, zcard},
    {"zscore", 3, zscore},
    {"zmscore", -3, zscore},
    {"zrank", 3, zrank},
    {"zrevrank", 3, zrank},
    {"zrandmember", -2, random_elements},
    {"zscan", -3, scan_elements},
    {"zadd", -4, zadd, writes},
    {"zincrby", 4, zadd, writes},
    {"zrem", -3, zrem, writes},
    {"zmpop", -4, pop_first_sorted_set, writes, Keys::counted_first},
    {"bzmpop", -5, pop_first_sorted_set, writes | blocks, Keys::counted},
    {"bzpopmin", -3, pop_first_sorted_set, writes | blocks, Keys::all_but_last},
    {"bzpopmax", -3, pop_first_sorted_set, writes | blocks, Keys::all_but_last},
    {"zpopmin", -2, zpop, writes},
    {"zpopmax", -2, zpop, writes},
});

}  // namespace

std::span<const Command> sorted_set_commands() { return sorted_set_table; }

}  // namespace rift::redis
