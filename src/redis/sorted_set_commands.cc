#include <algorithm>
#include <array>
#include <cmath>

#include "base/text.h"
#include "redis/command.h"

namespace rift::redis {
namespace {

using Ranked = std::vector<std::pair<double, Bytes>>;

// By score, then by member.
Result<Ranked> ranked(const Call& call, bool is_reversed = false) {
  Ranked all;
  for (const auto& [member, score] : *TRY(call.draft.view<SortedSet>(call.key()))) all.emplace_back(score, member);
  std::sort(all.begin(), all.end());
  if (is_reversed) std::reverse(all.begin(), all.end());
  return all;
}

Ranked part_of(const Ranked& all, Span span) {
  const auto part = std::span(all).subspan(span.begin, span.end - span.begin);
  return {part.begin(), part.end()};
}

Reply reply_with_scores(const Ranked& members, Reply::Kind kind) {
  Reply reply{.kind = kind};
  for (const auto& [score, member] : members)
    reply.elements.insert(reply.elements.end(), {Reply::bulk(member), Reply::real(score)});
  return reply;
}

// A bound that begins with a parenthesis is not included.
Result<void> keep_between(Ranked& members, ByteView least, ByteView most) {
  const auto low = to_real(least.substr(least.starts_with('(') ? 1 : 0));
  const auto high = to_real(most.substr(most.starts_with('(') ? 1 : 0));
  if (!low || !high) return error("min or max is not a float");
  std::erase_if(members, [&](const auto& member) {
    const double score = member.first;
    return score < *low || score > *high || (score == *low && least[0] == '(') || (score == *high && most[0] == '(');
  });
  return {};
}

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
  Ranked wanted;
  for (std::size_t i = 0; i < options.pairs.size(); i += 2)
    wanted.emplace_back(TRY(to_real(options.pairs[i])), options.pairs[i + 1]);
  SortedSet& set = *TRY(call.draft.grow<SortedSet>(call.key(), bytes_of(options.pairs)));
  std::size_t added = 0;
  std::size_t changed = 0;
  Reply last_score = Reply::null();
  for (auto [score, member] : wanted) {
    const auto old = set.find(member);
    if (options.has(old == set.end() ? "xx" : "nx")) continue;
    if (old != set.end()) {
      if (options.has("incr")) score += old->second;
      if (std::isnan(score)) return error("resulting score is not a number (NaN)");
      if ((options.has("gt") && score <= old->second) || (options.has("lt") && score >= old->second)) continue;
    }
    added += old == set.end() ? 1U : 0U;
    changed += old == set.end() || old->second != score ? 1U : 0U;
    set[member] = score;
    last_score = Reply::real(score);
  }
  call.draft.settle(call.key(), changed);
  return options.has("incr") ? last_score : Reply::integer(options.has("ch") ? changed : added);
}

Result<Reply> remove_ranked(const Call& call, const Ranked& members) {
  SortedSet* set = TRY(call.draft.find<SortedSet>(call.key()));
  std::size_t erased = 0;
  for (const auto& [score, member] : members) erased += set != nullptr ? set->erase(member) : 0;
  call.draft.settle(call.key(), erased);
  return Reply::integer(erased);
}

Result<Reply> zrem(const Call& call) {
  Ranked members;
  for (const Bytes& member : call.from(2)) members.emplace_back(0, member);
  return remove_ranked(call, members);
}

Result<Reply> by_score(const Call& call) {
  Ranked members = TRY(ranked(call));
  TRY(keep_between(members, call.words[2], call.words[3]));
  return is_word(call.words[0], "zcount") ? Reply::integer(members.size()) : remove_ranked(call, members);
}

Result<Reply> zremrangebyrank(const Call& call) {
  const Ranked all = TRY(ranked(call));
  return remove_ranked(call, part_of(all, TRY(to_span(call.words[2], call.words[3], all.size()))));
}

Result<Reply> zpop(const Call& call) {
  if (call.words.size() > 3) return syntax_error();
  const bool has_count = call.words.size() == 3;
  const std::size_t count = has_count ? TRY(to_count(call.words[2])) : 1;
  Ranked members = TRY(ranked(call, is_word(call.words[0], "zpopmax")));
  members.resize(std::min(count, members.size()));
  TRY(remove_ranked(call, members));
  return reply_with_scores(members, has_count ? Reply::Kind::pairs : Reply::Kind::array);
}

Result<Reply> zcard(const Call& call) { return Reply::integer(TRY(call.draft.view<SortedSet>(call.key()))->size()); }

Result<Reply> zscore(const Call& call) {
  const SortedSet& set = *TRY(call.draft.view<SortedSet>(call.key()));
  std::vector<Reply> scores;
  for (const Bytes& member : call.from(2))
    scores.push_back(set.contains(member) ? Reply::real(set.at(member)) : Reply::null());
  return is_word(call.words[0], "zscore") ? scores.front() : Reply::array(std::move(scores));
}

Result<Reply> zrank(const Call& call) {
  const Ranked all = TRY(ranked(call, is_word(call.words[0], "zrevrank")));
  const auto found =
      std::find_if(all.begin(), all.end(), [&](const auto& each) { return each.second == call.words[2]; });
  return found == all.end() ? Reply::null() : Reply::integer(found - all.begin());
}

struct RangeOptions {
  bool is_by_score = false;
  bool is_reversed = false;
  bool has_scores = false;
  std::optional<std::int64_t> offset{};
  std::int64_t count = -1;  // negative: all
};

Result<RangeOptions> to_range_options(const Call& call) {
  const std::string name = ascii_lower(call.words[0]);
  RangeOptions options{.is_by_score = name.ends_with("byscore"), .is_reversed = name.starts_with("zrev")};
  for (std::size_t i = 4; i < call.words.size(); ++i) {
    const std::string option = ascii_lower(call.words[i]);
    if (option == "withscores") {
      options.has_scores = true;
    } else if (name == "zrange" && (option == "byscore" || option == "rev")) {
      (option == "rev" ? options.is_reversed : options.is_by_score) = true;
    } else if (option == "limit" && i + 2 < call.words.size()) {
      options.offset = TRY(to_integer(call.words[++i]));
      options.count = TRY(to_integer(call.words[++i]));
    } else {
      return option == "bylex" ? error("BYLEX is not supported") : syntax_error();
    }
  }
  if (options.offset && !options.is_by_score)
    return error("syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
  return options;
}

Result<Reply> zrange(const Call& call) {
  const RangeOptions options = TRY(to_range_options(call));
  Ranked members = TRY(ranked(call, options.is_reversed));
  Span span;
  if (options.is_by_score) {
    TRY(keep_between(members, call.words[options.is_reversed ? 3 : 2], call.words[options.is_reversed ? 2 : 3]));
    // As unsigned numbers, a negative offset skips all, and a negative count takes all.
    span.begin = std::min(static_cast<std::size_t>(options.offset.value_or(0)), members.size());
    span.end = span.begin + std::min(static_cast<std::size_t>(options.count), members.size() - span.begin);
  } else {
    span = TRY(to_span(call.words[2], call.words[3], members.size()));
  }
  members = part_of(members, span);
  if (options.has_scores) return reply_with_scores(members, Reply::Kind::pairs);
  std::vector<Reply> names;
  for (const auto& [score, member] : members) names.push_back(Reply::bulk(member));
  return Reply::array(std::move(names));
}

Result<Reply> zscan(const Call& call) {
  const ScanOptions options = TRY(to_scan_options(call.from(2)));
  std::vector<Reply> found;
  for (const auto& [score, member] : TRY(ranked(call))) {
    if (matches(options.pattern, member))
      found.insert(found.end(), {Reply::bulk(member), Reply::bulk(Reply::real(score).text)});
  }
  return last_page(std::move(found));
}

using enum Command::Flag;
constexpr auto sorted_set_table = std::to_array<Command>({
    {"zcard", 2, zcard},
    {"zscore", 3, zscore},
    {"zmscore", -3, zscore},
    {"zcount", 4, by_score},
    {"zrank", 3, zrank},
    {"zrevrank", 3, zrank},
    {"zrange", -4, zrange},
    {"zrevrange", -4, zrange},
    {"zrangebyscore", -4, zrange},
    {"zrevrangebyscore", -4, zrange},
    {"zscan", -3, zscan},
    {"zadd", -4, zadd, writes},
    {"zincrby", 4, zadd, writes},
    {"zrem", -3, zrem, writes},
    {"zremrangebyscore", 4, by_score, writes},
    {"zremrangebyrank", 4, zremrangebyrank, writes},
    {"zpopmin", -2, zpop, writes},
    {"zpopmax", -2, zpop, writes},
});

}  // namespace

std::span<const Command> sorted_set_commands() { return sorted_set_table; }

}  // namespace rift::redis
