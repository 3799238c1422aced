// Nodes that write the same keys conflict, and the faster one would always win. So a queue that has
// lost two attempts, or one slow attempt, claims its partition: the queues of all nodes then begin
// no write until it has finished. The oldest ticket goes first. Claims only help progress, so they
// may be lost.
#pragma once

#include <map>

#include "base/coding.h"
#include "redis/command.h"

namespace rift::redis {

class Claims {
 public:
  static constexpr ByteView channel = "\xffRIFT.claims";  // clients cannot use it
  static constexpr Duration duration_max = std::chrono::seconds(1);

  // A duration of zero ends the claim. Returns the message for the other nodes.
  Publication claim(PartitionId partition, std::uint64_t ticket, Duration duration, Time now) {
    std::string message;
    put_u32(message, partition.value());
    put_u64(message, ticket);
    put_u32(message, static_cast<std::uint32_t>(std::min(duration, duration_max).count()));
    receive(message, now);
    return {.channel = Bytes(channel), .message = message};
  }

  void receive(ByteView message, Time now) {
    KeyReader reader(message);
    const PartitionId partition(reader.u32().value_or(0));
    const std::uint64_t ticket = reader.u64().value_or(0);
    ends_[{partition, ticket}] = now + std::min(Duration(reader.u32().value_or(0)), duration_max);
    std::erase_if(ends_, [&](const auto& it) { return it.second <= now; });
  }

  // When the claims with older tickets end.
  Time free_at(PartitionId partition, std::uint64_t ticket) const {
    Time last{};
    for (auto it = ends_.lower_bound({partition, 0}); it != ends_.lower_bound({partition, ticket}); ++it)
      last = std::max(last, it->second);
    return last;
  }

 private:
  std::map<std::pair<PartitionId, std::uint64_t>, Time> ends_;
};

}  // namespace rift::redis
