#include <algorithm>
#include <array>

#include "base/text.h"
#include "redis/command.h"
#include "redis/limits.h"

namespace rift::redis {
namespace {

Result<Reply> sadd(const Call& call) {
  Set& set = *TRY(call.draft.grow<Set>(call.key(), bytes_of(call.from(2))));
  const std::size_t before = set.size();
  set.insert(call.words.begin() + 2, call.words.end());
  const std::size_t added = set.size() - before;
  call.draft.settle(call.key(), added);
  return Reply::integer(added);
}

Result<std::size_t> remove_members(const Call& call, std::span<const Bytes> members) {
  Set* set = TRY(call.draft.find<Set>(call.key()));
  std::size_t erased = 0;
  for (const Bytes& member : members) erased += set != nullptr ? set->erase(member) : 0;
  call.draft.settle(call.key(), erased);
  return erased;
}

Result<Reply> srem(const Call& call) { return Reply::integer(TRY(remove_members(call, call.from(2)))); }
Result<Reply> scard(const Call& call) { return Reply::integer(TRY(call.draft.view<Set>(call.key()))->size()); }

Result<Reply> sismember(const Call& call) {
  const Set& set = *TRY(call.draft.view<Set>(call.key()));
  std::vector<Reply> answers;
  for (const Bytes& member : call.from(2)) answers.push_back(Reply::integer(set.contains(member)));
  return is_word(call.words[0], "sismember") ? answers.front() : Reply::array(std::move(answers));
}

Result<Reply> sscan(const Call& call) {
  const ScanOptions options = TRY(to_scan_options(call.from(2)));
  std::vector<Reply> found;
  for (const Bytes& member : *TRY(call.draft.view<Set>(call.key()))) {
    if (matches(options.pattern, member)) found.push_back(Reply::bulk(member));
  }
  return last_page(std::move(found));
}

// A negative count allows a member to come more than once.
Result<std::vector<Bytes>> draw(const Call& call, std::int64_t count) {
  if (count < -static_cast<std::int64_t>(arguments_max)) return error("value is out of range");
  const Set& set = *TRY(call.draft.view<Set>(call.key()));
  std::vector<Bytes> left(set.begin(), set.end());
  std::vector<Bytes> drawn;
  while (!left.empty() && std::ssize(drawn) < std::abs(count)) {
    std::swap(left[call.random.below(left.size())], left.back());
    drawn.push_back(left.back());
    if (count > 0) left.pop_back();
  }
  return drawn;
}

Result<Reply> random_members(const Call& call) {
  if (call.words.size() > 3) return syntax_error();
  const bool pops = is_word(call.words[0], "spop");
  const bool has_count = call.words.size() == 3;
  if (pops && has_count) TRY(to_count(call.words[2]));
  const std::int64_t count = has_count ? TRY(to_integer(call.words[2])) : 1;
  const std::vector<Bytes> drawn = TRY(draw(call, count));
  if (pops) TRY(remove_members(call, drawn));
  if (has_count) return Reply::bulks(drawn, pops ? Reply::Kind::set : Reply::Kind::array);
  return drawn.empty() ? Reply::null() : Reply::bulk(drawn.front());
}

Result<Reply> smove(const Call& call) {
  const Bytes& target = call.words[2];
  const Set* source = TRY(call.draft.find<Set>(call.key()));
  if (source == nullptr) return Reply::integer(0);
  TRY(call.draft.find<Set>(target));
  if (!source->contains(call.words[3]) || target == call.key()) return Reply::integer(source->contains(call.words[3]));
  TRY(call.draft.grow<Set>(target, bytes_of(call.from(3))))->insert(call.words[3]);
  call.draft.touch(target);
  return Reply::integer(TRY(remove_members(call, call.from(3))));
}

Result<Reply> combine(const Call& call) {
  const std::string name = ascii_lower(call.words[0]);
  Set result = *TRY(call.draft.view<Set>(call.key()));
  for (const Bytes& key : Set(call.words.begin() + 2, call.words.end())) {
    const Set& other = *TRY(call.draft.view<Set>(key));
    if (name == "sunion") {
      result.insert(other.begin(), other.end());
    } else {
      std::erase_if(result, [&](const Bytes& member) { return other.contains(member) == (name == "sdiff"); });
    }
  }
  return Reply::bulks(result, Reply::Kind::set);
}

using enum Command::Flag;
using Keys = Command::Keys;
constexpr auto set_table = std::to_array<Command>({
    {"scard", 2, scard},
    {"sismember", 3, sismember},
    {"smismember", -3, sismember},
    {"smembers", 2, combine},
    {"srandmember", -2, random_members},
    {"sscan", -3, sscan},
    {"sunion", -2, combine, reads, Keys::all},
    {"sinter", -2, combine, reads, Keys::all},
    {"sdiff", -2, combine, reads, Keys::all},
    {"sadd", -3, sadd, writes},
    {"srem", -3, srem, writes},
    {"spop", -2, random_members, writes},
    {"smove", 4, smove, writes, Keys::two},
});

}  // namespace

std::span<const Command> set_commands() { return set_table; }

}  // namespace rift::redis
