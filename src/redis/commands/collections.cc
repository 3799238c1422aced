#include "redis/commands/collections.h"

#include <algorithm>

namespace rift::redis {
namespace {

constexpr std::size_t scanned_elements_default = 100;
constexpr std::size_t scanned_bytes_soft = limits::mebi;

Type type_named_by(const Call& call) {
  const char letter = call.name().front();
  return letter == 'h' ? Type::hash : letter == 's' ? Type::set : Type::zset;
}

// A member, and its value or score.
std::pair<Reply, Reply> replies_for(const Row& row, Type type) {
  if (type == Type::zset) return {Reply::bulk(scored_of(row).member), Reply::real(scored_of(row).score)};
  const Element element = element_of(row);
  return {Reply::bulk(element.member), Reply::bulk(element.payload)};
}

Result<std::span<const Bytes>> read_mpop(std::span<const Bytes> words, Type type, FirstPop& pop) {
  const std::size_t keys = TRY(to_at_least(words[0], 1, "numkeys should be greater than 0"));
  if (keys + 1 >= words.size()) return syntax_error();
  const auto options = words.subspan(keys + 1);
  pop.is_from_end = is_word(options[0], type == Type::list ? "right" : "max");
  if (!pop.is_from_end && !is_word(options[0], type == Type::list ? "left" : "min")) return syntax_error();
  const bool has_count = options.size() >= 3 && is_word(options[1], "count");
  pop.count = has_count ? TRY(to_at_least(options[2], 1, "count should be greater than 0")) : 1;
  if (options.size() != (has_count ? 3U : 1U)) return syntax_error();
  return words.subspan(1, keys);
}

std::size_t drawn_count(std::int64_t count, std::size_t size) {
  return count < 0 && size > 0 ? static_cast<std::size_t>(-count) : std::min(static_cast<std::size_t>(count), size);
}

}  // namespace

std::optional<double> score_in(const Elements& sorted_set, const Bytes& member) {
  const auto row = sorted_set.find(member_row({.member = member}).name);
  return row ? std::optional(scored_of(*row).score) : std::nullopt;
}

Result<std::vector<Scored>> ranked(const Elements& sorted_set, Span ranks, SizeCheck size) {
  const auto member_bytes = [](const Row& row) { return scored_of(row).member.size(); };
  std::vector<Scored> members;
  for (const Row& row : TRY(size.read(sorted_set, ranks, member_bytes))) members.push_back(scored_of(row));
  return members;
}

Result<std::vector<Scored>> remove_ranks(Elements& sorted_set, Span ranks, SizeCheck size) {
  const bool takes_all = ranks.size() == members_in(sorted_set);
  if (!takes_all) TRY(size.expect_removals(sorted_set, ranks.size()));
  std::vector<Scored> members = TRY(ranked(sorted_set, ranks, size));
  if (takes_all) {
    sorted_set.replace({0, sorted_set.size()});
    return members;
  }
  for (const Scored& scored : members) sorted_set.erase(member_row(scored).name);
  sorted_set.replace(ranks);
  return members;
}

Reply scored_reply(std::span<const Scored> members, bool has_scores) {
  Reply reply{.kind = has_scores ? Reply::Kind::pairs : Reply::Kind::array};
  for (const auto& [score, member] : members) {
    reply.elements.push_back(Reply::bulk(member));
    if (has_scores) reply.elements.push_back(Reply::real(score));
  }
  return reply;
}

// As in Redis, a small collection comes in one page. A large sorted set goes by member, so that a
// new score does not move a member past the cursor.
Result<Reply> scan_elements(const Call& call) {
  const Type type = type_named_by(call);
  const ScanOptions options = TRY(to_scan_options(call.from(2)));
  const Elements elements = TRY(call.open(type));
  const Cursors::Scope scope{call.services.keyspace, call.key()};
  const bool pages = !elements.is_packed();
  Span left{0, type == Type::zset ? members_in(elements) : elements.size()};
  if (pages && type == Type::zset) left = {left.end, elements.size()};
  if (pages && options.cursor != 0)
    left.begin =
        std::max(left.begin, elements.lower_bound(TRY(call.services.cursors->position(scope, options.cursor))));
  const std::size_t wanted = options.count == 0 ? scanned_elements_default : options.count;
  const std::size_t end =
      pages ? std::min(left.end, left.begin + std::min(wanted, limits::scan_page_keys_max)) : left.end;
  std::vector<Reply> found;
  for (std::size_t bytes = 0; left.begin < end && (!pages || bytes < scanned_bytes_soft); ++left.begin) {
    const auto [member, value] = replies_for(elements.at(left.begin), type);
    bytes += member.text.size() + value.text.size();
    const std::size_t work = member.text.size() * options.pattern.size() / (4 * bytes_per_visit);
    if (!call.draft.visit(work) || !matches(options.pattern, member.text)) continue;
    found.push_back(member);
    if (type != Type::set) found.push_back(Reply::bulk(value.text));
  }
  const Bytes next = left.size() > 0 ? elements.at(left.begin).name : Bytes();
  const bool goes_on = !next.empty() && call.draft.snapshot().misses() == 0;
  const std::uint64_t cursor = goes_on ? call.services.cursors->remember(scope, next) : 0;
  return Reply::array({Reply::bulk(std::to_string(cursor)), Reply::array(std::move(found))});
}

// Without repeats, it is a Fisher-Yates shuffle that stores only the moved positions.
std::vector<std::size_t> draw(const Call& call, std::int64_t count, std::size_t size) {
  const std::size_t wanted = drawn_count(count, size);
  if (size == 0 || !call.draft.visit(wanted)) return {};
  std::vector<std::size_t> drawn(wanted);
  std::map<std::size_t, std::size_t> moved;
  for (std::size_t& position : drawn) {
    position = call.random.below(size);
    if (count < 0) continue;
    const std::size_t last = moved.contains(--size) ? moved.at(size) : size;
    position = std::exchange(moved.try_emplace(position, position).first->second, last);
  }
  return drawn;
}

Result<Reply> random_elements(const Call& call) {
  const Type type = type_named_by(call);
  const bool has_values = call.words.size() > 3;
  if (has_values && type == Type::set) return syntax_error();
  const std::int64_t count = call.words.size() > 2 ? TRY(to_integer(call.words[2])) : 1;
  if (call.words.size() > 4 ||
      (has_values && !is_word(call.words[3], type == Type::hash ? "withvalues" : "withscores")))
    return syntax_error();
  if (count < -static_cast<std::int64_t>(visited_rows_max)) return error("value is out of range");
  const Elements elements = TRY(call.open(type));
  Reply reply{.kind = has_values ? Reply::Kind::pairs : Reply::Kind::array};
  const std::size_t members = type == Type::zset ? members_in(elements) : elements.size();
  SizeCheck size = SizeCheck::of_reply(call);
  TRY(size.expect(drawn_count(count, members) * (has_values ? 2 : 1)));
  for (const std::size_t position : draw(call, count, members)) {
    const auto [member, value] = replies_for(elements.at(position), type);
    TRY(size.add(member.text.size()));
    reply.elements.push_back(member);
    if (has_values) reply.elements.push_back(value);
  }
  if (call.words.size() > 2) return reply;
  return reply.elements.empty() ? Reply::null() : reply.elements.front();
}

Result<FirstPop> to_first_pop(const Call& call, Type type) {
  const std::string name = call.name();
  const bool blocks = name.starts_with('b');
  FirstPop pop{.is_from_end = name == "brpop" || name == "bzpopmax"};
  const auto keys = name.ends_with("mpop") ? TRY(read_mpop(call.from(blocks ? 2 : 1), type, pop))
                                           : call.from(1).first(call.words.size() - 2);
  if (blocks) call.effects.wait = TRY(to_timeout(pop.count ? call.words[1] : call.words.back()));
  for (const Bytes& key : keys) {
    if (pop.key.empty() && call.may_take_from(key) && TRY(call.draft.open(key, type)).exists()) pop.key = key;
  }
  return pop;
}

}  // namespace rift::redis
