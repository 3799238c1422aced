// The client beneath the C++ SDK (riftkv/client.h), and the SDK of earlier releases: all its names
// stay. Every call has a deadline and returns an Answer, whose outcome is done, not done or
// unknown, and whose receipt is the evidence for it. The client retries, but never in a way that
// could make an operation take effect twice.
//
// Any number of threads may share one Client. Callbacks run on the client's own thread and must not
// block: a call that would wait there is refused as `invalid`. This header needs neither gRPC,
// protobuf nor Asio.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/limits.h"
#include "base/result.h"
#include "base/time.h"
#include "caller/operation.h"
#include "caller/scan.h"
#include "client/credentials.h"
#include "client/watching.h"
#include "kv/request.h"
#include "topology/catalog.h"

namespace rift {

namespace client {
class Runner;
}

struct ClientOptions {
  // Any nodes of the cluster, as "host:port". The client learns the others from the cluster map.
  std::vector<std::string> endpoints;
  // If set, the client talks to this endpoint only, whichever node owns the key or leads.
  std::string pin{};
  Duration deadline = std::chrono::seconds(5);  // for operations that set none
  Duration connect_deadline = std::chrono::seconds(5);
  // After this time without an answer, an operation that is safe to repeat is sent to another node.
  Duration attempt_timeout = std::chrono::seconds(1);
  // If an operation gets nothing but refusals for this long, it ends with the last of them, even
  // before its deadline.
  Duration refusal_patience = Duration::max();
  // Gives every cp write an operation id: the servers ignore repeated copies, and resolve() can ask
  // for the outcome later.
  bool exactly_once = true;
  bool retry = true;  // if false, every operation is sent only once
  // Read your own writes: a read returns nothing older than what this client has read or written
  // before, whichever node answers. If no reachable node has that version, an ap read ends with
  // `token_not_met`, not done.
  // * cp: applies to reads of level ONE; the other levels guarantee it anyway.
  // * ap: applies to get(), for the 4,096 keys that get() and writes used last. put() and del()
  //   also supersede the remembered version. multi_get() and scans take no part.
  bool read_own = false;
  caller::RetryPolicy retry_policy{};
  // ap: this client draws an order of the nodes, and asks the first one that owns the key. So its
  // requests travel together. If false, it asks the first owner in the cluster map.
  bool prefers_one_node = true;
  Credentials credentials{};
  // For each operation without a Tracing of its own. `on_trace` gets each answer that has a Trace,
  // on the client's thread.
  std::optional<Tracing> tracing{};
  std::function<void(const Response&)> on_trace{};
  // The client prefers the replicas of this region, and sends requests at LOCAL_MAJORITY nowhere
  // else. Empty: the region of the first endpoint that answers. A pin overrides it.
  std::string region{};
};

struct CallOptions {
  Level level = Level::unspecified;  // unspecified: the default of the keyspace
  // 0: ClientOptions::deadline. No single operation gets more than limits::request_budget_max.
  Duration deadline{};
  // ap reads above level ONE: store the returned version on a majority before answering, so that a
  // later read returns nothing older.
  bool write_back = true;
  // put, cas, increment: delete the key after this time (in cp keyspaces, as measured by the log's
  // clock). 0: never.
  Duration ttl{};
  // cp reads of level ONE: the state that is read must include this log index. Take it from
  // Receipt::index of an earlier answer about the same partition, or from Results::parts.
  std::uint64_t token = 0;
  // ap get and writes: Response::version of an earlier answer about the same key. A read returns
  // nothing older, and a write supersedes it.
  Version seen{};
  // ap get, multi_get: set this if the returned version will be passed as `seen` later. The node
  // then answers only once the version is on a disk, so that a power failure cannot undo it.
  bool mints_token = false;
  // ap, with ClientOptions::read_own: set to false to ignore the version that the client remembers
  // for this key. The client then remembers the version of this answer instead.
  bool read_own = true;
  Duration max_staleness{};  // cp get, multi_get: see Request
};

// A transaction: if all compares hold, then_steps are executed, otherwise else_steps. The keys may
// be any of one cp keyspace.
struct TxnRequest {
  std::vector<Compare> compares{};
  std::vector<Step> then_steps{};
  std::vector<Step> else_steps{};
};
using TxnWish = TxnRequest;  // the name in earlier releases

struct Answer : Response {
  std::optional<OpId> op;  // cp writes: pass it to resolve() if the outcome is unknown
  std::uint32_t attempts = 0;
  bool is_done() const { return outcome == Outcome::done; }
};

class Client {
 public:
  using Callback = std::function<void(Answer)>;

