// The commands for a range of a sorted set, by rank, score or member.
#include <algorithm>
#include <array>

#include "base/coding.h"
#include "base/text.h"
#include "redis/commands/collections.h"

namespace rift::redis {
namespace {

enum class By : std::uint8_t { rank, score, member };

By order_named_by(const std::string& name) {
  if (name.find("lex") != std::string::npos) return By::member;
  return name.ends_with("score") || name == "zcount" ? By::score : By::rank;
}

// A bound that begins with a parenthesis is not included.
Result<std::size_t> rank_of_bound(const Elements& set, By by, const Bytes& word, bool is_upper) {
  const bool is_open = word.view().starts_with('(');
  const bool is_after = is_open != is_upper;
  if (by == By::score) {
    const auto score = to_real(word.view().substr(is_open ? 1 : 0));
    if (!score) return error("min or max is not a float");
    return set.lower_bound(is_after ? end_of_prefix(score_prefix(*score)) : score_prefix(*score));
  }
  if (word.view() == "-" || word.view() == "+") return word.view() == "-" ? 0 : members_in(set);
  if (!is_open && !word.view().starts_with('[')) return error("min or max not valid string range item");
  // Redis defines these ranges only if all scores are equal. Then both orders are the same.
  const Bytes name = member_row({.member = word.slice(1)}).name;
  return std::max(is_after ? set.upper_bound(name) : set.lower_bound(name), members_in(set)) - members_in(set);
}

Result<Span> ranks_between(const Elements& set, By by, const Bytes& least, const Bytes& most) {
  if (by == By::rank) return to_span(least, most, members_in(set));
  const std::size_t begin = TRY(rank_of_bound(set, by, least, false));
  const std::size_t end = std::min(TRY(rank_of_bound(set, by, most, true)), members_in(set));
  return begin < end ? Span{begin, end} : Span();
}

// As in Redis, a malformed range is reported before a wrong type.
Result<Reply> count_or_remove(const Call& call) {
  Elements set(call.draft, call.key(), Type::zset);
  const Span ranks = TRY(ranks_between(set, order_named_by(call.name()), call.words[2], call.words[3]));
  TRY(call.open(Type::zset));
  const bool removes = call.name().starts_with("zrem");
  if (removes && ranks.size() == members_in(set)) {
    set.replace({0, set.size()});
  } else if (removes) {
    TRY(remove_ranks(set, ranks, SizeCheck(call)));
  }
  return Reply::integer(ranks.size());
}

struct RangeOptions {
  By by = By::rank;
  bool is_reversed = false;
  bool has_scores = false;
  // As unsigned numbers, a negative offset skips all, and a negative count takes all.
  std::size_t offset = 0;
  std::size_t count = SIZE_MAX;
};

Result<RangeOptions> to_range_options(const std::string& name, std::span<const Bytes> words) {
  RangeOptions options{.by = order_named_by(name), .is_reversed = name.starts_with("zrev")};
  const bool is_general = name == "zrange" || name == "zrangestore";
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string option = ascii_lower(words[i]);
    if (option == "withscores" && name != "zrangestore") {
      options.has_scores = true;
    } else if (is_general && option == "rev" && !options.is_reversed) {
      options.is_reversed = true;
    } else if (is_general && (option == "byscore" || option == "bylex") && options.by == By::rank) {
      options.by = order_named_by(option);
    } else if (option == "limit" && i + 2 < words.size()) {
      options.offset = static_cast<std::size_t>(TRY(to_integer(words[++i])));
      options.count = static_cast<std::size_t>(TRY(to_integer(words[++i])));
    } else {
      return syntax_error();
    }
  }
  if (options.count != SIZE_MAX && options.by == By::rank)
    return error("syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
  if (options.has_scores && options.by == By::member)
    return error("syntax error, WITHSCORES not supported in combination with BYLEX");
  return options;
}

Result<Reply> zrange(const Call& call) {
  const bool stores = call.name() == "zrangestore";
  const auto words = call.from(stores ? 2 : 1);
  const RangeOptions options = TRY(to_range_options(call.name(), words.subspan(3)));
  const Elements set(call.draft, words[0], Type::zset);
  const auto in_order = [&](Span span) { return options.is_reversed ? mirrored(span, members_in(set)) : span; };
  const bool is_swapped = options.is_reversed && options.by != By::rank;
  Span span = TRY(ranks_between(set, options.by, words[is_swapped ? 2 : 1], words[is_swapped ? 1 : 2]));
  TRY(call.draft.open(words[0], Type::zset));
  if (options.by != By::rank) {
    span = in_order(span);
    span.begin += std::min(options.offset, span.size());
    span.end = span.begin + std::min(options.count, span.size());
  }
  const SizeCheck size = stores ? SizeCheck::of_stored(call, call.key(), Type::zset) : SizeCheck::of_reply(call);
  std::vector<Scored> members = TRY(ranked(set, in_order(span), size));
  if (options.is_reversed) std::ranges::reverse(members);
  if (!stores) return scored_reply(members, options.has_scores);
  call.draft.put(call.key(), Type::zset, rows_of(members));
  return Reply::integer(members.size());
}

using enum Command::Flag;
constexpr auto sorted_range_table = std::to_array<Command>({
    {"zcount", 4, count_or_remove},
    {"zlexcount", 4, count_or_remove},
    {"zrange", -4, zrange},
    {"zrevrange", -4, zrange},
    {"zrangebyscore", -4, zrange},
    {"zrevrangebyscore", -4, zrange},
    {"zrangebylex", -4, zrange},
    {"zrevrangebylex", -4, zrange},
    {"zrangestore", -5, zrange, writes, Command::Keys::two},
    {"zremrangebyscore", 4, count_or_remove, writes},
    {"zremrangebyrank", 4, count_or_remove, writes},
    {"zremrangebylex", 4, count_or_remove, writes},
});

}  // namespace

std::span<const Command> sorted_range_commands() { return sorted_range_table; }

}  // namespace rift::redis
