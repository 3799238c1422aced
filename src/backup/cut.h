// Cut: a state of a keyspace that holds each transaction across partitions wholly or not at all.
// Backups and exports read it. Blocks.
//
// Pass 1 learns how many transactions each partition has committed. Pass 2 then pins an up-to-date
// dump of each. If no count has changed, every transaction in a dump was prepared everywhere before
// pass 2. So each other writer's dump has its writes or its intent, and a cut allows no intent.
// Meanwhile the members pause new transactions. That only helps the check to succeed.
#pragma once

#include "backup/live_records.h"

namespace rift::backup {

constexpr Duration cut_limit_default = std::chrono::seconds(20);

class Cut {
 public:
  // Tries for about `limit`, and then names the partition in its way. A keyspace that cannot have
  // such transactions needs no call. `nodes` and `keyspace` must outlive the cut.
  static Result<std::unique_ptr<Cut>> take(Nodes& nodes, const topology::Keyspace& keyspace,
                                           Duration limit = cut_limit_default);
  Cut(Nodes& nodes, const topology::Keyspace& keyspace);  // for take()
  ~Cut();                                                 // calls the nodes to release the dumps
  Cut(const Cut&) = delete;
  Cut& operator=(const Cut&) = delete;

  // As read_live(). Call it once for each partition. The cut must outlive the stream.
  Result<LiveRecords> read(const topology::Partition& partition);

 private:
  struct Source {
    NodeId node{};
    std::uint64_t dump = 0;
    DumpPosition position{};
  };
  bool is_needed() const { return keyspace_.mode == Mode::cp && keyspace_.partitions.size() > 1; }
  Result<void> pin_within(Duration limit);
  Result<void> read_barriers();
  Result<void> read_barriers_in_turn();
  Result<void> pin_during_pause(Time end);
  Result<void> pin_once();
  Result<std::vector<Source>> ask_partitions(DumpAction action);
  void tell_members(DumpAction action, Duration pause = {});
  void keep_alive();

  Nodes& nodes_;
  const topology::Keyspace& keyspace_;
  const std::uint64_t holder_;
  std::vector<topology::Member> members_;  // those that respond
  bool has_older_member_ = false;
  std::vector<Response> barriers_;  // the last barrier_read() of each partition
  std::vector<Source> pins_;        // for each partition, or empty
  Time kept_at_{};
};

}  // namespace rift::backup
