// Caller: the client's logic without I/O. It routes operations by the cluster map, numbers them,
// repeats them safely until the deadline, and reports honest outcomes. The SDK drives it over gRPC,
// the simulator over a simulated network.
//
// The driver passes in operations, answers and the time, and carries out what the take_...()
// functions return. It reports a connection that could not be made as an answer with code
// `unreachable` (the request was never sent), and a broken one as `disconnected`. Not thread-safe.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "base/rng.h"
#include "caller/back_off.h"
#include "caller/known_map.h"
#include "caller/line.h"
#include "caller/operation.h"
#include "caller/outflow.h"
#include "caller/policy.h"
#include "caller/read_own.h"
#include "caller/router.h"
#include "caller/session.h"
#include "topology/catalog.h"

namespace rift::caller {

struct Options {
  Duration deadline = limits::request_budget_default;
  // After this time without an answer, an operation that is safe to repeat is sent to another node.
  // An answer to the first copy still counts. The time is extended by what a slow line needs for
  // the requests and answers under way. A transaction across partitions is repeated only once its
  // node is in doubt.
  Duration attempt_timeout = std::chrono::seconds(1);
  // If an operation gets nothing but refusals for this long, it ends with the last of them, even
  // before its deadline.
  Duration refusal_patience = Duration::max();
  bool pinned = false;      // everything goes to node 0, the pinned endpoint
  bool deduplicate = true;  // cp writes carry operation ids
  bool retry = true;        // if false, every operation is sent only once
  RetryPolicy retry_policy{};
  // cp: reads on any replica see at least what this caller has read and written before. ap: so do
  // gets of the tokens_max keys used last, and writes supersede that version. If no
  // reachable node has it, the read ends with `token_not_met`.
  bool read_own = false;
  // ap: ranks the nodes (rank_owners()). Each client should draw its own. 0: as in the cluster map.
  std::uint64_t preference = 0;
  // Operations beyond either limit end with `overloaded`, not done.
  std::size_t open_max = 64 * limits::kibi;  // operations
  std::size_t open_bytes_max = 256 * limits::mebi;
  // Whose nodes this client prefers, unless it is pinned. Empty: the region of the first `source`
  // in observe(), if there is one.
  std::string region{};
};

class Caller {
 public:
  Caller(Options options, Rng rng);

  // `id` is chosen by the submitter and must be unique among open operations.
  void submit(RequestId id, Operation operation, Time now);
  // Response::id must be the id of the request in the Send. After the operation has ended, further
  // answers to it are ignored.
  void receive(Response response, Time now);
  // A watch of the same client was answered or cancelled. Stops waiting for its announced answer.
  void forget_announced(RequestId id);
  // The node has announced the answer to a request of this client (also a watch). `bytes` includes
  // the answers that come before it.
  void expect(NodeId from, RequestId id, std::size_t bytes, Time now);
  // The connection to the node is silent; repeat the call while that lasts. Other nodes are
  // preferred. Requests that are cheap to repeat do not wait for a node behind a busy line.
  void doubt(NodeId node, Time now);
  // Passes in the map that a node returned, whether it is newer or not. Operations that waited for
  // a map continue. `map_age`: the time since that node last knew a leader of `_system`, the group
  // that keeps the map; the refusal of an unknown keyspace names it. An operation that was
  // submitted after `fetch_begun` is not refused by this map, which may be older than its keyspace.
  // `source` is the node, if known.
  //
  // The map of another cluster replaces the known one and ends all open operations. The caller of
  // this function decides when to accept one (see HomeCluster).
  void observe(std::shared_ptr<const topology::Catalog> catalog, Time now, Duration map_age = {},
               Time fetch_begun = Time::max(), NodeId source = {});
  // Call this when wake_at() is due.
  void tick(Time now);
  // Ends all open operations, each with the strongest outcome that is certain.
  void stop(Time now);

  // The results of the calls above. Each function returns them once.
  std::vector<Send> take_sends() { return std::exchange(sends_, {}); }
  std::vector<Completion> take_completions() { return std::exchange(completions_, {}); }
  // The cluster map is missing or stale. Fetch it from any node, then call observe().
  bool take_map_request() { return std::exchange(needs_map_, false); }

  std::optional<Time> wake_at() const;
  std::size_t open_count() const { return operations_.size(); }
  std::uint64_t resends() const { return resends_; }
  const std::shared_ptr<const topology::Catalog>& catalog() const { return map_.get(); }
  Duration map_age(Time now) const { return map_.age(now); }

