// Fetches from one other owner the records that this copy lacks, in the leaves whose sums differ.
// Each page names the records that this copy has in a range, and the reply brings only the newer
// and the missing ones. One page is under way at a time; its size follows the line. The other owner
// keeps no state. Used by AntiEntropy.
#pragma once

#include <bitset>

#include "ap/hints/hint_book.h"
#include "base/send_window.h"

namespace rift::ap {

// What the repair throttle charges for each key that is copied, beside its bytes. Small keys would
// otherwise take all of a node's CPU long before they reach the rate.
constexpr std::size_t copy_cost_bytes = limits::kibi;
// The same for each key that is only compared or offered.
constexpr std::size_t look_cost_bytes = 256;
// The keys of one page: what the throttle allows in 10 ms, or in 1 ms while the node has clients.
// They wait while the shard's thread works on a page, so a lower rate must mean smaller pages, not
// only fewer.
std::size_t keys_per_page(const Core& core, Time now);

// The other owner's part.
Result<void> answer_pull(Core& core, NodeId from, const wire::Pull& pull, Turn& turn);

class Pull {
 public:
  using Leaves = std::bitset<Sums::leaf_count>;
  // `standing` came with the sums by which `leaves` differ.
  Pull(Core& core, HintBook& hints, NodeId peer, const wire::Standing& standing, const Leaves& leaves);

  // Sends the next page. Returns false if none is left.
  Result<bool> ask(Turn& turn);
  bool waits_for(std::uint64_t token) const { return token == call_id_; }
  // Returns the bytes that the page has cost, or nothing if this copy could not take all of it.
  Result<std::optional<std::uint64_t>> on_reply(const wire::PullReply& reply, Turn& turn);

  // The least that the peer has reported while the pages came.
  const wire::Standing& standing() const { return standing_; }
  std::uint64_t keys_fetched() const { return keys_fetched_; }
  std::uint64_t percent() const { return 100 * leaf_ / Sums::leaf_count; }

 private:
  struct Held {
    std::string disk_key;
    Bytes key;
  };
  std::size_t end_of_run() const;
  bool is_plausible(const wire::PullReply& reply) const;
  Result<bool> take(const wire::PullReply::Copy& copy, bool is_trusted, Turn& turn);
  Result<void> drop_removed(const wire::PullReply::Copy& copy, const wire::Standing& standing, Turn& turn);
  Result<void> drop_purged(const wire::PullReply& reply, Turn& turn);

  Core& core_;
  HintBook& hints_;
  NodeId peer_;
  wire::Standing standing_;
  Leaves leaves_;
  std::size_t leaf_ = 0;  // in which the cursor is
  std::string cursor_;
  SendWindow window_;
  std::uint64_t keys_fetched_ = 0;
  // The page under way.
  std::uint64_t call_id_ = 0;
  std::string last_;
  std::vector<Held> held_;
  std::uint64_t bytes_read_ = 0;
  Time sent_at_{};
};

}  // namespace rift::ap
