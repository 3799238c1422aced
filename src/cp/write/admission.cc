// The part of Writes that decides whether the voters and their disks can take a write now.
#include <algorithm>

#include <fmt/format.h>

#include "cp/apply/write_size.h"
#include "cp/write/writes.h"
#include "env/batch_room.h"
#include "kv/full_disk.h"

namespace rift::cp {
namespace {

// A write that shrinks a key still adds to the log and the history. It must leave this much for
// deletes.
constexpr std::uint64_t shrink_free_bytes_min = 8 * limits::mebi;

// True for a step of a bulk txn that removes elements of a collection and adds none. A small
// collection is packed into the value, which the Redis port has read and replaces by a shorter one.
bool only_shrinks(const Step& step, Space space, Turn& turn) {
  if (!step.is_checked) return false;
  const auto old = read_value(space, step.key, turn).value_or(std::nullopt);
  if (!old || old->deleted) return false;
  if (step.rows_of.empty()) return step.value.size() + step.rows.size() < old->value.size();
  const auto splices = rows::decode_splices(step.rows);
  return step.rows_of == step.key && step.value.size() <= old->value.size() && splices && !splices->empty() &&
         std::ranges::all_of(*splices, [](const rows::Splice& splice) { return splice.rows.empty(); });
}

// True for writes that free space or clear up an earlier outcome.
bool is_admitted_under_pressure(const Request& request, Space space, Turn& turn) {
  // Only a prepare has operands. The messages after it unlock keys.
  if (request.verb == Verb::two_phase && !request.operands) return true;
  if (request.verb != Verb::txn && request.verb != Verb::two_phase) {
    return request.verb == Verb::del || request.verb == Verb::del_range || request.verb == Verb::unlock ||
           request.verb == Verb::compact || request.verb == Verb::resolve;
  }
  const Operands& txn = *request.operands;
  const bool may_shrink = txn.is_bulk && (!turn.space().is_full() || turn.space().free_bytes >= shrink_free_bytes_min);
  const auto adds_nothing = [&](const Step& step) {
    return step.verb == Verb::get || step.verb == Verb::del || (may_shrink && only_shrinks(step, space, turn));
  };
  return std::ranges::all_of(txn.then_steps, adds_nothing) && std::ranges::all_of(txn.else_steps, adds_nothing);
}

std::optional<NodeId> member_with_full_disk(const Core& core) {
  if (!core.view || core.raft.config() == nullptr) return std::nullopt;
  for (const NodeId node : core.view->full) {
    if (core.view->reaches(node) && core.raft.config()->is_member(node)) return node;
  }
  return std::nullopt;
}

}  // namespace

// Refuses the writes that must not be proposed now, and returns the others.
std::vector<Request> Writes::admit(std::vector<Request> writes, Turn& turn) {
  const auto missing = core_.unreachable_voter();
  const auto refusal_of = [&](const Request& request) -> std::optional<Response> {
    if (request.level == Level::all && missing) {
      return core_.refusal(request.id, Code::level_unreachable,
                           fmt::format("{} is unreachable, and level ALL needs every voter", to_string(*missing)),
                           "try MAJORITY");
    }
    // Writes to the system partition may free space too: they drop keyspaces and add members.
    if (core_.options.partition == topology::system_partition) return std::nullopt;
    if (auto refusal = refuse_under_pressure(request, turn)) return refusal;
    return refuse_too_wide(request, turn);
  };
  core_.counters.refused += std::erase_if(writes, [&](const Request& request) {
    auto refusal = refusal_of(request);
    if (!refusal) return false;
    turn.reply(std::move(*refusal));
    return true;
  });
  return writes;
}

std::optional<Response> Writes::refuse_under_pressure(const Request& request, Turn& turn) const {
  const auto crowded = core_.needed_voter_without_room();
  if (turn.pressure() == env::Pressure::none && !crowded) return std::nullopt;
  if (is_admitted_under_pressure(request, core_.space, turn)) return std::nullopt;
  if (turn.pressure() == env::Pressure::stalled) {
    return core_.refusal(request.id, Code::overloaded,
                         fmt::format("the store of {} cannot keep up", to_string(core_.options.self)),
                         "retry later; deletes are still accepted");
  }
  std::string why = crowded && turn.pressure() == env::Pressure::none
                        ? fmt::format("the disk of {} is full, and {} has no quorum without that node",
                                      to_string(*crowded), core_.options.name)
                        : describe_full_disk(core_.options.self, turn.space());
  return core_.refusal(request.id, Code::disk_full, std::move(why), full_disk_hint);
}

// Every member counts, not only a quorum: a replica that cannot apply a write cannot apply the
// deletes behind it either. On a full disk, the free space may fall before the write is applied.
std::optional<Response> Writes::refuse_too_wide(const Request& request, Turn& turn) const {
  const Operands* operands = request.operands ? &*request.operands : nullptr;
  // A disk may have filled since the prepare. Recovery sends a refused commit again.
  if (request.verb == Verb::two_phase && operands == nullptr)
    operands = core_.applier.txns().bulk_committed_by(request.value);
  if (operands == nullptr) return std::nullopt;
  const auto full = turn.pressure() == env::Pressure::disk_full ? core_.options.self : member_with_full_disk(core_);
  // The write's log entry takes space first.
  const std::uint64_t room =
      full ? env::batch_room_min
           : std::max(env::batch_room(turn.space()) - limits::entry_bytes_max, env::batch_room_min);
  const std::uint64_t bytes = WriteSize(core_.space, room, turn).of(request.key, *operands);
  if (bytes <= room) return std::nullopt;
  return core_.refusal(request.id, Code::disk_full,
                       fmt::format("the disk of {} is too full for a write that changes {} MiB of stored data",
                                   to_string(full.value_or(core_.options.self)), bytes / limits::mebi + 1),
                       "change fewer keys or elements at a time, or free disk space");
}

}  // namespace rift::cp
