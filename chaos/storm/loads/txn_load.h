// The clients of a run with transactions (scenarios/transactions.h). They mix transactions with
// every other kind of request on a few keys of `bank`, and keep each request with its responses for
// txn_judge.h.
#pragma once

#include "chaos/sim/cluster.h"
#include "chaos/storm/loads/txn_judge.h"

namespace rift::chaos::storm {

class TxnLoad {
 public:
  explicit TxnLoad(sim::Cluster& cluster);

  // These two run the world, and fail unless all their requests are done.
  Result<void> open_accounts();
  Result<void> close();  // a transfer through each node, then reads of all keys

  void start(Time end);
  void node_down(NodeId node);
  bool is_idle() const { return open_ == 0; }
  const std::deque<Exchange>& exchanges() const { return exchanges_; }

 private:
  caller::Operation draw();
  caller::Operation draw_txn(const std::vector<Bytes>& keys);
  caller::Operation draw_transfer();
  caller::Operation draw_lock();
  caller::Operation weaken(caller::Operation read);
  Step draw_put(const Bytes& key);
  Condition last_seen(const Bytes& key);

  Exchange& add(caller::Operation operation);
  void begin(caller::Operation operation);
  void send(Exchange& exchange, caller::Operation copy, Duration delay = {});
  void submit(Exchange& exchange, caller::Operation copy, sim::SimClient& client);
  void follow_up(Exchange& exchange, const caller::Completion& completion);
  void surround(const Bytes& home, const Bytes& other);
  void chase(const Bytes& cell);
  void read_with_token(const Exchange& exchange, const Results& results);
  Result<void> demand(caller::Operation operation, sim::SimClient& client);

  Rng& random() { return cluster_.world().random(); }
  const auto& any_of(const auto& all) { return all[random().below(all.size())]; }

  sim::Cluster& cluster_;
  topology::Keyspace keyspace_;
  std::vector<std::unique_ptr<sim::SimClient>> clients_;  // every second one sends no op ids
  std::vector<Bytes> cells_;
  std::map<PartitionId, std::vector<Bytes>> cells_in_;
  std::map<Bytes, Item> seen_;
  std::deque<Exchange> exchanges_;
  std::uint64_t values_ = 0;
  std::size_t open_ = 0;
  Time end_{};
};

}  // namespace rift::chaos::storm
