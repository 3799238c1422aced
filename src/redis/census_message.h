// A question of PUBSUB to another node, or its answer. It travels on the channel of the claims,
// which clients can neither publish to nor hear. It begins like a claim of no partition that has
// ended, so a node that knows only claims ignores it.
#pragma once

#include <map>
#include <string>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"

namespace rift::redis {

// The number of subscribers of each channel or pattern.
using SubscriberCounts = std::map<std::string, std::uint32_t, std::less<>>;

struct CensusMessage {
  // These numbers are on the wire.
  enum class Kind : std::uint8_t { answer = 0, numsub = 1, channels = 2, numpat = 3 };

  Kind kind = Kind::answer;
  NodeId from{};
  std::uint64_t id = 0;  // an answer repeats it
  std::string pattern{};
  // The first name of the page that `channels` or `numpat` asks for. Otherwise the first name of
  // the next page, or empty after the last one.
  std::string cursor{};
  SubscriberCounts names{};  // those that `numsub` asks for, or those that were found

  std::string encode() const;
  static Result<CensusMessage> decode(ByteView bytes);  // fails for a claim
  friend bool operator==(const CensusMessage&, const CensusMessage&) = default;
};

}  // namespace rift::redis
