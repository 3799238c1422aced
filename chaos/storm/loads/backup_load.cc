#include "chaos/storm/loads/backup_load.h"

#include "backup/cut.h"
#include "backup/filler.h"
#include "topology/owners.h"

namespace rift::chaos::storm {
namespace {

constexpr const char* restored_keyspace = "restored";

backup::Digest digest_of_all(const std::vector<backup::Record>& records) {
  backup::Digest digest;
  for (const backup::Record& record : records) digest.add(record);
  return digest;
}

}  // namespace

Result<void> BackupLoad::set_up() {
  return cluster_.create_keyspace({.name = restored_keyspace,
                                   .mode = Mode::ap,
                                   .copies = 3,
                                   .partitions = 1,
                                   .merge = original_.merge,
                                   .is_restoring = true});
}

Result<BackupLoad::Saved> BackupLoad::read(const std::string& name) {
  const topology::Keyspace* keyspace = nodes_.catalog()->find(name);
  if (keyspace == nullptr) return fail(Code::unknown_keyspace, name);
  Saved saved;
  const auto cut = TRY(backup::Cut::take(nodes_, *keyspace));
  for (const topology::Partition& partition : keyspace->partitions) {
    const backup::LiveRecords live = TRY(cut->read(partition));
    while (auto record = TRY(live.records())) saved.push_back(std::move(*record));
  }
  return saved;
}

Result<BackupLoad::Saved> BackupLoad::back_up(const MergeLoad::Keyspace& keyspace) {
  const Time began = nodes_.now();
  Saved saved = TRY(read(keyspace.name));
  MARK(&cluster_.world().recorder(), "sim.backed_up");
  merges_.note_backup(keyspace, saved, began);
  return saved;
}

Result<void> BackupLoad::restore() {
  const Saved saved = TRY(back_up(original_));
  const topology::Keyspace* keyspace = nodes_.catalog()->find(restored_keyspace);
  if (keyspace == nullptr) return fail(Code::unknown_keyspace, restored_keyspace);
  has_begun_restore_ = true;
  backup::Filler filler(nodes_, *keyspace);
  for (const backup::Record& record : saved) TRY(filler.add(record));
  TRY(filler.flush());
  restored_ = digest_of_all(saved);
  return {};
}

void BackupLoad::act() {
  const NodeId first = cluster_.ids()[random().below(cluster_.ids().size())];
  if (!nodes_.connect(first, random().chance(0.5))) return;
  static_cast<void>(back_up(MergeLoad::keyspaces[random().below(MergeLoad::keyspaces.size())]));
  if (!has_begun_restore_ && random().chance(0.02) && restore())
    MARK(&cluster_.world().recorder(), "sim.restored_in_storm");
}

Result<void> BackupLoad::check_at_rest() {
  TRY(nodes_.connect(topology::active_members(*cluster_.catalog()).front(), false));
  for (const MergeLoad::Keyspace& keyspace : MergeLoad::keyspaces) TRY(back_up(keyspace));
  if (!has_begun_restore_) TRY(restore());
  if (restored_ && *restored_ != digest_of_all(TRY(read(restored_keyspace))))
    return fail(Code::corruption, "the restored keyspace differs from its backup");
  return {};
}

void BackupLoad::judge(std::vector<std::string>& failures) {
  if (const auto checked = check_at_rest(); !checked)
    failures.push_back("backup of the idle cluster: " + checked.error().detail);
}

}  // namespace rift::chaos::storm
