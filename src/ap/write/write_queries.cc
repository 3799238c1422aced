#include "ap/write/write_queries.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "ap/write/write_refusals.h"
#include "base/node_list.h"

namespace rift::ap {
namespace {

std::size_t bytes_of(const Request& request) { return request.key.size() + request.value.size(); }

}  // namespace

Result<void> WriteQueries::submit(const Request& request, Turn& turn) {
  if (auto refused = refuse_write(core_, request, turn)) {
    turn.reply(std::move(*refused));
    return {};
  }
  if (request.operands && request.operands->ttl > Duration::zero()) {
    turn.reply(
        refuse(request.id, Code::unsupported,
               core_.options.name +
                   " belongs to an ap keyspace created with --atomic, which does not support a TTL: linearizable "
                   "reads must not depend on clocks",
               "use a cp keyspace, or an ap keyspace created without --atomic"));
    return {};
  }
  const Bounds& bounds = core_.options.bounds;
  if (queries_.size() >= bounds.pending_writes_max || bytes_ + bytes_of(request) > bounds.pending_bytes_max) {
    MARK(turn.recorder(), "ap.queries_overflow");
    turn.reply(refuse(request.id, Code::overloaded,
                      fmt::format("{} has too many pending linearizable writes ({}) for partition {}",
                                  to_string(core_.self()), queries_.size(), core_.options.name),
                      "retry"));
    return {};
  }
  const auto slot = TRY(core_.records.load(turn, request.key));
  const bool is_beyond_repair = core_.is_beyond_repair(slot);
  const bool is_unsure = !is_beyond_repair && (core_.catching_up() || slot.is_damaged());
  const std::uint64_t call_id = core_.new_call_id();
  const auto entry = queries_.emplace_hint(queries_.end(), call_id,
                                           Query{.request = request,
                                                 .deadline = turn.now().steady + budget_of(request),
                                                 .newest = slot.stamp(),
                                                 .catching_up = {{core_.self(), is_unsure}},
                                                 .is_beyond_repair = is_beyond_repair});
  bytes_ += bytes_of(request);
  ask(call_id, entry->second, turn);
  core_.deadlines.add(std::min(entry->second.deadline, turn.now().steady + core_.options.timers.read_retry), call_id);
  return advance(entry, turn);
}

void WriteQueries::ask(std::uint64_t call_id, const Query& query, Turn& turn) {
  const Bytes message = wire::encode_message(wire::Versions{.token = call_id, .key = query.request.key});
  for (const NodeId owner : *core_.placement.owners()) {
    if (!query.catching_up.contains(owner) && core_.placement.reaches(owner))
      turn.send(owner, env::Lane::data, message);
  }
}

void WriteQueries::end(Entry entry) {
  bytes_ -= bytes_of(entry->second.request);
  queries_.erase(entry);
}

// Counts the current owners: the map may have changed since they were asked.
Result<void> WriteQueries::advance(Entry entry, Turn& turn) {
  Query& query = entry->second;
  const std::size_t counted = core_.placement.count_present([&](NodeId owner) {
    const auto answer = query.catching_up.find(owner);
    return answer != query.catching_up.end() && !answer->second;
  });
  const auto has_answered = [&](NodeId owner) { return query.catching_up.contains(owner); };
  const std::size_t needed = core_.owners_to_hear(Level::majority);
  if (counted < needed || !core_.placement.next_owners_meet(Level::majority, has_answered)) {
    if (refuse_if_hopeless(query, needed, turn)) end(entry);
    return {};
  }
  const Duration left = query.deadline - turn.now().steady;
  // If this node was paused past the deadline, the client has given up and nothing was written.
  if (left <= Duration::zero()) return on_deadline(entry->first, turn);
  Request request = std::move(query.request);
  const causal::Stamp newest = query.newest;
  bytes_ -= bytes_of(request);
  queries_.erase(entry);
  request.budget = left;
  return writes_.submit(request, newest, turn);
}

bool WriteQueries::refuse_if_hopeless(const Query& query, std::size_t needed, Turn& turn) {
  std::vector<NodeId> behind;
  std::size_t left = 0;
  for (const NodeId owner : *core_.placement.owners()) {
    const auto answer = query.catching_up.find(owner);
    const bool has_answered = answer != query.catching_up.end();
    if (has_answered && answer->second) {
      behind.push_back(owner);
    } else if (has_answered || core_.placement.reaches(owner)) {
      ++left;
    }
  }
  if (behind.empty() || left >= needed) return false;
  turn.reply(refuse(query.request.id, Code::level_unreachable,
                    fmt::format("{} lost data of {} and must catch up first: {} of {} replicas can respond to {}, "
                                "but a linearizable write needs {}",
                                names_of(behind), core_.options.name, left, core_.placement.copies(),
                                to_string(core_.self()), needed),
                    "retry; `rift status` shows when the replicas have caught up"));
  return true;
}

Result<void> WriteQueries::on_versions(NodeId from, const wire::VersionsReply& reply, Turn& turn) {
  const auto entry = queries_.find(reply.token);
  if (entry == queries_.end() || reply.placement > core_.placement.number()) return {};
  entry->second.catching_up[from] = reply.catching_up && !entry->second.is_beyond_repair;
  const causal::Stamp reported = reply.found ? reply.stamp : causal::Stamp{.hlc = reply.purged_to, .dot = {}};
  entry->second.newest = std::max(entry->second.newest, reported);
  return advance(entry, turn);
}

Result<void> WriteQueries::on_deadline(std::uint64_t call_id, Turn& turn) {
  const auto entry = queries_.find(call_id);
  if (entry == queries_.end()) return {};
  const Query& query = entry->second;
  const Time now = turn.now().steady;
  if (now >= query.deadline) {
    ++core_.counters.levels_missed;
    turn.reply(
        refuse(query.request.id, Code::level_unreachable,
               fmt::format("a linearizable write first reads the current version, but fewer than {} replicas of {} "
                           "responded to {} in time; nothing was written",
                           core_.owners_to_hear(Level::majority), core_.options.name, to_string(core_.self())),
               "retry, or use another node"));
    end(entry);
    return {};
  }
  ask(call_id, query, turn);
  core_.deadlines.add(std::min(query.deadline, now + core_.options.timers.read_retry), call_id);
  return advance(entry, turn);
}

Result<void> WriteQueries::restart(Turn& turn) {
  bytes_ = 0;
  for (auto& [call_id, query] : std::exchange(queries_, {})) {
    query.request.budget = std::max(query.deadline - turn.now().steady, Duration(1));
    TRY(submit(query.request, turn));
  }
  return {};
}

void WriteQueries::cancel(Cancelled cancelled) {
  for (auto entry = queries_.begin(); entry != queries_.end();) {
    const auto current = entry++;
    if (is_among(cancelled, current->second.request.id)) end(current);
  }
}

void WriteQueries::let_go(Turn& turn) {
  for (const auto& [call_id, query] : queries_) {
    turn.reply(refuse(query.request.id, Code::wrong_node, "this node is no longer a replica of the key",
                      "refresh the cluster map and retry"));
  }
  queries_.clear();
  bytes_ = 0;
}

void WriteQueries::check_invariants() const {
  std::size_t bytes = 0;
  for (const auto& [call_id, query] : queries_) {
    bytes += bytes_of(query.request);
    ASSERT(!writes_.waits(call_id));
  }
  ASSERT(bytes == bytes_);
}

}  // namespace rift::ap
