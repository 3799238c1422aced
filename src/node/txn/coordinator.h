// Coordinator: drives one transaction across partitions, on the node that took it from the client.
// It stores nothing: if it dies, the partitions end the transaction among themselves (recovery.h).
//
// The first attempt prepares all participants at once, and waits for no lock. After a conflict, it
// releases all locks, and takes them again in the order of the partitions, waiting for each. So no
// cycle of waits can form. Its open calls keep it alive, on the shard's thread.
//
// A transaction without any write has nothing to make atomic. So each of its participants is its
// own home partition, and can end its intent alone.
#pragma once

#include <memory>
#include <set>

#include "node/txn/split_txn.h"
#include "node/txn/txn_calls.h"

namespace rift::node {

// How long an attempt may hold locks before a participant has it aborted. Round trips between the
// nodes add to the first two.
constexpr Duration txn_patience = std::chrono::seconds(1);
constexpr Duration txn_patience_in_order = std::chrono::seconds(3);
constexpr Duration txn_patience_max = std::chrono::seconds(8);
// Requests and votes, of all coordinators of a node.
constexpr std::size_t coordinated_bytes_max = 256 * limits::mebi;

// What the coordinators of a node share.
struct Coordination {
  Router& router;
  ShardLoop& loop;
  TxnCalls calls{router, loop};
  Duration round_trip{};  // the longest one to another node
  std::size_t held_bytes = 0;
  NodeCounters counters{};
  // By keyspace and holder; see Transactions::pause().
  std::map<std::pair<KeyspaceId, std::uint64_t>, Time> paused_until{};
};

class Coordinator : public std::enable_shared_from_this<Coordinator> {
 public:
  // Router has opened the request, and gets its answer.
  Coordinator(Coordination& shared, Request request, const topology::Keyspace& keyspace);
  void start();
  void refuse(Code code, std::string why, std::string hint = {});
  Time deadline() const { return deadline_; }

 private:
  struct Refusal {
    std::size_t part = 0;
    Response response{};
  };
  struct Attempt {
    wire::TxnId id{};
    bool is_in_order = false;
    Duration patience{};
    Time end{};
    std::size_t awaited = 0;         // open calls
    std::set<std::size_t> locked{};  // the parts that may have an intent
    std::optional<Refusal> refusal{};
    Level reached = Level::all;
    wire::TxnMessage decision{};
    bool may_be_decided = false;  // a decide has an unknown outcome
    bool is_confirmed = true;     // by each writer so far
  };
  using Handler = void (Coordinator::*)(std::size_t part, Response response);

  void begin_attempt(bool is_in_order);
  void prepare(std::size_t part, wire::TxnBranch only);
  void on_vote(std::size_t part, Response response);
  void give_up_attempt();
  void decide();
  void confirm_reads();
  void on_confirmed(std::size_t part, Response response);
  void send_decision();
  void on_decided(std::size_t home, Response response);
  void on_undecided(Response response);
  void finish();
  void on_finished(std::size_t part, Response response);
  void release();

  TxnCall call_to(std::size_t part, wire::TxnMessage message, Time deadline);
  void send(std::size_t part, TxnCall call, Handler handler);
  void note(const Response& response, std::size_t part, std::string_view what);
  void hold(std::size_t bytes);
  Time now() const { return shared_.loop.now().steady; }
  bool has_time() const;
  bool is_paused() const;
  void pass_on(Refusal refusal);
  void answer_decided();
  void answer(Response response);

  Coordination& shared_;
  Request request_;
  SplitTxn txn_;
  KeyspaceId keyspace_;
  bool may_write_;
  Time deadline_;
  Attempt attempt_;
  Receipt receipt_;  // of the decision
  std::size_t held_bytes_ = 0;
  bool has_answered_ = false;
};

}  // namespace rift::node
