// Fetches from one other owner the records that this copy lacks, in the leaves whose sums differ.
// Each page names the records that this copy has in a range, and the reply brings only the newer
// and the missing ones. The other owner keeps no state. Used by AntiEntropy.
//
// Within a region, one page is under way at a time, and its size follows the line. Pages must stay
// small, because clients wait for them. So one page cannot fill the line to another region. There,
// the leaves are split into stripes, and each stripe has a page under way.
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
// How many such pages keep the line to this node busy. 1 within a region.
std::size_t pages_per_round_trip(const Core& core, NodeId peer);

// The other owner's part.
Result<void> answer_pull(Core& core, NodeId from, const wire::Pull& pull, Turn& turn);

class Pull {
 public:
  using Leaves = std::bitset<Sums::leaf_count>;
  // `standing` came with the sums by which `leaves` differ.
  Pull(Core& core, HintBook& hints, NodeId peer, const wire::Standing& standing, const Leaves& leaves);

  // Call once at first, and once after each reply. Sends the next page, or several, or none, so
  // that the number under way follows the line. Returns false if all pages are fetched.
  Result<bool> ask(Turn& turn);
  bool waits_for(std::uint64_t token) const;
  std::size_t pages_under_way() const;

  struct Cost {
    std::uint64_t bytes = 0;
    Duration round_trip{};
  };
  // Precondition: waits_for(reply.token). Returns nothing if this copy could not take all of it.
  Result<std::optional<Cost>> on_reply(const wire::PullReply& reply, std::size_t reply_bytes, Turn& turn);

  // The least that the peer has reported while the pages came.
  const wire::Standing& standing() const { return standing_; }
  std::uint64_t keys_fetched() const { return keys_fetched_; }
  std::uint64_t percent() const;

 private:
  struct Held {
    std::string disk_key;
    Bytes key;
  };
  struct Page {
    std::uint64_t call_id = 0;
    std::string last{};
    std::vector<Held> held{};
    std::uint64_t bytes_read = 0;
    Time sent_at{};
  };
  // Adjacent leaves that are fetched in order.
  struct Stripe {
    std::size_t leaf = 0;  // in which the cursor is
    std::size_t end = Sums::leaf_count;
    std::string cursor{};
    std::optional<Page> page{};  // under way
    bool is_idle() const { return !page; }
  };

  std::size_t pages_max() const;
  void skip_fetched_leaves(Stripe& stripe) const;
  bool split_idle_stripe();
  std::size_t end_of_run(const Stripe& stripe) const;
  Result<void> send_page(Stripe& stripe, Turn& turn);
  bool is_plausible(const wire::PullReply& reply, const Stripe& stripe) const;
  Result<bool> take(const wire::PullReply::Copy& copy, bool is_trusted, Turn& turn);
  Result<void> drop_removed(const wire::PullReply::Copy& copy, const wire::Standing& standing, Turn& turn);
  Result<void> drop_purged(const wire::PullReply& reply, const Page& page, Turn& turn);

  Core& core_;
  HintBook& hints_;
  NodeId peer_;
  wire::Standing standing_;
  Leaves leaves_;
  std::vector<Stripe> stripes_{Stripe()};  // they do not overlap, and cover all that is left
  std::size_t pages_ = 1;                  // under way, or answered and not yet followed by ask()
  SendWindow window_;                      // for all pages together
  std::size_t page_bytes_;                 // of recent full pages; the largest count most
  std::uint64_t keys_fetched_ = 0;
};

}  // namespace rift::ap
