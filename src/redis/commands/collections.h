// What the commands of several types of collections share.
#pragma once

#include "redis/size_check.h"

namespace rift::redis {

inline std::size_t members_in(const Elements& sorted_set) { return sorted_set.size() / 2; }
std::optional<double> score_in(const Elements& sorted_set, const Bytes& member);
Result<std::vector<Scored>> ranked(const Elements& sorted_set, Span ranks, SizeCheck size);
// Returns the removed members.
Result<std::vector<Scored>> remove_ranks(Elements& sorted_set, Span ranks, SizeCheck size);
Reply scored_reply(std::span<const Scored> members, bool has_scores);

// HSCAN, SSCAN and ZSCAN.
Result<Reply> scan_elements(const Call& call);
// HRANDFIELD, SRANDMEMBER and ZRANDMEMBER.
Result<Reply> random_elements(const Call& call);
// Random positions below `size`. A negative count allows repeats.
std::vector<std::size_t> draw(const Call& call, std::int64_t count, std::size_t size);

// A pop from the first key that has elements: BLPOP, BZPOPMIN, LMPOP, BZMPOP and their kin.
struct FirstPop {
  Bytes key{};  // empty: none has any
  bool is_from_end = false;
  std::optional<std::size_t> count{};  // present for the MPOP commands
};
Result<FirstPop> to_first_pop(const Call& call, Type type);

}  // namespace rift::redis
