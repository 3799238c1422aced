// The hints of one partition, kept on disk. A row says that an owner has not acknowledged the
// newest write of a key. It holds the key but no value, so a delivery sends the key's current
// version. HintDelivery sends what is pending. Part of ApReplica.
//
// The rows for each owner are limited in number, in bytes and, while it is unreachable, in age.
// Past a limit a bulk hint takes over: every version above a timestamp is pending. After an unclean
// stop each owner gets one, because writes that were still waiting for acknowledgements had no rows
// yet. So no pending write is ever forgotten.
//
// A fallback replica keeps records only to deliver them, so it deletes a record with its last
// hint. An owner whose partition has moved away becomes one, with a bulk hint for every owner.
#pragma once

#include <map>
#include <optional>

#include "ap/core.h"
#include "ap/hints/row_names.h"
#include "kv/status.h"
#include "replica/turn.h"
#include "wire/ap_messages.h"
#include "wire/records.h"

namespace rift::ap {

class HintBook {
 public:
  struct BulkHint {
    causal::Hlc since;             // every version above it is pending
    std::uint64_t generation = 0;  // changes with each bulk hint; not kept on disk
    // The lowest timestamp of the bulk hints added since begin_pass(): the next pass starts
    // there.
    std::optional<causal::Hlc> renewed = std::nullopt;
  };
  static constexpr std::size_t page_keys_max = wire::hint_offer_keys_max;
  static constexpr std::size_t page_bytes_max = 256 * limits::kibi;

  explicit HintBook(Core& core) : core_(core) {}

  // Reads the hints for each owner, and deletes those for other nodes. A fallback replica that has
  // no hints then deletes its records; if it had some for other nodes, it offers them first.
  Result<void> open(Turn& turn);
  // Deletes hints for nodes that are not owners in the new map. The rest as in open().
  void observe(Turn& turn);
  // Records that `target`, another owner, lacks the key's current version. That is `stamp` or a
  // newer one.
  Result<void> add(Turn& turn, NodeId target, ByteView key, const causal::Stamp& stamp);
  // The node that sent a copy.
  struct Source {
    NodeId node;
    bool may_lose_it = false;  // the copy may not be on its disk yet
  };
  // Call after a copy from `source` was stored here. A fallback replica adds a hint for every
  // owner. An owner adds hints for the others if no other node may know who lacks the copy: either
  // the write is its own, and it had lost both the write and its hints, or the copy is from a
  // fallback replica, which forgets what it has delivered.
  Result<void> hint_other_owners(Turn& turn, const Source& source, ByteView key, const causal::Stamp& stamp);
  // `target` durably holds the version for which the row `seen` stood. Removes the row unless a
  // newer write has changed it.
  Result<void> settle(Turn& turn, NodeId target, ByteView key, const wire::HintRecord& seen);
  // Removes the row, whatever version it stands for. After a delivery, call settle() instead.
  void erase(Turn& turn, NodeId target, ByteView key);
  void add_bulk_hint(Turn& turn, NodeId target, causal::Hlc since);
  // Starts a pass over all versions above the bulk hint's timestamp, and returns its generation.
  // The pass may miss what later bulk hints stand for. There must be a bulk hint for `target`.
  std::uint64_t begin_pass(NodeId target);
  // The pass has delivered everything. Removes the bulk hint and returns true. If another was
  // added during the pass, returns false, and only that one stays pending.
  Result<bool> clear_bulk_hint(Turn& turn, NodeId target, std::uint64_t generation);
  // The newest generation of bulk hints that a pass has delivered since the start; 0: none.
  std::uint64_t passed(NodeId target) const;

  bool has_hints(NodeId target) const;
  // Whether a row or the bulk hint may stand for the key.
  Result<bool> has_hint(Turn& turn, NodeId target, ByteView key) const;
  std::uint64_t rows(NodeId target) const;
  // Returns the next rows from the disk key `from` on; an empty `from` means from the first row.
  // Begin each scan there, and each further page where the last one ended: RowNames gathers the
  // keys on the way, and later scans would miss a row that was skipped.
  Result<std::vector<env::KeyValue>> page(Turn& turn, NodeId target, const std::string& from);
  // Call when a scan from the first row on has found none.
  void reset_counts(NodeId target);
  std::optional<BulkHint> bulk_hint(NodeId target) const;
  std::uint64_t total() const;  // rows and bulk hints
  std::vector<PendingHints> pending() const;
  void check_invariants() const;
  void offer_records(Turn& turn);  // all of them, if this node is no owner

 private:
  struct Entry {
    std::uint64_t rows = 0;
    std::uint64_t bytes = 0;  // of the rows
    // No row stands for an older write. Stays as it is when rows are delivered.
    causal::Hlc oldest;
    std::optional<BulkHint> bulk_hint;
    std::uint64_t passed = 0;
    RowNames names;  // spares a scan while the rows are few
    void count(ByteView key, causal::Hlc first);
    void clear();  // call when there are no rows; `oldest` stays, for the bulk hint
  };
  Result<void> open_target(Turn& turn, NodeId target);
  Result<bool> forget_non_owners(Turn& turn);
  void forget(Turn& turn, NodeId target);
  void replace_rows_by_bulk_hint(Turn& turn, NodeId target, Entry& entry);
  void put_bulk_hint(Turn& turn, NodeId target, causal::Hlc since);
  Result<void> drop_if_delivered(Turn& turn, ByteView key);
  Result<void> drop_unhinted_records(Turn& turn);
  bool has_bulk_hints() const;
  std::string row_key(NodeId target, ByteView key) const;

  Core& core_;
  std::map<NodeId, Entry> entries_;
  std::uint64_t generation_ = 0;
  // Set on a fallback replica that may hold records without a hint row.
  bool may_have_unhinted_ = false;
  bool is_owner_ = false;
};

}  // namespace rift::ap
