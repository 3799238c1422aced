// Sends each owner its pending hints as soon as it can be reached. Part of ApReplica.
//
// An owner first offers versions (HintOffer), then sends the current state of the keys that the
// target lacks. A fallback replica sends copies at once: it never hears of newer versions, so the
// target must see each copy to record a lost write in its ledger. A former owner offers too, and
// the target wants what it would have to record. A row is removed only when the target holds the
// version durably.
//
// One batch per target is under way, and a cursor keeps the position between batches. Within a
// region, a batch is one page. That would leave the line to another region idle. So a batch to a
// distant target grows by one page at a time, without waiting for the replies to earlier ones.
//
// If a target without disk space refuses a value, the rest of the pass sends it only deletes, which
// free space, and the next pass starts after a pause. The node's HandoffThrottle limits the rate.
//
// On a slow line, copies may be under way for minutes, and repeats would fill it. So no copy is
// sent again because of silence alone. A silent target is first asked about one of them. A lane is
// a queue, so the reply shows that all copies have arrived or are lost. Then the batch begins
// again, with the items that are left.
#pragma once

#include <map>
#include <optional>
#include <span>

#include "ap/hints/hint_book.h"
#include "base/send_window.h"
#include "wire/ap_messages.h"

namespace rift::ap {

class HintDelivery {
 public:
  static constexpr std::size_t page_keys_max = HintBook::page_keys_max;
  // A batch grows at this pace for two round trips, which is also how long its last page takes.
  static constexpr Duration page_spacing = std::chrono::milliseconds(10);
  static constexpr std::size_t batch_pages_max = 32;
  // This replica's copies under way to one owner. A single copy may be larger. On a slow line there
  // are fewer, so that they delay clients' requests by about `in_flight_queue`.
  static constexpr std::size_t in_flight_bytes_min = 16 * limits::kibi;
  static constexpr std::size_t in_flight_bytes_max = limits::mebi;
  static constexpr Duration in_flight_queue = std::chrono::milliseconds(100);
  static constexpr std::size_t pages_per_turn_max = 4;  // leaves time for other work

  HintDelivery(Core& core, HintBook& book) : core_(core), book_(book) {}

  void observe(Turn& turn);  // call when ownership or reachability may have changed
  Result<void> tick(Turn& turn);
  Result<void> on_want(NodeId from, const wire::HintWant& want, Turn& turn);
  Result<void> on_ack(NodeId from, const wire::StoreAck& ack, Turn& turn);
  // Returns when tick() is due. Also schedules idle deliveries to owners that have hints.
  Time next(Time now);
  // Adds how far the pass over each bulk hint has come, such as "resync_percent_n3".
  void report(ReplicaCounters& counters) const;
  void check_invariants() const;

