// Unions, intersections and differences of sets and sorted sets. A member of a set has the score 1.
#include <algorithm>
#include <array>
#include <cmath>
#include <list>

#include "base/text.h"
#include "redis/commands/collections.h"

namespace rift::redis {
namespace {

double unless_nan(double number) { return std::isnan(number) ? 0 : number; }

struct Operand {
  Elements elements;
  bool is_sorted = false;
  double weight = 1;

  std::size_t size() const { return is_sorted ? members_in(elements) : elements.size(); }
  PartReader parts(const Call& call) const { return {call, elements, {0, size()}}; }
  std::vector<Scored> next_of(PartReader& reader) const {
    std::vector<Scored> members;
    for (const Row& row : reader.next()) {
      members.push_back(is_sorted ? scored_of(row) : Scored{1, element_of(row).member});
      members.back().score = unless_nan(members.back().score * weight);
    }
    return members;
  }
  std::optional<double> score(const Bytes& member) const {
    if (is_sorted) return score_in(elements, member);
    return elements.find(row_of({member}).name) ? std::optional(1.0) : std::nullopt;
  }
};

struct Combination {
  std::string name;
  std::list<Operand> operands{};
  std::string aggregate = "sum";
  bool has_scores = false;
  std::size_t limit = 0;

  bool is(std::string_view part) const { return name.find(part) != std::string::npos; }
  double join(double a, double b) const {
    return aggregate == "sum" ? unless_nan(a + b) : aggregate == "min" ? std::min(a, b) : std::max(a, b);
  }
};

Result<void> read_combining_options(std::span<const Bytes> words, Combination& how) {
  const bool weighs = !how.is("diff") && !how.is("card");
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::size_t left = words.size() - i - 1;
    if (weighs && is_word(words[i], "weights") && left >= how.operands.size()) {
      for (Operand& operand : how.operands) {
        const auto weight = to_real(words[++i]);
        if (!weight) return error("weight value is not a float");
        operand.weight = *weight;
      }
    } else if (weighs && is_word(words[i], "aggregate") && left > 0) {
      how.aggregate = ascii_lower(words[++i]);
      if (how.aggregate != "sum" && how.aggregate != "min" && how.aggregate != "max") return syntax_error();
    } else if (!how.is("store") && !how.is("card") && is_word(words[i], "withscores")) {
      how.has_scores = true;
    } else if (how.is("card") && is_word(words[i], "limit") && left > 0) {
      how.limit = TRY(to_at_least(words[++i], 0, "LIMIT can't be negative"));
    } else {
      return syntax_error();
    }
  }
  return {};
}

Result<std::size_t> to_operand_count(std::span<const Bytes> words, const Combination& how) {
  if (how.is("z") && TRY(to_integer(words[0])) < 1)
    return error("at least 1 input key is needed for '" + how.name + "' command");
  const std::size_t count = TRY(to_at_least(words[0], 1, "numkeys should be greater than 0"));
  if (count < words.size()) return count;
  return how.is("z") ? syntax_error() : error("Number of keys can't be greater than number of args");
}

Result<Combination> to_combination(const Call& call) {
  Combination how{.name = call.name()};
  auto rest = call.from(how.is("store") ? 2 : 1);
  const bool is_counted = how.is("z") || how.is("card");
  const std::size_t count = is_counted ? TRY(to_operand_count(rest, how)) : rest.size();
  if (is_counted) rest = rest.subspan(1);
  if (!how.is("z")) TRY(read_combining_options(rest.subspan(count), how));
  for (const Bytes& key : rest.first(count)) {
    const bool is_sorted = how.is("z") && call.draft.at(key).type != Type::set;
    how.operands.push_back({TRY(call.draft.open(key, is_sorted ? Type::zset : Type::set)), is_sorted});
  }
  if (how.is("z")) TRY(read_combining_options(rest.subspan(count), how));
  // An intersection reads only the smallest one whole. Redis adds up scores in this order too.
  if (!how.is("diff")) how.operands.sort([](const Operand& a, const Operand& b) { return a.size() < b.size(); });
  return how;
}

SizeCheck size_check_of(const Call& call, const Combination& how) {
  if (how.is("store")) return SizeCheck::of_stored(call, call.key(), how.is("z") ? Type::zset : Type::set);
  return how.is("card") ? SizeCheck(call) : SizeCheck::of_reply(call);
}

// The members that the result has at least.
std::size_t members_min(const Combination& how) {
  if (!how.is("diff")) return how.is("union") || how.operands.size() == 1 ? how.operands.back().size() : 0;
  std::size_t left = how.operands.front().size();
  for (auto other = std::next(how.operands.begin()); other != how.operands.end(); ++other)
    left -= std::min(left, other->size());
  return left;
}

Result<std::vector<Scored>> united(const Call& call, const Combination& how, SizeCheck& size) {
  std::vector<Scored> members;
  std::map<Bytes, std::size_t> positions;
  for (const Operand& operand : how.operands) {
    PartReader parts = operand.parts(call);
    for (auto part = operand.next_of(parts); !part.empty(); part = operand.next_of(parts)) {
      for (const Scored& next : part) {
        const auto [known, is_new] = positions.try_emplace(next.member, members.size());
        if (is_new) TRY(size.add(members.emplace_back(next).member.size()));
        if (!is_new) members[known->second].score = how.join(members[known->second].score, next.score);
      }
    }
  }
  return members;
}

Result<std::vector<Scored>> filtered(const Call& call, const Combination& how, SizeCheck& size) {
  const bool intersects = how.is("inter");
  const Operand& first = how.operands.front();
  std::vector<Scored> members;
  PartReader parts = first.parts(call);
  for (auto part = first.next_of(parts); !part.empty(); part = first.next_of(parts)) {
    for (Scored& next : part) {
      const auto passes = [&](const Operand& other) {
        const auto score = other.score(next.member);
        if (score) next.score = how.join(next.score, *score * other.weight);
        return call.draft.visit(0) && score.has_value() == intersects;
      };
      if (!std::all_of(std::next(how.operands.begin()), how.operands.end(), passes)) continue;
      members.push_back(next);
      // After a miss, a difference looks larger than it is.
      if (call.draft.snapshot().misses() == 0) TRY(size.add(next.member.size()));
      if (members.size() == how.limit) return members;
    }
  }
  return members;
}

Result<Reply> combine(const Call& call) {
  const Combination how = TRY(to_combination(call));
  SizeCheck size = size_check_of(call, how);
  TRY(size.expect(members_min(how)));
  std::vector<Scored> members = TRY(how.is("union") ? united(call, how, size) : filtered(call, how, size));
  if (how.is("store") && how.is("z")) {
    call.draft.put(call.key(), Type::zset, rows_of(members));
  } else if (how.is("store")) {
    std::vector<Row> all(members.size());
    std::ranges::transform(members, all.begin(), [](const Scored& it) { return row_of({it.member}); });
    sort_rows(all);
    call.draft.put(call.key(), Type::set, std::move(all));
  }
  if (how.is("store") || how.is("card")) return Reply::integer(members.size());
  how.is("z") ? std::ranges::sort(members) : std::ranges::sort(members, {}, &Scored::member);
  Reply reply = scored_reply(members, how.has_scores);
  if (!how.is("z")) reply.kind = Reply::Kind::set;
  return reply;
}

using enum Command::Flag;
using Keys = Command::Keys;
constexpr auto combining_table = std::to_array<Command>({
    {"sunion", -2, combine, reads, Keys::all},
    {"sinter", -2, combine, reads, Keys::all},
    {"sdiff", -2, combine, reads, Keys::all},
    {"sintercard", -3, combine, reads, Keys::counted_first},
    {"sunionstore", -3, combine, writes, Keys::all},
    {"sinterstore", -3, combine, writes, Keys::all},
    {"sdiffstore", -3, combine, writes, Keys::all},
    {"zunion", -3, combine, reads, Keys::counted_first},
    {"zinter", -3, combine, reads, Keys::counted_first},
    {"zdiff", -3, combine, reads, Keys::counted_first},
    {"zintercard", -3, combine, reads, Keys::counted_first},
    {"zunionstore", -4, combine, writes, Keys::target},
    {"zinterstore", -4, combine, writes, Keys::target},
    {"zdiffstore", -4, combine, writes, Keys::target},
});

}  // namespace

std::span<const Command> combining_commands() { return combining_table; }

}  // namespace rift::redis
