// The keys of a Snapshot, with the changes of the commands that have run on them since. Commands
// see nothing else, so they can run again on newer values.
//
// What the snapshot lacks looks absent: a key, or some rows of a collection. The run goes on, to
// find further misses, and is then thrown away. So a command must end, whatever it reads.
// Only the draft of a Prefetcher suspends its run instead, until the snapshot has the data.
#pragma once

#include <map>
#include <optional>

#include "redis/cpu_budget.h"
#include "redis/fiber.h"
#include "redis/snapshot.h"
#include "redis/value.h"
#include "redis/words.h"
#include "rows/tree.h"

namespace rift::redis {

class Elements;

class Draft {
 public:
  struct Content {
    Type type = Type::none;
    Bytes text{};  // as in Value
    rows::Tree tree{};
    Bytes rows_of{};        // the stored key whose rows `tree` began with; empty: none
    std::string splices{};  // applied to those since
  };
  struct Entry : Content {
    bool exists() const { return type != Type::none; }
    Duration ttl{};         // 0: no end. Known only to commands with the flag reads_ttl.
    bool keeps_ttl = true;  // no command has set `ttl`
    bool is_changed = false;
    const Item* read = nullptr;  // null: the key was replaced without being read
  };

  // With a fiber, the draft belongs to a Prefetcher, and commands must run on that fiber.
  explicit Draft(Snapshot& snapshot, Fiber* fiber = nullptr) : snapshot_(snapshot), fiber_(fiber) {}
  Snapshot& snapshot() { return snapshot_; }
  std::map<Bytes, Entry>& entries() { return entries_; }

  Entry& at(const Bytes& key);
  // These two fail for a key of another type. An absent key is null, or has no elements.
  Result<const Bytes*> string(const Bytes& key);
  Result<Elements> open(const Bytes& key, Type type);

  // Replaces the value, and the time to live unless `ttl` is absent.
  Result<void> put(const Bytes& key, const Bytes& text, std::optional<Duration> ttl);
  void put(const Bytes& key, Content content, Duration ttl);
  // Replaces the key by a collection, or erases it if there are no rows.
  void put(const Bytes& key, Type type, std::vector<Row> all);
  // Both return false for an absent key.
  bool erase(const Bytes& key);
  bool set_ttl(const Bytes& key, Duration ttl);

  // The keys of the collections that have changed since the last call, in that order.
  std::vector<Bytes> take_fed() { return std::exchange(fed_, {}); }
  // Counts rows that a job visits. Beyond visited_rows_max it returns false, which stops the job.
  bool visit(std::size_t count) { return (visited_ += count) <= visited_rows_max && !is_abandoned_; }
  std::size_t take_visited() { return std::exchange(visited_, 0); }
  // A budget that does not run while the run is suspended.
  CpuBudget cpu_budget(Duration amount) const { return CpuBudget(amount, &suspended_); }

  bool only_prefetches() const { return fiber_ != nullptr; }
  // If it only prefetches, asks for these keys in one read.
  void await_keys(std::span<const Bytes> keys);
  // Stops each job from now on, and asks the snapshot for nothing more.
  void abandon() { is_abandoned_ = true; }

 private:
  friend class Elements;
  // Returns true if the run was suspended, and the misses have been read since.
  bool await_misses();
  const Item* find(const Bytes& key);
  Result<const rows::Page*> page(PartitionId partition, std::uint64_t tree, const rows::Link& link);
  void load(const Item& item, Entry& entry);

  Snapshot& snapshot_;
  std::map<Bytes, Entry> entries_;
  std::vector<Bytes> fed_;
  std::size_t visited_ = 0;
  Fiber* fiber_;
  Duration suspended_{};        // the thread's CPU time meanwhile
  bool gathers_pages_ = false;  // several will be awaited together
  bool is_abandoned_ = false;
};

// The rows of one collection in a Draft. The first row creates the key, and the last one takes it
// away, unless it is a stream.
class Elements {
 public:
  Elements(Draft& draft, Bytes key, Type type)
      : draft_(draft), key_(std::move(key)), entry_(draft.at(key_)), type_(type) {}

  bool exists() const { return entry_.exists(); }
  bool is_packed() const { return entry_.rows_of.empty(); }
  std::size_t size() const { return entry_.tree.size(); }
  std::vector<Row> read(Span span) const;
  Row at(std::size_t position) const;
  void replace(Span span, std::vector<Row> by = {});

  // These need rows that are sorted by name.
  std::size_t lower_bound(ByteView name) const;
  std::size_t upper_bound(ByteView name) const { return lower_bound(std::string(name) + '\0'); }
  std::optional<Row> find(ByteView name) const { return locate(name).second; }
  bool put(Row row);  // true: its name is new
  bool erase(ByteView name);

 private:
  std::pair<Span, std::optional<Row>> locate(ByteView name) const;
  bool try_read(Span span, std::vector<Row>& found) const;

  Draft& draft_;
  Bytes key_;
  Draft::Entry& entry_;
  Type type_;
  mutable bool is_lost_ = false;  // a bound is unknown, so a read would ask for the wrong pages
};

}  // namespace rift::redis
