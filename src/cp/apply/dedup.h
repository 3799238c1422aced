// DedupTable: makes writes exactly-once for clients that number their operations. It keeps one
// row per client: the outcomes of the operations at or above the floor that the client's requests
// carry. Below the floor, the client has said that it knows the outcome.
//
// Its answers are a pure function of the log. Rows in memory are only a cache: which of them are
// loaded changes no answer. Owned by Applier, on the shard's thread.
#pragma once

#include <memory>
#include <set>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "cp/storage/space.h"

namespace rift::cp {

// Copies of a request may still be on their way for this long: a client may send the last one at
// the end of its budget, and a node may work on that for another budget. Without the row that the
// first copy opened, the next one would execute again.
constexpr Duration dedup_row_kept_at_least = 2 * limits::request_budget_max;
static_assert(limits::dedup_row_lifetime > dedup_row_kept_at_least);

class DedupTable {
 public:
  // All but memory_bytes_max must be the same on every replica.
  struct Limits {
    std::size_t clients_max = limits::dedup_clients_max;
    // Bytes of values that one row keeps: what its operations saw, computed or read.
    std::size_t seen_bytes_max = limits::dedup_seen_value_bytes_max;
    Duration lifetime = limits::dedup_row_lifetime;    // in log time, since the last use
    Duration kept_at_least = dedup_row_kept_at_least;  // no new client evicts a younger row
    std::size_t memory_bytes_max = 32 * limits::mebi;  // rows that stay loaded between rounds
  };
  enum class Found : std::uint8_t {
    fresh,      // not executed yet: execute it, then record()
    replay,     // executed before: answer `outcome`
    unknown,    // the client has no row, and the operation does not open one
    forgotten,  // below the floor
    full,       // a new client, and no row is old enough to be evicted
  };
  struct Look {
    Found found = Found::fresh;
    wire::DedupOutcome outcome{};
    // This look opened the row, so earlier operations of the client may have been forgotten.
    bool opened = false;
  };

  static Result<DedupTable> load(Space space, Limits limits, Turn& turn);

  // Finds an operation, after raising the floor to that of the request. If op.first is set, it
  // opens a row for a new client. That row says nothing about lower sequence numbers: an earlier
  // row of the client may have expired.
  Result<Look> look(const OpId& op, Duration log_time, Turn& turn);
  // Precondition: look() returned `fresh` for this operation.
  void record(const ClientId& client, wire::DedupOutcome outcome);
  // Drops rows that have been unused for `lifetime`, a bounded number per call. Call it once per
  // entry. Returns the number of dropped rows.
  std::size_t expire(Duration log_time, Turn& turn);
  // Writes the rows that have changed since the last write() to the batch. Call it in the Turn of
  // these changes; one call may serve many entries.
  void write(Turn& turn);

  void limit_memory(std::size_t bytes) { limits_.memory_bytes_max = bytes; }
  std::size_t clients() const { return clients_.size(); }
  void check_invariants() const;

 private:
  struct Client {
    Duration last_used{};                   // rounded down to used_step
    std::unique_ptr<wire::DedupRow> row{};  // null: not loaded
    bool changed = false;
  };
  using Order = std::set<std::pair<Duration, ClientId>>;  // oldest first

  DedupTable(Space space, Limits limits) : space_(space), limits_(limits) {}
  Result<void> load_row(const ClientId& id, Client& client, Turn& turn);
  // Returns null if there is no room and no row may be evicted.
  Client* open(const ClientId& id, Duration log_time, Turn& turn);
  void use(const ClientId& id, Client& client, Duration used);
  void drop(Order::iterator oldest, Turn& turn);
  void mark_changed(const ClientId& id, Client& client);
  void bound_seen(wire::DedupRow& row);
  void unload_rows();

  Space space_;
  Limits limits_;
  std::unordered_map<ClientId, Client> clients_;  // never iterate: replicas differ in its order
  Order order_;
  std::vector<ClientId> changed_;
  std::vector<ClientId> loaded_;
  std::size_t loaded_bytes_ = 0;  // at least the size of the loaded outcomes
};

}  // namespace rift::cp
