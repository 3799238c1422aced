#include "cp/members/quorum_recovery.h"

#include <algorithm>

#include "base/quoted_key.h"
#include "cp/repair/repair.h"
#include "cp/repair/state_scan.h"
#include "cp/storage/recovery.h"
#include "cp/storage/stored_log.h"
#include "wire/keys.h"

namespace rift::cp {
namespace {

constexpr std::size_t log_page_bytes_max = 4 * limits::mebi;

// The next multiple of the stride after `last`, but at least stride number `least`.
template <class Number>
Number far_beyond(Number last, std::uint64_t least) {
  return Number(std::max(last.value() / recovery_stride + 1, least) * recovery_stride);
}

// A command finds a lost key absent, so it may end otherwise than its client was told.
void log_doubtful_commands(const raft::Entry& entry, const std::set<std::string>& lost, Turn& turn) {
  for (const wire::Command& command : wire::decode_commands(entry.payload).value_or(std::vector<wire::Command>())) {
    std::set<std::string> keys = {command.key.to_string()};
    if (command.operands) {
      for (const Compare& compare : command.operands->compares) keys.insert(compare.key.to_string());
      for (const Step& step : command.operands->then_steps) keys.insert(step.key.to_string());
      for (const Step& step : command.operands->else_steps) keys.insert(step.key.to_string());
    }
    keys.erase("");
    if (std::ranges::none_of(keys, [&](const std::string& key) { return lost.contains(key); })) continue;
    for (const std::string& key : keys) {
      LOG_ERROR(turn.log(), "cp.write_in_doubt",
                "index={} key={}: the write is applied as if the lost keys were absent", entry.index.value(),
                quoted_key(key));
    }
  }
}

// Applies the rest of the log: all of it counts as committed.
Result<Applier> apply_rest(Space space, const std::set<std::string>& lost, Turn& turn) {
  StoredLog log(space, turn);
  auto applier = TRY(load_applier(space, DedupTable::Limits(), turn));
  while (true) {
    const auto page = TRY(log.page(next(applier.index()), log_page_bytes_max));
    if (page.empty()) break;
    for (const raft::Entry& entry : page) {
      if (!lost.empty()) log_doubtful_commands(entry, lost, turn);
      TRY(applier.apply(entry, turn));
    }
  }
  applier.finish(turn);
  return applier;
}

void put_empty_log(Space space, const LogFloor& floor, Turn& turn) {
  put_floor(space, floor, turn);
  put_config_indexes(space, {floor.index}, turn);
  put_hard_state(space, raft::HardState{.term = floor.term, .vote = {}}, turn);
}

}  // namespace

Result<RecoveredGroup> recover_quorum(const QuorumRecoveryOptions& options, Turn& turn) {
  const PartitionId partition = options.partition;
  const NodeId survivor = options.survivor;
  const bool accepts_damage = TRY(is_damage_accepted(partition, options.times, turn));
  if (!accepts_damage && TRY(read_health(partition, turn)) == Health::recovering)
    return fail(Code::invalid,
                to_string(survivor) + " has lost durable writes, so the Raft group cannot be recovered from it");
  Space space = TRY(find_space(partition, turn));
  const Recovered found = TRY(recover(space, turn));
  if (found.raft.configs.empty()) return fail(Code::invalid, to_string(survivor) + " has no data for this Raft group");
  const auto lost = accepts_damage ? TRY(set_unreadable_aside(space, turn)) : std::set<std::string>();
  const Applier applier = TRY(apply_rest(space, lost, turn));

  const auto old_log = wire::log_range(partition, space.group, LogIndex(0), LogIndex(~std::uint64_t{0}));
  turn.erase_range(env::Table::log, old_log.first, old_log.last);
  space.group = next_generation(space.group);
  put_group(space, turn);
  wire::AppliedRecord applied = applier.applied();
  applied.index = far_beyond(found.raft.last_index, options.times);
  applied.term = far_beyond(found.raft.hard_state.term, options.times);
  applied.revision = far_beyond(applied.revision, std::uint64_t{options.era} + options.times);
  applied.compacted = applied.revision;
  turn.put(env::Table::state_cp, wire::cp_applied_key(partition, space.generation), wire::encode(applied));
  const raft::Config alone{.voters = {survivor}, .outgoing = {}, .learners = {}};
  put_empty_log(space,
                LogFloor{.index = applied.index,
                         .term = applied.term,
                         .log_time = std::max(applied.log_time, found.raft.last_log_time),
                         .config = {.index = applied.index, .config = alone}},
                turn);
  put_health(partition, Health::good, turn);  // even a quarantined state is all that is left
  put_disputed(partition, false, turn);
  return RecoveredGroup{.last = found.raft.last_index, .committed = found.applied.index, .begins = applied.index};
}

}  // namespace rift::cp
