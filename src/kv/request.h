// Requests, responses and receipts: what a client asks of one partition and what it is told, the
// same for both modes. Plain values; their wire form is in proto/riftkv/v1. The node calls
// validate() for every request, whatever its source.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/boxed.h"
#include "base/bytes.h"
#include "base/ids.h"
#include "base/limits.h"
#include "base/outcome.h"
#include "base/result.h"
#include "base/time.h"

namespace rift {

enum class Verb : std::uint8_t {
  get = 1,
  put = 2,
  del = 3,
  cas = 4,
  resolve = 5,
  increment = 6,  // a decimal number; an absent key counts as 0
  del_range = 7,  // at most limits::batch_ops_max keys, in one revision
  txn = 8,        // compares, then runs one of two lists of steps; no compares: an atomic batch
  lock = 9,       // takes the lock, or keeps it alive for its holder
  unlock = 10,
  multi_get = 11,
  scan = 12,
  watch = 13,    // answers until it is cancelled
  compact = 14,  // deletes old revisions; current values stay
  add = 15,      // elements to a set
  remove = 16,   // elements from a set
  // Written into the log by a leader; never a request.
  expire = 32,  // deletes keys whose time to live has ended
  verify = 33,  // carries a hash of the state, for comparison
  // Sent by a node, never by a client: a message of two-phase commit (wire/two_phase.h).
  two_phase = 34,
};

constexpr bool is_internal(Verb verb) { return verb >= Verb::expire && verb <= Verb::two_phase; }
// Also true for resolve and compact: in cp, they go through the log like every write.
constexpr bool is_write(Verb verb) {
  return verb != Verb::get && verb != Verb::multi_get && verb != Verb::scan && verb != Verb::watch;
}

// Reads, replaces or deletes one key, without a condition.
constexpr bool is_single(Verb verb) { return verb == Verb::get || verb == Verb::put || verb == Verb::del; }

// Changes a set or a counter, instead of replacing a value.
constexpr bool is_update(Verb verb) { return verb == Verb::add || verb == Verb::remove || verb == Verb::increment; }

// ap: true if a fallback replica may take the request while no owner is reachable.
constexpr bool may_use_fallback(Verb verb, Level level, bool sloppy) {
  return (is_single(verb) || is_update(verb)) && (sloppy || level == Level::any);
}

// The condition of a cas, of one comparison in a txn, or of a lock's keep-alive (its fence).
struct Condition {
  enum class Kind : std::uint8_t {
    none = 0,
    absent = 1,
    version = 2,
    value = 3,
    exists = 4,
    created = 5,
    // These compare the key's value with `number`. An absent key counts as 0, as in an increment.
    // All four are false for a value that is no 64-bit decimal integer.
    less_than = 6,
    at_most = 7,
    greater_than = 8,
    at_least = 9,
  };
  Kind kind = Kind::none;
  // Kind::version: the key's modify revision. Kind::created: its create revision, which is the
  // fence of a lock. Kind::absent, in a txn: unless 0, the key must not have been written at this
  // revision or later either (cp/apply/absence.h).
  std::uint64_t version = 0;
  Bytes value;  // Kind::value: the whole value expected
  std::int64_t number = 0;
  friend bool operator==(const Condition&, const Condition&) = default;
};

inline Condition number_condition(Condition::Kind kind, std::int64_t number) {
  return {.kind = kind, .version = 0, .value = {}, .number = number};
}

// Identifies a cp operation, so that it takes effect only once. Within the partition of its key,
// (client, sequence) is unique for ever.
struct OpId {
  ClientId client;
  std::uint64_t sequence = 0;  // from 1, never reused by the client for this partition
  std::uint64_t floor = 0;     // the client needs no outcome below this sequence
  // The first request to this partition: opens the dedup window. Any other request of a client
  // without a window is refused, because the window has expired.
  bool first = false;
  bool retry = false;  // an earlier copy may have been executed
  friend bool operator==(const OpId&, const OpId&) = default;
};

// One comparison of a txn.
struct Compare {
  Bytes key{};
  Condition condition{};
  friend bool operator==(const Compare&, const Compare&) = default;
};

// One step of a Txn (get, put, del, increment) or of a multi_get.
struct Step {
  Verb verb = Verb::get;
  Bytes key{};
  Bytes value{};
  std::int64_t delta = 0;
  Duration ttl{};
  // These two serve the Redis port. Earlier releases cannot read a step that sets one.
  bool keeps_ttl = false;  // put: the key expires when it would have; `ttl` must be 0
  bool tells_ttl = false;  // get in a txn, or in a multi_get of ap: fills Item::ttl
  // These three belong to bulk requests (kv/bulk.h).
  bool is_checked = false;
  Bytes rows{};
  Bytes rows_of{};
  friend bool operator==(const Step&, const Step&) = default;
};

// One partition of a txn across partitions.
struct TxnPart {
  PartitionId partition{};
  LogIndex index{};  // a read with this token sees the txn
  // Of its write there. 0: it wrote nothing, or the answer was made before that partition applied
  // it. The versions of its written items then lack that revision too.
  Revision revision{};
  friend bool operator==(const TxnPart&, const TxnPart&) = default;
};

// Operands of the verbs that need more than a key and a value. The verb determines which fields
// count; the others keep their defaults.
struct Operands {
  // del_range, scan, watch: the range is [key, range_end). Empty: to the end of the keyspace.
  Bytes range_end{};
  bool single_key = false;  // watch: `key` alone
  // increment: the amount. scan: if positive, the bytes of a page. The two share a field because
  // earlier releases ignore this one in a scan, and would drop a request with a new one.
  std::int64_t delta = 0;
  // put, cas, increment, lock: the key is deleted after this time. 0: never.
  Duration ttl{};
  // watch: the first revision wanted; 0: only changes from now on. compact: history up to this
  // revision is deleted.
  Revision revision{};
  std::uint32_t keys_max = 0;       // scan: keys in a page; 0: limits::scan_page_keys_max
  bool keys_only = false;           // scan
  Bytes cursor{};                   // scan, watch: next_key of the last answer; empty: none yet
  std::vector<Compare> compares{};  // txn
  std::vector<Step> then_steps{};   // txn: if all compares hold; multi_get: the keys
  std::vector<Step> else_steps{};   // txn: otherwise
  std::vector<Bytes> elements{};    // add, remove
  // put, del in a keyspace with siblings: Collection::context of the read whose values it replaces.
  Bytes context{};
  bool is_bulk = false;  // txn, multi_get: see kv/bulk.h
  Bytes rows{};          // put in cp: Item::rows of a dump
  // A bulk txn across partitions: `revision` for each of them. It never leaves the node.
  std::vector<TxnPart> read_at{};
  friend bool operator==(const Operands&, const Operands&) = default;
};

bool has_write(const Operands& txn);  // in either branch
// A txn without compares, writes and else_steps may have this many gets.
constexpr std::size_t txn_gets_max = limits::batch_ops_max;
// A txn must not read more than fits into one request.
constexpr std::size_t txn_answer_bytes_max = limits::value_bytes_max + limits::key_bytes_max;
constexpr std::string_view why_txn_reads_too_much = "the transaction reads more data than fits in one response";

// Names the write that a value comes from. cp fills the revisions. ap fills the hybrid logical
// clock (hlc) and the dot, which is the write's unique name.
struct Version {
  Revision create_revision{};
  Revision modify_revision{};
  std::uint64_t version = 0;  // cp: writes since creation
  std::uint64_t hlc = 0;
  NodeId dot_node{};
  std::uint64_t dot_incarnation = 0;
  std::uint64_t dot_sequence = 0;
  friend bool operator==(const Version&, const Version&) = default;
};

// What a client wants to learn about the way of its request.
struct Tracing {
  std::string traceparent{};  // W3C Trace Context; empty: none
  bool explains = false;      // fill Trace::steps
  friend bool operator==(const Tracing&, const Tracing&) = default;
};

// The answer to a Tracing, from the node that took the request from the client.
struct Trace {
  struct Step {
    Duration at{};  // since the request arrived, by that node's clock
    NodeId node{};
    std::string what{};
    friend bool operator==(const Step&, const Step&) = default;
  };
  std::string traceparent{};  // the client's trace, with the span of this node
  std::vector<Step> steps{};
  friend bool operator==(const Trace&, const Trace&) = default;
};

struct Request {
  // Chosen by the submitter, and unique among the requests of its ReplySink. Inside a node, the
  // node's own id takes its place.
  RequestId id;
  std::string keyspace;
  // The partition in which the sender's map places the key; 0: not named. A node whose map says
  // otherwise refuses the request. A scan or watch that names none spans all partitions; a
  // del_range or compact must name one, unless the keyspace has only one.
  PartitionId partition;
  MapEpoch epoch;  // the sender's map; 0: unknown
  Verb verb = Verb::get;
  Level level = Level::unspecified;  // unspecified: that of the keyspace
  Bytes key;
  Bytes value;  // lock, unlock: the name of the holder
  Condition condition;
  Boxed<Operands> operands;
  // cp writes: without it, each copy of the request takes effect. resolve: the operation to
  // resolve, whose key is `key`.
  std::optional<OpId> op;
  Duration budget{};       // time left, not a point in time; 0: limits::request_budget_default
  bool forwarded = false;  // came from another node and is not forwarded again
  bool write_back = true;  // ap reads above ONE: a majority must hold the result
  // cp reads: the log index that the answer must include, from Receipt::index of an earlier
  // answer; 0: none.
  std::uint64_t token = 0;
  // ap: the newest version of the key (hlc and dot) that this client has read or written, on any
  // node; zero: none. A read returns nothing older, and a write supersedes it. Only for verbs that
  // are is_single() or is_update().
  Version seen{};
  // ap reads: the client will send the version of the answer as `seen` later. So the read is
  // answered only once an owner has that version on disk: otherwise a power loss could take it,
  // and later reads would find nothing as new.
  bool mints_token = false;
  // These two concern the node that takes the request from the client, and are not forwarded.
  bool restores = false;  // a write into a keyspace that is being restored
  Boxed<Tracing> tracing{};
  // cp get, multi_get, scan: if positive, it replaces the level. The answer includes every
  // write that was acknowledged this long before the request. A replica that can prove that answers
  // alone, as at ONE. Otherwise the read is linearizable.
  Duration max_staleness{};
  friend bool operator==(const Request&, const Request&) = default;
};

// How a read was answered. none: this answers a write, or is a refusal. local: from the copy of one
// node. quorum_repaired: some owners of an ap partition lacked the result and were sent it.
enum class ReadPath : std::uint8_t { none = 0, local = 1, read_index = 2, quorum = 3, quorum_repaired = 4 };

// Guarantees that an ap keyspace gives up on purpose, so that its users can watch data being lost.
// Every receipt names them.
struct Teaching {
  bool sloppy = false;         // levels count nodes that are not owners
  bool wall_clock = false;     // versions are ordered by bare wall clocks
  bool no_durability = false;  // levels count copies in memory
  bool grace = false;          // tombstones are purged after a fixed time
  friend bool operator==(const Teaching&, const Teaching&) = default;
};

// The evidence for a reply: what was asked, what was reached, by whom.
struct Receipt {
  Level asked = Level::unspecified;
  Level reached = Level::unspecified;  // unspecified: none
  std::vector<NodeId> acknowledged_by;
  NodeId served_by;
  NodeId leader;  // cp: as far as known
  Term term;
  LogIndex index;
  ReadPath read_path = ReadPath::none;
  std::optional<Duration> staleness_bound;  // set only where it is proved; absent: unbounded
  std::uint32_t hints_left = 0;
  bool superseded = false;      // ap: a newer version had won before this one was acknowledged
  bool duplicate = false;       // cp: answered from the dedup window, not executed again
  bool wal_durability = false;  // levels counted copies once the operating system had them
  MapEpoch epoch;
  // The age of the node's cluster map, or map_age_unknown (kv/map_age.h).
  Duration map_age{};
  // cp: how often the group went through quorum recovery. Each time, writes that older receipts
  // promised may have been lost.
  std::uint32_t refounded = 0;
  // ap: the newest known version that won over this write; zero: none.
  Version superseded_by{};
  // ap: the owners for which a hint is pending; hints_left is their number.
  std::vector<NodeId> hinted{};
  bool degraded = false;  // the value is valid, but its guarantees are weaker than asked for
  Teaching teaching{};
  // ap: the fallback replicas in acknowledged_by: nodes that are no owners and keep a copy for
  // them.
  std::vector<NodeId> stand_ins{};
  // That of `served_by`, if the cluster has regions. The node that answers the client adds it.
  std::string region{};
  friend bool operator==(const Receipt&, const Receipt&) = default;
};

// What a read finds under a key with siblings, or in a set.
struct Collection {
  std::vector<Bytes> values{};  // siblings: the oldest first; elements: in the order of their bytes
  Bytes context{};              // siblings: a write that hands it back replaces these values
  friend bool operator==(const Collection&, const Collection&) = default;
};

// One key in an answer: a key of a scan, or the result of one step of a txn or multi_get.
struct Item {
  Bytes key{};
  bool found = false;
  Bytes value{};
  Version version{};
  Boxed<Collection> collection{};  // as in Response
  Duration ttl{};                  // what is left of the time to live, if the step asked; 0: no end
  // cp: a bulk read returns the head of the key's rows (rows/page.h). A dump repeats the key for
  // each part of them, as a splice.
  Bytes rows{};
  friend bool operator==(const Item&, const Item&) = default;
};

// One change, as a watch reports it.
struct Event {
  enum class Kind : std::uint8_t { put = 1, del = 2, expired = 3 };
  Kind kind = Kind::put;
  Revision revision{};
  Bytes key{};
  Bytes value{};
  Version version{};
  friend bool operator==(const Event&, const Event&) = default;
};

// Results of the verbs that answer more than one value.
struct Results {
  bool succeeded = false;  // txn: the compares held, so then_steps ran, not else_steps
  // scan: in the order of the keys, in ap of their hashes. txn, multi_get: one for each step.
  std::vector<Item> items{};
  Bytes next_key{};  // scan, del_range, watch: where to continue; empty: complete
  // scan, multi_get: the revision of the state that was read. txn, del_range: the revision of the
  // write; 0: nothing was written. watch: everything up to this revision has been delivered.
  Revision revision{};
  Revision compacted{};         // watch, compact, absent keys: history up to here is deleted
  std::uint64_t deleted = 0;    // del_range
  std::vector<Event> events{};  // watch: in order; all events of a revision come together
  // A watch over all partitions: the one that this answer is about. `revision` and `compacted` are
  // revisions of this partition only.
  PartitionId partition{};
  // A txn across partitions. `revision` and the receipt then refer to that of Request::key.
  std::vector<TxnPart> parts{};
  friend bool operator==(const Results&, const Results&) = default;
};

struct Response {
  RequestId id;
  Code code = Code::ok;
  Outcome outcome = Outcome::done;
  bool found = false;  // get: the key has a value; failed cas, del in cp: it had one
  Bytes value;         // get: the value; failed cas: the value found
  Version version;     // of the value, of the write, or of the delete that explains an absent key
  std::string why;     // the reason, for people; empty when done
  std::string hint;    // what to try, for people
  bool more = false;   // watch: further answers to the same request follow
  Boxed<Results> results;
  Receipt receipt;
  // get in a keyspace with siblings or sets. `value` is then the newest sibling, or empty.
  Boxed<Collection> collection{};
  Duration ttl{};  // ap: becomes Item::ttl inside the replica, and is never sent
  Boxed<Trace> trace{};
  friend bool operator==(const Response&, const Response&) = default;
};

// A refusal or failure, with the outcome that its code implies.
Response refuse(RequestId id, Code code, std::string why, std::string hint = {});

// Checks everything that can be judged without the cluster map: sizes, verb, level, condition, op
// id. The error holds the code and the reason of the refusal.
Result<void> validate(const Request& request);

// True if the request has a condition on a number, which earlier releases cannot read.
bool compares_numbers(const Request& request);

// The time that the request may take, counted from its arrival.
Duration budget_of(const Request& request);

// The time to grant to another node if this one must answer within `left`. It is shorter, because
// the answer has to travel back. At least a millisecond.
Duration budget_to_pass_on(Duration left);

// The bytes that this request takes in a queue.
std::size_t footprint(const Request& request);

}  // namespace rift
