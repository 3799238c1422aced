#include "cp/core.h"

#include <algorithm>

#include <fmt/format.h>

namespace rift::cp {
namespace {

std::string name_in(const topology::ViewPtr& view, PartitionId id) {
  if (view && view->catalog) {
    for (const auto& [name, keyspace] : view->catalog->keyspaces) {
      const auto found = std::ranges::find(keyspace.partitions, id, &topology::Partition::id);
      if (found != keyspace.partitions.end()) return topology::partition_name(keyspace, *found);
    }
  }
  return fmt::format("partition {}", id.value());
}

}  // namespace

void UnappliedEntries::add(LogIndex index, const Bytes& payload) {
  entries_.emplace_back(index, payload);
  bytes_ += payload.size();
}

void UnappliedEntries::forget(LogIndex up_to) {
  for (; !entries_.empty() && entries_.front().first <= up_to; entries_.pop_front())
    bytes_ -= entries_.front().second.size();
}

Result<raft::Proposed> Core::propose(std::span<const raft::Proposal> entries, Round& round) {
  const auto proposed = TRY(raft.propose(entries, round.context));
  counters.entries_proposed += entries.size();
  LogIndex index = proposed.first;
  for (const raft::Proposal& entry : entries) {
    unapplied.add(index, entry.payload);
    index = next(index);
  }
  return proposed;
}

Result<void> Core::propose_internal(const wire::Command& command, Round& round) {
  const raft::Proposal proposal{.payload = wire::encode_commands(std::span(&command, 1)),
                                .log_time = log_clock.at(round.context.now)};
  const auto proposed = raft.propose(std::span(&proposal, 1), round.context);
  if (!proposed && !took_no_effect(proposed.error().code)) return Failed(proposed.error());
  return {};
}

void Core::send(NodeId to, env::Lane lane, const wire::CpMessage& message, Turn& turn) const {
  turn.send(to, lane, wire::encode_message(message));
}

Receipt Core::receipt(Level asked) const {
  Receipt receipt;
  receipt.asked = asked;
  receipt.served_by = options.self;
  receipt.leader = raft.leader();
  receipt.term = raft.term();
  receipt.index = applier.index();
  if (view && view->catalog) receipt.epoch = view->catalog->epoch;
  receipt.refounded = options.refounded;  // the number of quorum recoveries
  return receipt;
}

Response Core::refusal(RequestId id, Code code, std::string why, std::string hint) const {
  Response response = refuse(id, code, std::move(why), std::move(hint));
  response.receipt = receipt(Level::unspecified);
  return response;
}

Response Core::refusal_for_lock(RequestId id, const OpenTxn* blocker, Time now) const {
  if (blocker == nullptr)
    return refusal(id, Code::overloaded, "other transactions are waiting for the same key of " + options.name, "retry");
  const std::string home = name_in(view, blocker->record.home);
  const bool is_home = blocker->record.home == options.partition;
  return refusal(id, Code::overloaded,
                 fmt::format("a transaction has locked the key in {} for {:.1f} s, and waits for {}", options.name,
                             to_seconds(now - blocker->seen_at),
                             is_home ? "its coordinator or other partitions" : "the decision of " + home),
                 is_home || now < blocker->overdue_at() ? "retry" : home + " may have no quorum; run `rift doctor`");
}

// As in "n1 reaches 2 of 5 voters of bank/0, needs 3, for 14 s".
std::string Core::why_no_leader(Time now) const {
  const raft::Config* config = raft.config();
  if (config == nullptr) return fmt::format("{} is not a member of {} yet", to_string(options.self), options.name);
  const std::string since = roles.no_leader_since() == Time::max()
                                ? ""
                                : fmt::format("; no leader for {:.1f} s", to_seconds(now - roles.no_leader_since()));
  if (!view) return fmt::format("{} does not know the leader of {}{}", to_string(options.self), options.name, since);
  // In a joint configuration each half needs its own majority. Name the half that lacks it.
  const auto reaches_enough = [&](const std::vector<NodeId>& voters) {
    return 2 * view->count_reachable(voters) > voters.size();
  };
  const bool is_outgoing = config->is_joint() && reaches_enough(config->voters) && !reaches_enough(config->outgoing);
  const std::vector<NodeId>& half = is_outgoing ? config->outgoing : config->voters;
  const std::string counted = fmt::format("{} can reach {} of {} {}voters of {}, and a quorum needs {}",
                                          to_string(options.self), view->count_reachable(half), half.size(),
                                          is_outgoing ? "outgoing " : "", options.name, half.size() / 2 + 1);
  if (!reaches_enough(half)) return counted + since;
  // A voter does not forget a silent leader while its own term or vote waits for the disk.
  if (raft.leader() != NodeId(0))
    return fmt::format("{} has not heard from {}, the last leader of {}, for {:.1f} s", to_string(options.self),
                       to_string(raft.leader()), options.name, to_seconds(now - roles.leader_heard()));
  return fmt::format("{} hears no leader of {}, and asks for an election{} ({})", to_string(options.self), options.name,
                     since, counted);
}

std::string Core::why_no_copy() const {
  return fmt::format("{} has no data for {} yet, and is waiting for it from the leader", to_string(options.self),
                     options.name);
}

std::string Core::why_not_leader() const {
  if (raft.is_leader())
    return fmt::format("{} is transferring the leadership of {}", to_string(options.self), options.name);
  return fmt::format("{} is the leader of {}", to_string(raft.leader()), options.name);
}

// Returns a voter with a full disk without which no majority has room. It would store what its
// leader sends until not even deletes fit, so the leader must not propose what needs room.
std::optional<NodeId> Core::needed_voter_without_room() const {
  if (!view || view->full.empty() || raft.config() == nullptr) return std::nullopt;
  for (const auto* half : {&raft.config()->voters, &raft.config()->outgoing}) {
    const auto has_room = [&](NodeId voter) { return view->reaches(voter) && !view->full.contains(voter); };
    const auto with_room = std::count_if(half->begin(), half->end(), has_room);
    if (half->empty() || 2 * static_cast<std::size_t>(with_room) > half->size()) continue;
    const auto full = std::find_if(half->begin(), half->end(),
                                   [&](NodeId voter) { return view->reaches(voter) && view->full.contains(voter); });
    if (full != half->end()) return *full;
  }
  return std::nullopt;
}

std::optional<NodeId> Core::unreachable_voter() const {
  if (!view || raft.config() == nullptr) return std::nullopt;
  for (const NodeId voter : raft.config()->all_voters()) {
    if (voter != options.self && !view->reaches(voter)) return voter;
  }
  return std::nullopt;
}

}  // namespace rift::cp
