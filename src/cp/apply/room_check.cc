#include "cp/apply/room_check.h"

#include <algorithm>

#include "cp/apply/write_size.h"
#include "env/batch_room.h"

namespace rift::cp {
namespace {

std::uint64_t room_left_in_batch(const Turn& turn) {
  const std::uint64_t room = env::batch_room(turn.space());
  return room - std::min<std::uint64_t>(room, turn.unstored_bytes());
}

}  // namespace

bool RoomCheck::admits(const raft::Entry& entry, std::span<const wire::Command> commands, const Core& core,
                       Turn& turn) {
  if (commands.empty()) return true;
  const WriteSize size(core.space, room_left_in_batch(turn) / commands.size(), turn);
  index_ = entry.index;
  bytes_ = 0;
  for (const wire::Command& command : commands) {
    const Operands* operands = command.operands ? &*command.operands : nullptr;
    // A prepare writes only its own bytes.
    if (command.verb == Verb::two_phase) operands = core.applier.txns().bulk_committed_by(command.value);
    if (operands != nullptr) bytes_ += size.of(command.key, *operands);
  }
  if (bytes_ > env::batch_room(turn.space())) {
    LOG_WARN(turn.log(), "cp.apply_without_room",
             "group={} index={}: this replica waits until {} MiB of disk space are free, to apply a large write",
             core.options.name, index_.value(), env::free_bytes_for_batch(bytes_) / limits::mebi + 1);
  }
  return !holds_back(index_, turn);
}

bool RoomCheck::holds_back(LogIndex index, const Turn& turn) const {
  return index == index_ && bytes_ > room_left_in_batch(turn);
}

}  // namespace rift::cp