  // Fetches the cluster map, to check that the cluster answers. Errors: invalid, unreachable,
  // not_ready (the cluster is not founded), denied.
  static Result<std::unique_ptr<Client>> connect(ClientOptions options);
  // Ends all open operations, as not done or unknown; takes about a second at most. No other thread
  // may be inside a call of this client. A callback may destroy it.
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  Answer get(const std::string& keyspace, ByteView key, const CallOptions& options = {});
  Answer put(const std::string& keyspace, ByteView key, ByteView value, const CallOptions& options = {});
  // cp: the answer's `found` tells whether the key had a value.
  Answer del(const std::string& keyspace, ByteView key, const CallOptions& options = {});
  Answer cas(const std::string& keyspace, ByteView key, Condition condition, ByteView value,
             const CallOptions& options = {});
  // cp, and ap counters. The answer's `value` is the new number.
  Answer increment(const std::string& keyspace, ByteView key, std::int64_t delta, const CallOptions& options = {});
  // cp only. results->succeeded tells whether the compares held; results->items has one item for
  // each step that was executed.
  Answer txn(const std::string& keyspace, TxnRequest txn, const CallOptions& options = {});
  // Writes many pairs, each as an independent put, in no particular order. Returns one answer for
  // each pair, in the order of `pairs`; some may be done and others not. `options.deadline` applies
  // to each pair from the moment at which its put starts. `ended`, if given, is called from time to
  // time with the number of pairs that have an answer.
  //
  // At most put_all_in_flight pairs and put_all_bytes_in_flight bytes are in flight at a time; a
  // single larger pair is sent alone. Must not be called from a callback.
  static constexpr std::size_t put_all_in_flight = 256;
  static constexpr std::size_t put_all_bytes_in_flight = 16 * limits::mebi;
  // Changes the put of the pair with this index before it starts. Runs on the client's thread.
  using Adjust = std::function<void(std::size_t, caller::Operation&)>;
  std::vector<Answer> put_all(const std::string& keyspace,
                              const std::vector<std::pair<std::string, std::string>>& pairs,
                              const CallOptions& options = {}, const std::function<void(std::size_t)>& ended = {},
                              const Adjust& adjust = {});
  // Returns results->items in the order of `keys`. cp: the values of one partition are from one
  // revision, but each partition has its own. ap: every key is read separately, at the requested
  // level. This answer, and those of txn(), next_page() and del_range(), have `results` even if
  // they are not done, without items then. Must not be called from a callback.
  Answer multi_get(const std::string& keyspace, const std::vector<std::string>& keys, const CallOptions& options = {});
  // Returns the next page of `scan` in results->items. cp: keys come in order across all
  // partitions. ap (level ONE): keys come in the order of their hashes, and scan.cursor() tells
  // where a later scan can continue. Of `options`, only `deadline` and `token` count; the level is
  // that of the scan's range. Must not be called from a callback.
  Answer next_page(caller::Scan& scan, const CallOptions& options = {});
  // Prepares a scan; read it with next_page(). Fetches the map again if the known one lacks the
  // keyspace, so it must not be called from a callback.
  Result<caller::Scan> scan(caller::ScanRange range) const;
  // cp only. Deletes the keys in [first, end); an empty `end` means the end of the keyspace. The
  // partitions are handled one after the other, so the call is not atomic. results->deleted counts
  // the deleted keys. If the call ends after some of them, its outcome is unknown.
  Answer del_range(const std::string& keyspace, ByteView first, ByteView end, const CallOptions& options = {});
  // cp only. Deletes the history of a partition up to `revision`; current values stay. `partition`
  // may be 0 if the keyspace has only one.
  Answer compact(const std::string& keyspace, PartitionId partition, Revision revision,
                 const CallOptions& options = {});
  // cp only. Reports the changes of a key or a range until the handle is destroyed. The handle must
  // not outlive the client.
  std::unique_ptr<WatchHandle> watch(caller::WatchRange range, WatchCallbacks callbacks);
  // Asks for the outcome of `op`, a write to `key` that ended unknown. If the answer is not done,
  // the write can never take effect later. If no node could tell, the answer is unknown, and its
  // code says why. For a txn, pass its first key; compares come before steps.
  Answer resolve(const std::string& keyspace, ByteView key, const OpId& op, const CallOptions& options = {});

  // Starts an operation; may be called from any thread and from callbacks. `done` is called exactly
  // once, on the client's thread.
  //
  // While the client is being destroyed, operations submitted by callbacks end as not done
  // (not_ready); a resolve ends as unknown. A callback that submits again after each such answer
  // gets at most eight of them; its next `done` is destroyed without a call.
  void submit(caller::Operation operation, Callback done);
  // submit(), and wait for the answer. Must not be called from a callback. It also serves for what
  // has no function above: request ids, elements of sets, and writes with the context of siblings.
  Answer execute(caller::Operation operation);
  // Like execute(), for several operations at once. Returns the answers in the same order.
  std::vector<Answer> execute_all(std::vector<caller::Operation> operations);

  // The cluster map as last fetched; never null.
  std::shared_ptr<const topology::Catalog> catalog() const;
  // Counts the copies that were sent in addition to the first one of each operation.
  std::uint64_t resends() const;
  client::Runner& runner() const;  // for the code of this project

 private:
  class Impl;
  explicit Client(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace rift
