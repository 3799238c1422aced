// The order of the versions in an ap keyspace. chaos/run writes them to the history as
// "hlc.node.incarnation.sequence", with hlc and incarnation in hex. A larger version is newer,
// whatever the wall clocks say. Internal to chaos/check.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "chaos/check/history.h"

namespace rift::chaos::check {

struct ApVersion {
  std::uint64_t hlc = 0;
  std::uint64_t node = 0;
  std::uint64_t incarnation = 0;
  std::uint64_t sequence = 0;
  friend auto operator<=>(const ApVersion&, const ApVersion&) = default;
};

// Returns the smallest version for "", which stands for an absent key without a tombstone. Returns
// nothing for any other text, such as a revision.
std::optional<ApVersion> parse_ap_version(std::string_view text);

// The newest version up to which a purge can have left this key absent, without a version: that of
// a delete, or of a write with a time to live. Such a write of an unknown version may be the newest
// of all. Takes the operations of one key.
ApVersion newest_end(std::span<const Operation* const> operations);

}  // namespace rift::chaos::check
