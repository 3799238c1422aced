// An env::Engine in memory that survives its node. Applied batches are visible at once; a sync
// takes a random time. There are two kinds of crash. A kill keeps everything that was applied,
// synced or not. A power loss keeps a random prefix of the batches, which includes everything that
// a finished sync covers, unless lie() is on. A power loss may follow a kill. The same contract
// suite tests this class and the RocksDB engine.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "chaos/sim/fuse.h"
#include "chaos/sim/lineage.h"
#include "chaos/sim/real_store.h"
#include "chaos/sim/tables.h"
#include "chaos/sim/tombstones.h"
#include "chaos/sim/world.h"
#include "env/executor.h"
#include "env/storage.h"

namespace rift::chaos::sim {

class SimDisk final : public env::Engine {
 public:
  struct Options {
    Duration sync_min = std::chrono::microseconds(80);
    Duration sync_max = std::chrono::milliseconds(2);
    NodeId node{};  // the node that owns the disk, for the lineage
    // Long runs save memory without these.
    bool keeps_lineage = true;
    bool keeps_tombstones = true;
    bool can_lose_power = true;
    MakeRealStore make_store{};  // empty: the rows are only in memory
  };
  // `fuse`, if given, can end the node before any apply() or sync().
  SimDisk(World& world, Options options, Fuse* fuse = nullptr);

  // Attaches the executor of the node's new incarnation. Syncs of an earlier one are dropped.
  void attach(env::Executor& executor);
  enum class Crash { kill, power_loss };
  void crash(Crash kind);
  // Replaces the disk of a node that is down by an empty one.
  void wipe();
  // Flips one bit of a stored record, behind the node's back.
  void rot(env::Table table, const std::string& key);
  // Reads return garbage for the records that `garbles` chooses. The disk and its pinned snapshots
  // stay sound.
  enum class Read { get, reread, scan };
  using Garbles = std::function<bool(env::Table, ByteView key, const Bytes& value, Read)>;
  void misread(Garbles garbles) { garbles_ = std::move(garbles); }
  // From now on a sync takes this much longer; zero ends it.
  void stall(Duration extra) { stall_ = extra; }
  // From now on, sync reports success too early: the data becomes durable only after this delay, as
  // with fsync disabled or a drive that ignores it.
  void lie(Duration write_back) { write_back_ = write_back; }
  // Sets the pressure that the node sees (a full disk, or a store that is behind with its work).
  // The disk still accepts every batch.
  void press(env::Pressure pressure) { pressure_ = pressure; }
  // From now on the disk has no room even for the log and refuses batches (Code::overloaded). This
  // ends with refuse(false) or when the node restarts, because a restart finds some room.
  void refuse(bool refuses) { refuses_ = refuses; }
  // The disk refused the node's latest batch, and the node still holds it: its log in memory is
  // ahead of this disk.
  bool has_refused() const { return has_refused_; }
  // The record as the worst power loss would leave it.
  std::optional<Bytes> durable(env::Table table, ByteView key) const { return durable_.get(table, key); }

  Result<std::optional<Bytes>> get(env::Table table, ByteView key) override;
  Result<std::vector<env::KeyValue>> scan(env::Table table, const env::Range& range, std::size_t keys_max,
                                          std::size_t bytes_max) override;
  Result<std::optional<Bytes>> reread(env::Table table, ByteView key) override;
  std::vector<env::Fetched> get_many(env::Table table, std::vector<std::string> keys) override;
  Result<void> apply(const env::WriteBatch& batch) override;
  void sync(Task done) override;
  env::Pressure pressure() override { return pressure_; }
  std::unique_ptr<env::Snapshot> pin() override;

  // Called with the number of erased rows that a scan has stepped over. A real store reads each of
  // them until a compaction removes it; this store never compacts.
  using TombstoneObserver = std::function<void(env::Table table, std::size_t rows)>;
  void observe_tombstones(TombstoneObserver observer) { on_tombstones_ = std::move(observer); }

  // The history of the ap versions on this disk, for the judges of a run.
  const Lineage& lineage() const { return lineage_; }

 private:
  void make_durable(const env::WriteBatch& batch);
  void undo_in_store();
  void garble(env::Table table, ByteView key, Bytes& value, Read read) const;
  void start_sync();
  void finish_sync(std::uint64_t life, std::uint64_t batches);
  void make_durable_up_to(std::uint64_t batches);

  World& world_;
  Options options_;
  Fuse* fuse_;
  env::Executor* executor_ = nullptr;
  Duration stall_{};
  env::Pressure pressure_ = env::Pressure::none;
  bool refuses_ = false;
  bool has_refused_ = false;
  Duration write_back_{};  // 0: sync is honest
  Tables live_;
  Tables durable_;
  std::unique_ptr<RealStore> store_;  // may be null
  std::deque<env::WriteBatch> unsynced_;
  struct Syncs {
    std::vector<Task> running;  // empty if no sync runs
    std::vector<Task> waiting;  // requested meanwhile; they share the next one
  } syncs_;
  std::uint64_t life_ = 0;  // drops the syncs from before an attach() or crash()
  Tombstones tombstones_;
  TombstoneObserver on_tombstones_;
  Garbles garbles_;
  Lineage lineage_;
  std::uint64_t batches_durable_ = 0;  // how many have become durable so far
};

}  // namespace rift::chaos::sim