 private:
  struct Attempt {
    std::uint64_t id = 0;
    NodeId node;
    std::size_t bytes = 0;  // as counted in outflow_: the request and its expected answer
    Time sent_at;
    Time late_at;               // by then the answer would have arrived even on a slow line
    bool is_announced = false;  // the node has announced a large answer, which is on its way
  };
  // queued: waits for room in the session. held: waits for room at the node.
  enum class State : std::uint8_t { wants_map, queued, held, in_flight, backing_off };
  struct Open : Call {
    std::uint64_t arrival = 0;  // numbers the operations in the order of submit()
    RequestId id;
    Time begun;
    Time deadline;
    RetryPolicy retry;
    Time sure_until{};          // see Operation::sure_within
    bool is_resolving = false;  // the deadline of the write has passed: only its outcome is wanted
    Time wake;                  // the key of its entry in wakes_
    State state = State::wants_map;
    Mode mode = Mode::cp;
    Nature nature = Nature::plain;  // of a write: final when the partition is known
    bool has_new_map = false;       // a map has arrived that was fetched after submit()
    PartitionId partition;          // 0: not routed yet
    std::optional<OpId> op;
    Time numbered_at{};                  // when it got `op`
    std::shared_ptr<Session> retired{};  // see retire_session()
    std::vector<Attempt> attempts;       // unanswered; each of them may still take effect
    // ap: the nodes that could not serve it or be reached, since a node last refused it for a
    // passing reason. If they are all that there are, the operation ends.
    std::vector<NodeId> unable;
    std::vector<NodeId> asked_nearby;  // those of near_readers() that have got a copy
    std::size_t bytes = 0;             // of the request, as counted in open_bytes_ and lines_
    std::uint32_t sent = 0;            // copies
    std::uint32_t unknown_copies = 0;  // answered as unknown, so they may have taken effect
    // Why the outcome is unknown: the code of the last of them that does not promise "not done".
    // Timeout if there is none, because then copies are only unanswered.
    Code unknown_code = Code::timeout;
    std::uint32_t redirects = 0;  // in a row
    // The last definite refusal. One from a node that answered is preferred to `unreachable`.
    std::optional<Response> refusal;
    Time refused_since = Time::max();
    Duration refused_in{};  // the longest time that a refusal took
  };

  // Whatever may send or end an operation may also destroy `open`. So call it last:
  // `return send(open, now);`.

  // caller.cc
  void leave_cluster(Time now);
  void send_held(Time now);  // sends held operations that have room now
  void route(Open& open, Time now);
  void assign_partition(Open& open, const topology::Keyspace& keyspace, Time now);
  void dispatch(Open& open, Time now);
  void send(Open& open, Time now);
  Request request_of(const Open& open, const topology::Keyspace& keyspace, Time now);
  void restart(Open& open, Time now);
  void on_wake(Open& open, Time now);
  bool is_late(const Attempt& attempt, Time now) const;
  bool may_wait_for_locks(const Open& open, Time now) const;
  bool is_pointless(const Open& open, Time now) const;
  void wait_for_map(Open& open, Time now);
  void set_wake(Open& open, Time wake);
  void start_queued(PartitionId partition, Time now);
  // It may have been renewed: compare client ids before you use an operation's sequence number.
  Session& session(PartitionId partition);
  Session& session_of(const Open& open);  // the same, unless its session has been retired
  bool holds_up_session(const Open& open, Time now);
  void retire_session(PartitionId partition, Time now);
  // True if a copy is unanswered or was answered as unknown, even if the operation is a read.
  bool may_have_taken_effect(const Open& open) const;
  bool stays_in_region(const Open& open, const topology::Keyspace& keyspace) const;
  void refuse_without_region(Open& open, Time now);
  std::vector<NodeId> near_readers(const Open& open, const topology::Keyspace& keyspace,
                                   const topology::Partition& placed) const;
  std::vector<NodeId> nodes_for(const Open& open, const topology::Keyspace& keyspace,
                                const topology::Partition& placed) const;
  NodeId node_for(const Open& open, const topology::Keyspace& keyspace, const topology::Partition& placed,
                  Time now) const;
  std::vector<NodeId> able_nodes(const Open& open, Code refusal, Time now) const;

  // answers.cc
  void take(Response response, Time now);
  void apply(Open& open, Next next, Response response, Time now);
  void redirect(Open& open, NodeId from, Time now);
  void ask_another(Open& open, Response response, Time now);
  void renew(Open& open, Time now);
  void renew_session(const Open& open);
  void resend_later(Open& open, Time now);
  void wake(const BackOff::Woken& woken, Time now);
  static bool may_send_again(const Open& open);
  bool begin_resolving(Open& open, const Response& response, Time now);
  std::string awaited(const Open& open) const;
  void expire(Open& open, Time now);
  void finish(Open& open, Response response, Time now);
  static void make_unknown(const Open& open, Response& response);
  static void note_refusal(Open& open, const Response& response);
  static void note_unable(Open& open, NodeId node, bool is_unable);
  Response last_refusal(const Open& open) const;
  void leave_session(Open& open, Outcome outcome);
  void release(const Open& open, const Attempt& attempt);

  Options options_;
  Rng rng_;
  KnownMap map_;
  Router router_;
  BackOff back_off_;
  Outflow outflow_;
  std::map<NodeId, Line> lines_;
  std::map<std::uint64_t, Open> operations_;                   // by arrival
  std::unordered_map<std::uint64_t, std::uint64_t> attempts_;  // attempt id to arrival
  std::set<std::pair<Time, std::uint64_t>> wakes_;             // (when, arrival)
  std::map<PartitionId, Session> sessions_;
  ReadOwn read_own_;
  // Arrivals that wait for room in the session.
  std::map<PartitionId, std::deque<std::uint64_t>> queues_;
  std::uint64_t next_arrival_ = 1;
  std::uint64_t next_attempt_ = 1;
  std::uint64_t resends_ = 0;
  std::size_t open_bytes_ = 0;
  std::vector<Send> sends_;
  std::vector<Completion> completions_;
  bool needs_map_ = false;
};

}  // namespace rift::caller