 private:
  // refused: the hint stays for a later pass.
  enum class State : std::uint8_t { offered, wanted, sent, settled, refused };
  struct Item {
    Bytes key;
    std::optional<wire::HintRecord> row;  // none: found through the bulk hint
    causal::Stamp stamp;                  // the version offered, then the one sent
    std::uint64_t digest = 0;
    bool takes_space = true;
    State state = State::offered;
    std::size_t page = 0;  // the index of the first item of its offer
    std::size_t bytes = 0;
    Time sent_at{};
  };
  // One pass over the hint rows, or over everything above the bulk hint's timestamp.
  struct Pass {
    std::string cursor;  // empty: not started
    Time begun{};
    Time due{};               // earliest start
    bool is_refused = false;  // the target has refused a value
    Duration pause{};         // after a pass with refusals; grows
  };
  struct Growth {
    Time due = Time::max();  // for the next page
    std::size_t pages_left = 0;
    std::size_t offered_bytes = 0;  // of the further pages, until the target answers them
  };
  // What the pages since the last charge have cost.
  struct Cost {
    std::uint64_t bytes = 0;         // scanned and sent
    std::uint64_t repair_bytes = 0;  // of a whole copy
    Duration queued{};
  };
  struct OwnerDelivery {
    bool reachable = false;
    Time due = Time::max();  // for the next page or, while a batch is under way, to ask_again()
    Duration backoff{};      // grows each time the target is asked again without a reply
    // An offer that begins with item i has call_id + i. The copy of item i has call_id + 1 + i.
    std::uint64_t call_id = 0;
    // The call id of ask_again()'s question about a copy; none: not asked since the last reply.
    std::optional<std::uint64_t> question_id;
    std::vector<Item> batch;  // empty: idle
    Growth growth;
    std::size_t open = 0;  // items neither settled nor refused
    std::size_t next_wanted = 0;
    std::size_t in_flight_bytes = 0;
    SendWindow window{{.bytes_min = in_flight_bytes_min, .bytes_max = in_flight_bytes_max, .queue = in_flight_queue}};
    Cost cost;
    // Where the next page starts. It becomes the cursor once the batch is settled.
    std::string page_end;
    bool is_bulk_page = false;
    bool is_of_whole_copy = false;  // the bulk hint of this page stands for all records
    Time page_begun{};              // of the newest page
    QueueTime offer_queue;          // pages without copies take fewer round trips
    QueueTime copy_queue;
    Pass rows;
    Pass bulk;
    std::uint64_t bulk_generation = 0;  // from HintBook::begin_pass()
    bool fills_window() const { return in_flight_bytes + growth.offered_bytes >= window.bytes(); }
    Pass& pass() { return is_bulk_page ? bulk : rows; }
  };

  Result<void> proceed(NodeId target, OwnerDelivery& delivery, Turn& turn);
  // Adds the page at delivery.page_end to the batch. Returns false if there are no more pages.
  Result<bool> take_page(NodeId target, OwnerDelivery& delivery, Turn& turn);
  Result<bool> take_rows(NodeId target, OwnerDelivery& delivery, Turn& turn);
  Result<bool> take_bulk(NodeId target, OwnerDelivery& delivery, Turn& turn);
  // Chooses between the rows and the bulk hint. Returns false if neither is due.
  bool choose_pass(NodeId target, OwnerDelivery& delivery, Time now);
  void begin_pass(NodeId target, OwnerDelivery& delivery, Time now);
  Result<void> finish_pass(NodeId target, OwnerDelivery& delivery, Turn& turn);
  Result<void> start_batch(NodeId target, OwnerDelivery& delivery, std::size_t pages_left, Turn& turn);
  Result<void> grow_batch(NodeId target, OwnerDelivery& delivery, Turn& turn);
  // Offers the items of the batch from `first` on. A fallback replica sends them instead.
  Result<void> announce(NodeId target, OwnerDelivery& delivery, std::size_t first, Turn& turn);
  static std::span<Item> page_at(OwnerDelivery& delivery, std::size_t first);
  void offer(NodeId target, std::uint64_t call_id, std::span<const Item> items, Turn& turn);
  void ask_again(NodeId target, OwnerDelivery& delivery, Turn& turn);
  // Call when copies, or the replies to them, are known to be lost.
  Result<void> start_again(NodeId target, OwnerDelivery& delivery, Turn& turn);
  Result<void> send_copy(NodeId target, OwnerDelivery& delivery, std::size_t index, Turn& turn);
  Result<void> send_wanted(NodeId target, OwnerDelivery& delivery, Turn& turn);
  Result<void> settle(NodeId target, OwnerDelivery& delivery, Item& item, Turn& turn);
  // Call after each reply of the target. Sends more copies, or goes on to the next page.
  Result<void> progressed(NodeId target, OwnerDelivery& delivery, Turn& turn);
  // Forgets the batch under way. The next one may start at `again`.
  void abandon(OwnerDelivery& delivery, Time again);
  // Charges delivery.cost to the throttles. Returns when the next page may start.
  Time charge(OwnerDelivery& delivery, Turn& turn);
  // The same between batches. Returns false if the next page must wait; tick() continues then.
  bool may_go_on(OwnerDelivery& delivery, Turn& turn);

  Core& core_;
  HintBook& book_;
  std::map<NodeId, OwnerDelivery> deliveries_;
};

}  // namespace rift::ap
