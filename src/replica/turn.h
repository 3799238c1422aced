// The Turn holds everything that a replica may read and everything that it wants done. One Turn
// passes through all replicas that a shard runs in a round. The name of a verb says what it waits
// for: send() and reply() leave at once; the _when_durable forms leave only after this Turn's batch
// and all earlier ones are on disk. The shard loop (node) makes the Turn and carries it out. Used
// by one thread only.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/marks.h"
#include "base/mutex.h"
#include "base/rng.h"
#include "base/time.h"
#include "env/network.h"
#include "env/storage.h"
#include "kv/request.h"
#include "replica/pacing.h"

namespace rift {

// Names a batch to the replica that wrote it. Only the replica knows what the numbers mean.
using Mark = std::array<std::uint64_t, 4>;

// The replica that sent a message.
struct Sender {
  // The loop numbers its replicas as it gets them, from 1 in each process. 0: no replica.
  std::uint64_t incarnation = 0;
  std::uint64_t generation = 0;  // of its group: new after each quorum recovery
  friend bool operator==(const Sender&, const Sender&) = default;
};

struct Outgoing {
  PartitionId partition;
  NodeId to;
  env::Lane lane = env::Lane::data;
  Bytes message;                   // encoded by wire
  std::optional<Sender> sender{};  // the loop fills it in
  std::optional<Mark> mark{};      // set: no message, but a call of the replica's durable(mark)
  bool may_wait = false;           // see Turn::send_soon()
};

struct Reply {
  Response response;
  bool last = true;  // false: more replies to the same request follow
};

// A step of a request at some replica, for Trace::steps.
struct Note {
  RequestId request;
  NodeId node;            // 0: this node
  std::string_view what;  // a literal
};

// What the cp leaders of a node tell its commit gate (node/loop/commit_gate.h).
struct GateNews {
  std::size_t proposed = 0;            // writes
  Time committed = Time::min();        // when the newest of the committed writes were proposed
  std::vector<PartitionId> waiters{};  // want Replica::resume() when the gate opens
};

class Turn;
// Work on records that all replicas of the node share.
using SerialWork = std::function<Result<void>(Turn&)>;

// What the shard loop carries out after the round.
struct TurnOutput {
  env::WriteBatch batch;
  std::vector<Outgoing> send_now;
  std::vector<Outgoing> send_when_durable;
  std::vector<Reply> reply_now;
  std::vector<Reply> reply_when_stored;
  std::vector<Reply> reply_when_durable;
  std::vector<std::pair<PartitionId, Time>> wakes;
  std::vector<std::pair<PartitionId, std::string>> failures;
  std::vector<Note> notes;
  GateNews gate;

  void append(TurnOutput later);
  void clear_immediate();  // all effects that do not wait for the store
  void clear_effects();    // all but the batch, which may stay for the next round
  void clear() {
    batch.clear();
    clear_effects();
  }
};

// Resources that all replicas of a node share: at most one snapshot of the store is pinned, and
// one bulk transfer received, at a time. A slot is taken for as long as its pointer is held.
struct TransferSlots {
  env::Engine* store = nullptr;                            // null: nothing can be pinned
  std::weak_ptr<env::Snapshot> view GUARDED_BY(mutex){};   // the pinned snapshot
  std::weak_ptr<const void> incoming GUARDED_BY(mutex){};  // the slot of the transfer
  std::size_t replicas = 1;                                // on this node
  Mutex mutex{};                                           // shards may take slots at once
};

class Turn {
 public:
  struct Inputs {
    Now now;
    env::Reader& reader;  // the storage, or a cache in front of it
    env::Pressure pressure = env::Pressure::none;
    env::Space space = {};
    Rng& random;
    Log& log;
    Recorder* recorder = nullptr;  // for MARK: tests check that rare branches were reached
    TransferSlots* places = nullptr;
    bool takes_notes = false;  // some client has asked for the steps of its request
    const pacing::Waves* waves = nullptr;
    // Set if other shards run meanwhile. It collects the work of serially().
    std::vector<std::pair<PartitionId, SerialWork>>* postponed = nullptr;
  };
  Turn(Inputs inputs, TurnOutput& output);

  // For replicas.
  Now now() const { return inputs_.now; }
  Rng& random() { return inputs_.random; }
  Log& log() { return inputs_.log; }
  Recorder* recorder() { return inputs_.recorder; }
  env::Pressure pressure() const { return inputs_.pressure; }
  env::Space space() const { return inputs_.space; }
  // The size of the batch: writes of this Turn, and of earlier ones that are not stored yet. If the
  // round runs on several shards, only those of this Turn; the disk then has room for all.
  std::size_t unstored_bytes() const { return output_.batch.bytes(); }
  // The number of replicas on this node, which share its memory limits.
  std::size_t replicas() const { return inputs_.places != nullptr ? inputs_.places->replicas : 1; }
  // Asks for a tick at `at`, or as soon after as possible. Only the earliest time is kept: after
  // its tick, the replica must ask again for later ones.
  void wake_at(Time at);
  const pacing::Waves* waves() const { return inputs_.waves; }
  GateNews& gate_news() { return output_.gate; }
  // Runs `work` while no other shard runs: now, or after the replicas of this round. Either way its
  // writes join this round's batch. A later error stops the replica, but drops no writes.
  Result<void> serially(SerialWork work);

