// The merge of the lww policy: the version with the larger stamp wins. Stamps are totally ordered,
// so the merge commutes, associates and is idempotent. Causality plays no part here: it was
// honoured when the stamp was issued. If the winner's writer had not seen the version that loses,
// that is a concurrent loss, which must be reported. Pure functions.
//
// In the functions below, a "life" is the incarnation in a dot: a run of writes by one node to one
// key, each of which has seen all earlier ones (Stamper::key_life).
#pragma once

#include <optional>

#include "causal/version.h"

namespace rift::causal {

// True if `a` replaces `b`. Equal stamps name the same write: neither wins.
constexpr bool wins(const Stamp& a, const Stamp& b) { return a > b; }

inline const Envelope& merge(const Envelope& a, const Envelope& b) { return wins(b.stamp, a.stamp) ? b : a; }

// The causal context of a version that overwrites `held`: the context of `held`, and `held`
// itself. The newest entry is the last one. Past the bound the oldest entry is dropped: then a
// loss may be reported that was none, but no loss goes unreported.
std::vector<ContextEntry> context_of_overwrite(const Envelope& held);
// Adds `dot` to a causal context, as its newest entry.
std::vector<ContextEntry> context_with(std::vector<ContextEntry> context, const Dot& dot);

// Whether `winner` is `loser`, or its writer had seen `loser` or a later write of the same life. A
// later write has seen `loser` too: a node overwrites what it holds, and begins another life when
// that is no longer based on its earlier writes (Stamper::renew_key_life, life_without_copy).
bool covers(const Envelope& winner, const Dot& loser);

// The same, or the writer of `winner` had seen everything up to a horizon above `loser`.
inline bool covers(const Envelope& winner, const Stamp& loser) {
  return loser.hlc <= winner.horizon || covers(winner, loser.dot);
}

// Whether `version` is a write of this life, or its writer may have seen one: a full context may
// have dropped the entry. Ignores `life.sequence`.
//
// A write counts as having seen all earlier ones of its life. So when such a version is replaced,
// the life may go on only if the winner covers it, and if this is true for the winner too. A winner
// may cover the version without naming the life: if its writer knew the version only from a client
// (Request::seen), its context has the version, but not what that was based on.
bool may_have_seen(const Envelope& version, const ContextEntry& life);

// The number of the life that begins with the node's write `sequence`. It is `incarnation`, the
// node's own (Stamper::incarnation()), with `sequence` added to the lower 32 bits.
std::uint64_t life_since(std::uint64_t incarnation, std::uint64_t sequence);
// The inverse: with which of the node's writes `life` began, or nothing if it is of another
// incarnation. Believe the result only if it is not above the number of a write that this node has
// made: a life of a replaced disk may look like one of this incarnation, and yield any 32-bit
// number.
std::optional<std::uint64_t> beginning_of(std::uint64_t life, std::uint64_t incarnation);

// The life for a write by a fallback replica, which drops its copies once the owners have them. The
// life of `held`, the version that the write overwrites, goes on if this node wrote it in its
// present incarnation. Otherwise the write begins a life of its own. `dot` is as the stamper issued
// it, with the node's own incarnation; the caller replaces that by the result.
std::uint64_t life_without_copy(const Dot& dot, const Dot& held);

}  // namespace rift::causal
