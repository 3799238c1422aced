#include "ap/read/reads.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "ap/read/read_responses.h"
#include "ap/storage/states.h"
#include "base/assert.h"
#include "wire/records.h"

namespace rift::ap {
namespace {

// A client that names a version that it has seen will also name the answer's version later.
bool mints_token(const Request& request) { return request.mints_token || request.seen != Version{}; }

// The effective level: as asked, or higher.
Level read_level_of(const Core& core, const Request& request) {
  const Level level = request.level == Level::any ? Level::one : core.placement.read_level(request.level);
  return level == Level::unspecified ? Level::one : level;
}

ReadTerms terms_of(const Core& core, const Request& request, Time now) {
  const Level level = read_level_of(core, request);
  ReadTerms terms{.request = request.id,
                  .key = request.key,
                  .asked = request.level == Level::unspecified ? level : request.level,
                  // Without it, a read could return a newer value, and the next one an older.
                  .write_back = level != Level::one && (request.write_back || core.placement.keyspace().atomic),
                  .mints_token = mints_token(request),
                  .sought_until = now + core.options.timers.token_wait,
                  .patient_until = now + budget_of(request) / 2,
                  .deadline = now + budget_of(request)};
  if (is_write(request.verb)) terms.write = request;
  return terms;
}

// Whether the state in `own` has seen every entry of the state in `found`.
bool has_seen_entries(const std::optional<causal::Envelope>& own, const causal::Envelope& found) {
  const auto wanted = wire::decode_state(found.payload);
  const auto held = own ? wire::decode_state(own->payload) : Result<causal::State>();
  return wanted && held && std::ranges::all_of(wanted->entries, [&](const causal::State::Entry& entry) {
           return causal::has_seen(*held, entry.write);
         });
}

}  // namespace

Result<void> Reads::submit(const Request& request, Turn& turn) {
  // This token is a log index of a cp group. An ap client names a version instead: Request::seen.
  if (request.token != 0) {
    turn.reply(refuse(request.id, Code::unsupported, "an ap keyspace does not accept the read token of a cp keyspace",
                      "pass the version of the write as `seen`, or use a cp keyspace"));
    return {};
  }
  return request.verb == Verb::multi_get ? submit_joint(request, turn) : read_key(request, ReadPart(), turn);
}

Result<void> Reads::gather(Request write, Turn& turn) {
  write.level = core_.placement.write_level(write.level);
  write.write_back = false;
  return read_key(write, ReadPart(), turn);
}

Result<void> Reads::submit_joint(const Request& request, Turn& turn) {
  const auto& steps = request.operands->then_steps;
  if (pending_.size() + steps.size() > core_.options.bounds.pending_reads_max) {
    MARK(turn.recorder(), "ap.reads_overflow");
    turn.reply(refuse(request.id, Code::overloaded,
                      fmt::format("too many pending reads ({}) for partition {} on {}", pending_.size(),
                                  core_.options.name, to_string(core_.self())),
                      "retry"));
    return {};
  }
  ReadPart part{.joint = core_.new_call_id(), .position = 0};
  joints_.begin(part.joint, request);
  Request single = request;
  single.verb = Verb::get;
  single.operands = {};
  for (const Step& step : steps) {
    single.key = step.key;
    TRY(read_key(single, part, turn));
    ++part.position;
  }
  return {};
}

Result<void> Reads::read_key(const Request& request, ReadPart part, Turn& turn) {
  ++core_.counters.reads;
  const Level level = read_level_of(core_, request);
  const AnswerRoom& memory = *core_.options.waiting_reads;
  if (level != Level::one && memory.is_full()) {
    refuse_for_memory(request.id, part, turn);
    return {};
  }
  auto slot = TRY(core_.records.load(turn, request.key));
  // A complete copy holds the version that the client has seen, or has purged its delete.
  const causal::Stamp seen = stamp_of(request.seen);
  const bool has_seen = (seen.hlc <= core_.horizon.settled() && !slot.is_damaged()) || includes(slot.held, seen);
  if (level == Level::one && !core_.catching_up() && !slot.is_damaged() && has_seen) {
    is_write(request.verb) ? gathered_.push_back(request) : respond_from_own_copy(request, part, slot, turn);
    return {};
  }
  if (auto refused = core_.refuse_out_of_reach(request, level)) {
    respond(part, std::move(*refused), turn);
    return {};
  }
  if (level == Level::one && memory.is_full()) {
    refuse_for_memory(request.id, part, turn);
    return {};
  }
  ReadTerms terms = terms_of(core_, request, turn.now().steady);
  terms.part = part;
  ReadQuorum quorum(core_, level, std::move(slot));
  has_seen ? quorum.narrow_to_level() : quorum.seek(seen);
  return begin(std::move(terms), std::move(quorum), turn);
}

void Reads::respond_from_own_copy(const Request& request, ReadPart part, const Slot& slot, Turn& turn) {
  Response response = ReadResponses(core_, turn.now()).from_own_copy(request, slot);
  const bool waits_for_disk = mints_token(request) && !core_.synced(request.key);
  waits_for_disk ? respond_when_durable(part, std::move(response), turn) : respond(part, std::move(response), turn);
  staleness_.on_read(request.key, slot.stamp(), turn);
}

Result<void> Reads::begin(ReadTerms terms, ReadQuorum quorum, Turn& turn) {
  PendingRead read({core_, hints_, quick_owners_, own_disk_}, std::move(terms), std::move(quorum));
  const std::uint64_t call_id = read.call_id();
  const auto entry = pending_.emplace_hint(pending_.end(), call_id, std::move(read));
  return settle(entry, entry->second.start(turn), turn);
}

Result<void> Reads::on_versions(NodeId from, const wire::VersionsReply& reply, Turn& turn) {
  const auto entry = find_by_question(reply.token);
  if (entry == pending_.end()) return {};
  return settle(entry, entry->second.on_versions(from, reply, turn), turn);
}

Reads::Entry Reads::find_by_question(std::uint64_t token) {
  const auto next = pending_.upper_bound(token);
  if (next == pending_.begin()) return pending_.end();
  const auto entry = std::prev(next);
  return token - entry->first < PendingRead::questions_max ? entry : pending_.end();
}

Result<void> Reads::on_fetched(NodeId from, const wire::FetchReply& reply, Turn& turn) {
  const auto entry = pending_.find(reply.token);
  if (entry == pending_.end()) return {};
  const Progress progress = TRY(entry->second.on_fetched(from, reply, turn));
  return settle(entry, progress, turn);
}

Result<void> Reads::on_ack(NodeId from, const wire::StoreAck& ack, Turn& turn) {
  const auto entry = pending_.find(ack.token);
  if (entry == pending_.end()) return {};
  return settle(entry, entry->second.on_ack(from, ack, turn), turn);
}

Result<void> Reads::on_durable(Turn& turn) {
  while (const auto call_id = own_disk_.take(core_.rounds)) {
    const auto entry = pending_.find(*call_id);
    if (entry != pending_.end()) TRY(settle(entry, entry->second.on_durable(turn), turn));
  }
  return {};
}

Result<void> Reads::on_deadline(std::uint64_t call_id, Turn& turn) {
  const auto entry = pending_.find(call_id);
  if (entry == pending_.end()) return {};
  const Progress progress = TRY(entry->second.on_deadline(turn));
  return settle(entry, progress, turn);
}

Result<void> Reads::settle(Entry entry, Progress progress, Turn& turn) {
  const PendingRead& read = entry->second;
  const ReadPart part = read.terms().part;
  const ReadResponses responses(core_, turn.now());
  switch (progress) {
    case Progress::waiting:
      return {};
    case Progress::outdated:
      return restart_one(entry, turn);
    case Progress::done:
      complete(read, turn);
      break;
    case Progress::degraded:
      MARK(turn.recorder(), "ap.read_degraded");
      ++core_.counters.reads_degraded;
      respond(part, responses.degraded(read), turn);
      break;
    case Progress::timed_out:
      respond(part, responses.timed_out(read), turn);
      break;
    case Progress::hopeless:
      respond(part, responses.hopeless(read), turn);
      break;
    case Progress::token_not_met:
      MARK(turn.recorder(), "ap.token_not_met");
      ++core_.counters.tokens_not_met;
      respond(part, responses.token_not_met(read), turn);
      break;
    case Progress::out_of_memory:
      refuse_for_memory(read.terms().request, part, turn);
      break;
  }
  end(entry);
  return {};
}

Reads::Entry Reads::end(Entry entry) {
  own_disk_.remove(entry->second.quorum().own_round(), entry->first);
  const auto next = pending_.erase(entry);
  ASSERT(own_disk_.size() <= pending_.size());
  return next;
}

void Reads::complete(const PendingRead& read, Turn& turn) {
  const ReadTerms& terms = read.terms();
  if (read.quorum().may_miss_damaged()) return respond(terms.part, core_.refuse_damaged(terms.request), turn);
  if (terms.write) return pass_write_on(read, turn);
  respond(terms.part, ReadResponses(core_, turn.now()).done(read), turn);
}

// Hands the write of gather() on, if this node's copy now has all that the read has found.
void Reads::pass_write_on(const PendingRead& read, Turn& turn) {
  const ReadTerms& terms = read.terms();
  const ReadQuorum& quorum = read.quorum();
  // The record may have been found damaged since the read began. If it cannot be loaded, the write
  // meets the same error.
  const auto slot = core_.records.load(turn, terms.key);
  const bool has_lost_it = slot && quorum.best() && !has_seen_entries(slot->held, *quorum.best());
  const ReadQuorum::Answer* own = quorum.find(core_.self());
  if (has_lost_it || (own != nullptr && quorum.lacks_winner(*own))) {
    turn.reply(refuse(terms.request, Code::not_ready,
                      fmt::format("{} is catching up or out of disk space, so it cannot fetch the key's current "
                                  "values, which it needs in order to remove them",
                                  to_string(core_.self())),
                      "use another replica"));
    return;
  }
  gathered_.push_back(*terms.write);
  gathered_.back().budget = std::max(terms.deadline - turn.now().steady, Duration(1));
}

void Reads::respond(ReadPart part, Response response, Turn& turn) {
  if (part.joint == 0) return turn.reply_when_stored(std::move(response));
  joints_.gather(part.joint, part.position, std::move(response), /*wait_for_disk=*/false, turn);
}

void Reads::respond_when_durable(ReadPart part, Response response, Turn& turn) {
  if (part.joint == 0) return turn.reply_when_durable(std::move(response));
  joints_.gather(part.joint, part.position, std::move(response), /*wait_for_disk=*/true, turn);
}

void Reads::refuse_for_memory(RequestId request, ReadPart part, Turn& turn) {
  MARK(turn.recorder(), "ap.no_room_for_reads");
  respond(part, ReadResponses(core_, turn.now()).out_of_memory(request), turn);
}

Result<void> Reads::restart(Turn& turn) {
  std::vector<std::uint64_t> call_ids;
  for (const auto& [call_id, read] : pending_) call_ids.push_back(call_id);
  for (const std::uint64_t call_id : call_ids) TRY(restart_one(pending_.find(call_id), turn));
  return {};
}

// The new call id keeps out the answers that are still on their way.
Result<void> Reads::restart_one(Entry entry, Turn& turn) {
  MARK(turn.recorder(), "ap.read_restarted");
  const ReadTerms& terms = entry->second.terms();
  if (turn.now().steady >= terms.deadline) return settle(entry, Progress::timed_out, turn);
  Request again = terms.write ? *terms.write : Request();
  again.id = terms.request;
  again.key = terms.key;
  again.level = terms.asked;
  again.write_back = terms.write_back;
  again.seen = version_of(entry->second.quorum().seen());
  again.mints_token = terms.mints_token;
  again.budget = terms.deadline - turn.now().steady;
  const ReadPart part = terms.part;
  end(entry);
  return read_key(again, part, turn);
}

void Reads::cancel(Cancelled cancelled) {
  for (auto entry = pending_.begin(); entry != pending_.end();)
    entry = is_among(cancelled, entry->second.terms().request) ? end(entry) : std::next(entry);
  joints_.cancel(cancelled);
}

void Reads::let_go(Turn& turn) {
  for (const auto& [call_id, read] : pending_) {
    respond(read.terms().part,
            refuse(read.terms().request, Code::wrong_node, "this node is no longer a replica of the key",
                   "refresh the cluster map and retry"),
            turn);
  }
  pending_.clear();
  own_disk_.clear();
}

void Reads::check_invariants() const {
  for (const auto& [call_id, read] : pending_) read.check_invariants();
  joints_.check_invariants();
}

}  // namespace rift::ap