  // Reads see the writes of this Turn, and earlier ones that are not stored yet.
  Result<std::optional<Bytes>> get(env::Table table, ByteView key);
  Result<std::optional<Bytes>> reread(env::Table table, ByteView key);  // see env::Reader
  void prefetch(env::Table table, const env::ListKeys& keys) { inputs_.reader.prefetch(table, keys); }
  // Stops after the pair that exceeds `bytes_max`. So the result is empty only if the range is.
  Result<std::vector<env::KeyValue>> scan(env::Table table, const env::Range& range, std::size_t keys_max,
                                          std::size_t bytes_max);

  // Pins a consistent snapshot of the store. It lacks the writes that are not stored yet, so it is
  // slightly behind. Null while the only snapshot allowed is held, by any replica of this node. The
  // holder must release it in bounded time.
  std::shared_ptr<env::Snapshot> pin();
  // The approximate size of `range` in the store; 0: not known. It needs no slot.
  std::uint64_t about_bytes(env::Table table, const env::Range& range);
  // Takes the slot for the one bulk transfer that this node receives at a time. Null if it is
  // taken.
  std::shared_ptr<const void> take_receive_slot();

  void put(env::Table table, ByteView key, Bytes value) { output_.batch.put(table, key, std::move(value)); }
  // Instead of put(), if the value is only the record of a delete (env::WriteBatch).
  void put_tombstone(env::Table table, ByteView key, Bytes record) {
    output_.batch.put_tombstone(table, key, std::move(record));
  }
  void erase(env::Table table, ByteView key) { output_.batch.erase(table, key); }
  // Unlike in scan(), an empty `last` means that nothing is erased.
  void erase_range(env::Table table, ByteView first, ByteView last) { output_.batch.erase_range(table, first, last); }

  void send(NodeId to, env::Lane lane, Bytes message);
  // Like send(), but a busy node may hold the message for a few milliseconds, so that more share a
  // frame (pacing::copies_due()). No later message of the lane overtakes it.
  void send_soon(NodeId to, env::Lane lane, Bytes message);
  void send_when_durable(NodeId to, env::Lane lane, Bytes message);
  // Asks for Replica::durable(mark) once the batch is durable. The mark is lost if the process
  // ends or the replica is removed first.
  void when_durable(const Mark& mark);
  void reply(Response response, bool last = true);  // before the store has the batch
  // Leaves once the store has this Turn's batch: the end of the process can no longer undo what
  // the answer reports, though a power loss can.
  void reply_when_stored(Response response, bool last = true);
  void reply_when_durable(Response response, bool last = true);
  bool takes_notes() const { return inputs_.takes_notes; }
  void note(const Note& note) {
    if (takes_notes()) output_.notes.push_back(note);
  }
  // Drops the writes of this replica in this Turn, and all that may report them: its messages, and
  // its answers except those by reply(), which hold without the writes. The replica goes on.
  void abandon();
  // Stops this replica and drops what it did in this Turn. The node goes on.
  void fail(std::string reason);

  // For the node. begin() names the next user of the Turn: a replica, or a job of the node itself
  // (PartitionId()). end() returns false if the replica failed. Calls do not nest: a job that has
  // called begin() for a replica must call begin(PartitionId()) before it writes for itself again.
  void begin(PartitionId partition);
  bool end();

 private:
  // How long the lists of the output were at begin(). abandon() and end() cut them back to that.
  struct Marks {
    env::WriteBatch::Mark batch;
    std::size_t send_now = 0, send_when_durable = 0, reply_now = 0, reply_when_stored = 0, reply_when_durable = 0;
  };
  // The newest put or erase of (table, key) in the batch, if any. Brings index_ up to date first.
  std::optional<std::size_t> find_in_batch(env::Table table, ByteView key);
  void index_batch();
  void add_to_index(std::size_t operation);
  // The end of the erased range that hides this key of the store, if there is one. Call
  // index_batch() before this function and the next one.
  std::optional<ByteView> end_of_erasure(env::Table table, ByteView key) const;
  bool covered_by_erased_range(env::Table table, ByteView key, std::size_t after) const;

  Inputs inputs_;
  TurnOutput& output_;
  PartitionId partition_;
  Marks marks_;
  bool failed_ = false;
  // Hash table over the batch's operations, with open addressing. 0: empty; else operation + 1.
  // Valid while the batch only grows. abandon() shortens the batch and clears the index.
  std::vector<std::uint32_t> index_;
  std::size_t indexed_ = 0;  // operations
  std::vector<std::size_t> erased_ranges_;
};

}  // namespace rift
