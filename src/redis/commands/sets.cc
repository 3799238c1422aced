#include <algorithm>
#include <array>

#include "redis/commands/collections.h"

namespace rift::redis {
namespace {

Result<Reply> sadd(const Call& call) {
  Elements set = TRY(call.open(Type::set));
  return Reply::integer(std::ranges::count_if(call.from(2), [&](const Bytes& member) {
    const Row row = row_of({member});
    return !set.find(row.name) && set.put(row);
  }));
}

Result<Reply> srem(const Call& call) {
  Elements set = TRY(call.open(Type::set));
  return Reply::integer(
      std::ranges::count_if(call.from(2), [&](const Bytes& it) { return set.erase(row_of({it}).name); }));
}

Result<Reply> scard(const Call& call) { return Reply::integer(TRY(call.open(Type::set)).size()); }

Result<Reply> sismember(const Call& call) {
  const Elements set = TRY(call.open(Type::set));
  std::vector<Reply> answers;
  for (const Bytes& member : call.from(2))
    answers.push_back(Reply::integer(set.find(row_of({member}).name).has_value()));
  return is_word(call.words[0], "sismember") ? answers.front() : Reply::array(std::move(answers));
}

Result<Reply> smembers(const Call& call) {
  Reply reply{.kind = Reply::Kind::set};
  const Elements set = TRY(call.open(Type::set));
  const auto member_bytes = [](const Row& row) { return element_of(row).member.size(); };
  for (const Row& row : TRY(SizeCheck::of_reply(call).read(set, {0, set.size()}, member_bytes)))
    reply.elements.push_back(Reply::bulk(element_of(row).member));
  return reply;
}

Result<Reply> spop(const Call& call) {
  if (call.words.size() > 3) return syntax_error();
  const std::size_t count = call.words.size() == 3 ? TRY(to_count(call.words[2])) : 1;
  Elements set = TRY(call.open(Type::set));
  if (count > 1 && count >= set.size()) {
    Reply all = TRY(smembers(call));
    set.replace({0, set.size()});
    return all;
  }
  SizeCheck size = SizeCheck::of_reply(call);
  TRY(size.expect_removals(set, count));
  auto positions = draw(call, static_cast<std::int64_t>(count), set.size());
  Reply taken{.kind = Reply::Kind::set};
  for (const std::size_t position : positions)
    TRY(size.add(taken.elements.emplace_back(Reply::bulk(element_of(set.at(position)).member)).text.size()));
  std::ranges::sort(positions, std::greater());
  for (const std::size_t position : positions) set.replace({position, position + 1});
  if (call.words.size() == 3) return taken;
  return positions.empty() ? Reply::null() : taken.elements.front();
}

Result<Reply> smove(const Call& call) {
  Elements source = TRY(call.open(Type::set));
  if (!source.exists()) return Reply::integer(0);
  Elements target = TRY(call.draft.open(call.words[2], Type::set));
  const Row row = row_of({call.words[3]});
  if (call.words[2] == call.key()) return Reply::integer(source.find(row.name).has_value());
  if (!source.erase(row.name)) return Reply::integer(0);
  if (!target.find(row.name)) target.put(row);
  return Reply::integer(1);
}

using enum Command::Flag;
constexpr auto set_table = std::to_array<Command>({
    {"scard", 2, scard},
    {"sismember", 3, sismember},
    {"smismember", -3, sismember},
    {"smembers", 2, smembers},
    {"srandmember", -2, random_elements},
    {"sscan", -3, scan_elements},
    {"sadd", -3, sadd, writes},
    {"srem", -3, srem, writes},
    {"spop", -2, spop, writes},
    {"smove", 4, smove, writes, Command::Keys::two},
});

}  // namespace

std::span<const Command> set_commands() { return set_table; }

}  // namespace rift::redis
