#include "ap/read/reads.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "ap/storage/states.h"
#include "ap/write/quorum.h"
#include "base/assert.h"
#include "base/node_list.h"
#include "kv/token.h"

namespace rift::ap {
namespace {

// A client that names a version that it has seen will also name the answer's version later.
bool mints_token(const Request& request) { return request.mints_token || request.seen != Version{}; }

}  // namespace

// The writer has set the time of expiry. It is compared with this node's time, corrected by the
// clock's known offset.
bool Reads::has_ended(const causal::Envelope& envelope, const Turn& turn) const {
  if (envelope.expiry == WallTime()) return false;
  return core_.placement.time_of(envelope.stamp.hlc, turn.now()) >= envelope.expiry;
}

Result<void> Reads::submit(const Request& request, Turn& turn) {
  // This token is a log index of a cp group. An ap client names a version instead: Request::seen.
  if (request.token != 0) {
    turn.reply(refuse(request.id, Code::unsupported, "an ap keyspace does not accept the read token of a cp keyspace",
                      "pass the version of the write as `seen`, or use a cp keyspace"));
    return {};
  }
  return request.verb == Verb::multi_get ? submit_joint(request, turn) : read_key(request, Part(), turn);
}

Result<void> Reads::gather(Request write, Turn& turn) {
  write.level = core_.placement.write_level(write.level);
  write.write_back = false;
  return read_key(write, Part(), turn);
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
  const Pending& read = entry->second;
  if (turn.now().steady >= read.deadline) {
    give_up(read, turn);
    end(entry);
    return {};
  }
  Request again = read.write ? *read.write : Request();
  again.id = read.request;
  again.key = read.key;
  again.level = read.asked;
  again.write_back = read.write_back;
  again.seen = version_of(read.seen);
  again.mints_token = read.mints_token;
  again.budget = read.deadline - turn.now().steady;
  const Part part = read.part;
  end(entry);
  return read_key(again, part, turn);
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
  Part part{.joint = core_.new_call_id(), .position = 0};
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

Result<void> Reads::read_key(const Request& request, Part part, Turn& turn) {
  ++core_.counters.reads;
  const Placement& placement = core_.placement;
  const Level level = request.level == Level::any ? Level::one : placement.read_level(request.level);
  const bool at_one = level == Level::one || level == Level::unspecified;
  if (!at_one && refuse_if_full(request.id, part, turn)) return {};
  auto slot = TRY(core_.records.load(turn, request.key));
  // A complete copy holds the version that the client has seen, or has purged its delete.
  const causal::Stamp seen = stamp_of(request.seen);
  const bool has_seen = (seen.hlc <= core_.horizon.settled() && !slot.is_damaged()) || includes(slot.held, seen);
  if (at_one && !core_.catching_up() && !slot.is_damaged() && has_seen) {
    is_write(request.verb) ? gathered_.push_back(request) : answer_here(request, part, slot, turn);
    return {};
  }
  if (auto refused = core_.refuse_out_of_reach(request, level)) {
    answer(part, std::move(*refused), false, turn);
    return {};
  }
  if (at_one && refuse_if_full(request.id, part, turn)) return {};
  const std::uint64_t call_id = core_.new_call_id(questions_max);
  const auto entry = pending_.emplace_hint(pending_.end(), call_id,
                                           begin(request, at_one ? Level::one : level, std::move(slot), turn));
  entry->second.part = part;
  if (has_seen) {  // otherwise that version may be in another region only
    entry->second.seen = {};
    std::erase_if(entry->second.answers,
                  [&](const Answer& a) { return a.node != core_.self() && !placement.concerns(level, a.node); });
  }
  if (is_write(request.verb)) entry->second.write = request;
  follow_disk(call_id, entry->second);
  entry->second.asked_first = whom_to_ask_first(entry->second);
  if (!entry->second.asked_first.empty())
    core_.deadlines.add(turn.now().steady + QuickOwners::patience + placement.distance(entry->second.asked_first),
                        call_id);
  ask_versions(call_id, entry->second, turn);
  core_.options.hedging->note_read();
  ask_again_later(call_id, entry->second, turn);
  return advance(entry, turn);
}

void Reads::answer_here(const Request& request, Part part, const Slot& slot, Turn& turn) {
  Response response;
  response.id = request.id;
  fill_value(response, request.key, slot.held, turn);
  response.receipt = core_.receipt(Level::one);
  response.receipt.reached = Level::one;
  response.receipt.read_path = ReadPath::local;
  core_.acknowledge(response.receipt, core_.self());
  const bool wait_for_disk = mints_token(request) && !core_.synced(request.key);
  answer(part, std::move(response), wait_for_disk, turn);
  staleness_.on_read(request.key, slot.stamp(), turn);
}

Reads::Pending Reads::begin(const Request& request, Level level, Slot slot, Turn& turn) const {
  Pending read{.request = request.id,
               .key = request.key,
               .asked = request.level == Level::unspecified ? level : request.level,
               .level = level,
               .needed = core_.owners_to_hear(level),
               // Without write-back, a read could return a newer value, and the next one an older.
               .write_back = level != Level::one && (request.write_back || core_.placement.keyspace().atomic),
               .seen = stamp_of(request.seen),
               .mints_token = mints_token(request),
               .sought_until = turn.now().steady + core_.options.timers.token_wait,
               .patient_until = turn.now().steady + budget_of(request) / 2,
               .deadline = turn.now().steady + budget_of(request),
               .answers = {},
               .best = std::move(slot.held),
               .winner = {}};
  read.best_digest = read.best ? digest_of(*read.best) : 0;
  read.is_unreadable = slot.is_unreadable;
  read.is_in_gap = slot.is_in_gap;
  if (!read.best && !slot.is_damaged()) read.purged_to = core_.horizon.settled();
  const bool is_behind = core_.catching_up() && !(level == Level::local_majority && core_.has_region_data());
  const Owners nodes = core_.placement.counted_nodes();
  for (const NodeId node : *nodes) {
    const bool here = node == core_.self();
    read.answers.push_back(Answer{.node = node,
                                  .answered = here,
                                  .catching_up = here && (is_behind || slot.is_damaged()),
                                  .stamp = here && read.best ? read.best->stamp : causal::Stamp(),
                                  .digest = here ? read.best_digest : 0,
                                  .is_merged = here});
  }
  if (read.best) read.memory = core_.options.waiting_reads->hold(read.best->payload.size());
  return read;
}

void Reads::follow_disk(std::uint64_t call_id, Pending& read) {
  own_disk_.remove(read.own_round, call_id);
  read.own_round = core_.rounds.round_of(xxh3_64(read.key));
  if (!core_.rounds.durable(read.own_round)) own_disk_.add(read.own_round, call_id);
}

Reads::Entry Reads::end(Entry entry) {
  own_disk_.remove(entry->second.own_round, entry->first);
  const auto next = pending_.erase(entry);
  ASSERT(own_disk_.size() <= pending_.size());
  return next;
}

void Reads::ask_again_later(std::uint64_t call_id, Pending& read, Turn& turn) {
  read.retry_at = std::min(read.deadline, turn.now().steady + core_.options.timers.read_retry);
  if (seeks(read)) read.retry_at = std::min(read.retry_at, read.sought_until);
  core_.deadlines.add(read.retry_at, call_id);
}

void Reads::ask_versions(std::uint64_t call_id, Pending& read, Turn& turn) {
  const Bytes message = wire::encode_message(wire::Versions{.token = call_id + read.questions, .key = read.key});
  ++read.questions;
  // The question must not overtake a repair that still waits for the disk.
  const bool waits = read.phase == Phase::repair && repair_waits_for_disk(read);
  for (const Answer& answer : read.answers) {
    const bool wanted = !answer.answered || answer.stamp < read.seen || awaits_value(read, answer);
    if (!wanted || answer.node == core_.self() || !core_.placement.reaches(answer.node)) continue;
    if (!read.asked_first.empty() && !holds(read.asked_first, answer.node)) continue;
    waits ? turn.send_when_durable(answer.node, env::Lane::data, message)
          : turn.send(answer.node, env::Lane::data, message);
  }
}

Reads::Entry Reads::find_by_question(std::uint64_t token) {
  const auto next = pending_.upper_bound(token);
  if (next == pending_.begin()) return pending_.end();
  const auto entry = std::prev(next);
  return token - entry->first < questions_max ? entry : pending_.end();
}

bool Reads::awaits_value(const Pending& read, const Answer& answer) const {
  if (read.phase == Phase::fetch) return answer.node == read.fetched_from;
  return answer.repair_sent && lacks_winner(read, answer);
}

bool Reads::has_news(const Pending& read, const Answer& answer) const {
  if (!answer.answered || answer.stamp == causal::Stamp()) return false;
  return merges() ? !answer.is_merged && answer.digest != read.best_digest : answer.stamp >= read.winner;
}

bool Reads::lacks_winner(const Pending& read, const Answer& answer) const {
  return merges() && read.best ? answer.digest != read.best_digest : answer.stamp < read.winner;
}

// A copy that is catching up may hold a value whose tombstone the others have purged.
void Reads::forget_purged(Pending& read) const {
  if (read.seen.hlc <= read.purged_to) read.seen = {};
  for (Answer& answer : read.answers) {
    if (!answer.catching_up || answer.stamp.hlc > read.purged_to) continue;
    answer.stamp = {};
    answer.digest = 0;
    if (answer.node != core_.self()) continue;
    read.best.reset();
    read.best_digest = 0;
  }
}

// The stamp of this node's own write may be above the durable clock ceiling until the write is on
// disk. No other node may see it before.
bool Reads::repair_waits_for_disk(const Pending& read) const {
  return (read.winner.dot.node == core_.self() || merges()) && !core_.synced(read.key);
}

bool Reads::holds_durably(const Pending& read, const Answer& answer) const {
  return answer.answered && (answer.node != core_.self() || core_.rounds.durable(read.own_round));
}

// The owner's answer proves that it holds nothing newer, so it counts toward the level.
bool Reads::counts(const Pending& read, const Answer& answer) const {
  return !answer.catching_up && holds_durably(read, answer) && !core_.placement.joins(answer.node);
}

std::size_t Reads::counted(const Pending& read) const {
  return static_cast<std::size_t>(
      std::count_if(read.answers.begin(), read.answers.end(), [&](const Answer& a) { return counts(read, a); }));
}

bool Reads::may_count(const Answer& answer) const {
  if (core_.placement.joins(answer.node)) return false;
  return !answer.catching_up && (answer.answered || core_.placement.reaches(answer.node));
}

causal::Stamp Reads::newest_of(const Pending& read) {
  causal::Stamp newest;
  for (const Answer& answer : read.answers) newest = std::max(newest, answer.stamp);
  return newest;
}

causal::Stamp Reads::newest_on_disk(const Pending& read) const {
  causal::Stamp newest;
  for (const Answer& answer : read.answers) {
    if (holds_durably(read, answer)) newest = std::max(newest, answer.stamp);
  }
  return newest;
}

// Whether to keep looking for the version that the client has seen: it may be on its way to an
// owner that lacked it.
bool Reads::seeks(const Pending& read) const {
  const bool is_found = merges() ? read.seen == causal::Stamp() : newest_of(read) >= read.seen;
  if (read.sought_enough || is_found) return false;
  // Stop once every reachable node has answered.
  return std::any_of(read.answers.begin(), read.answers.end(),
                     [this](const Answer& a) { return !a.answered && core_.placement.reaches(a.node); });
}

bool Reads::has_collected(const Pending& read) const { return meets_level(read) && !seeks(read); }

bool Reads::is_true_of(const Pending& read, NodeId node, Test test) const {
  return std::any_of(read.answers.begin(), read.answers.end(),
                     [&](const Answer& answer) { return answer.node == node && (this->*test)(read, answer); });
}

// A read at ONE can always return what is known, once no answer is left to wait for.
bool Reads::meets_level(const Pending& read) const {
  if (core_.unheard_region(read.level, [&](NodeId node) { return is_true_of(read, node, &Reads::counts); }))
    return false;
  // The present owners vouch for the writes from before the move, so a next owner need not have
  // them.
  const auto has_answered = [&](NodeId node) { return is_true_of(read, node, &Reads::holds_durably); };
  if (counted(read) >= read.needed) return core_.placement.next_owners_meet(read.level, has_answered);
  if (read.level != Level::one) return false;
  return read.hurried ||
         std::none_of(read.answers.begin(), read.answers.end(), [this](const Answer& a) { return may_count(a); });
}

bool Reads::holds_winner(const Pending& read, const Answer& answer) const {
  return holds_durably(read, answer) && !lacks_winner(read, answer);
}

std::size_t Reads::holders(const Pending& read) const {
  return static_cast<std::size_t>(std::count_if(read.answers.begin(), read.answers.end(), [&](const Answer& a) {
    return holds_winner(read, a) && !core_.placement.joins(a.node);
  }));
}

Result<void> Reads::advance(Entry entry, Turn& turn) {
  const std::uint64_t call_id = entry->first;
  Pending& read = entry->second;  // no structured binding: clang 14 cannot capture one
  if (read.phase == Phase::collect) {
    forget_purged(read);
    if (!has_collected(read)) {
      if (refuse_if_hopeless(read, turn)) end(entry);
      return {};
    }
    note_race(read);
    read.winner = newest_of(read);
    if (read.winner < read.seen) {
      refuse_token(read, turn);
      end(entry);
      return {};
    }
    // Only this node has the winner, and not on its disk yet, so a power loss could undo what the
    // client has read. on_durable() continues.
    if (newest_on_disk(read) < read.winner && (read.level != Level::one || read.mints_token)) return {};
    const auto is_news = [&](const Answer& answer) { return has_news(read, answer); };
    const bool newer_elsewhere = merges() ? std::any_of(read.answers.begin(), read.answers.end(), is_news)
                                          : read.winner > (read.best ? read.best->stamp : causal::Stamp());
    read.phase = newer_elsewhere ? Phase::fetch : Phase::repair;
    if (newer_elsewhere) {
      fetch(call_id, read, turn);
      read.hedge_at = read.fetched_at + core_.options.hedging->delay() + core_.placement.distance({read.fetched_from});
      core_.deadlines.add(read.hedge_at, call_id);
    }
  }
  if (read.phase == Phase::fetch) return {};
  if (!includes(read.best, read.seen)) {
    refuse_token(read, turn);
    end(entry);
    return {};
  }
  // If the key is absent everywhere, every owner that answered counts as a holder.
  const auto holds_it = [&](NodeId node) { return is_true_of(read, node, &Reads::holds_winner); };
  const bool held = holders(read) >= read.needed && core_.placement.next_owners_meet(read.level, holds_it) &&
                    !core_.unheard_region(read.level, holds_it);
  if (!held) repair(call_id, read, turn);
  if (!held && read.write_back) return {};
  reply(read, turn);
  end(entry);
  return {};
}

std::vector<NodeId> Reads::sources_of(const Pending& read) const {
  std::vector<NodeId> sources;
  for (const Answer& answer : read.answers) {
    const bool holds_it = has_news(read, answer);
    if (holds_it && answer.node != core_.self() && core_.placement.reaches(answer.node)) sources.push_back(answer.node);
  }
  std::ranges::stable_sort(sources, {}, [this](NodeId node) { return core_.placement.round_trip(node); });
  return sources;
}

void Reads::fetch(std::uint64_t call_id, Pending& read, Turn& turn) {
  const std::vector<NodeId> sources = sources_of(read);
  if (sources.empty()) return;
  const auto last = std::find(sources.begin(), sources.end(), read.fetched_from);
  const bool begins = last == sources.end() || std::next(last) == sources.end();
  const NodeId source = begins ? sources.front() : *std::next(last);
  const bool is_first = read.fetched_from == NodeId();
  if (is_first) read.fetched_at = turn.now().steady;
  read.hedged = !is_first && source != read.fetched_from;
  read.fetched_from = source;
  answer_of(read, source)->questions_before = read.questions;
  turn.send(read.fetched_from, env::Lane::data, wire::encode_message(wire::Fetch{.token = call_id, .key = read.key}));
}

// Asks a second owner for the value if the first takes longer than nearly all recent fetches.
void Reads::hedge(std::uint64_t call_id, Pending& read, Turn& turn) {
  if (read.phase != Phase::fetch || read.hedged || sources_of(read).size() < 2) return;
  if (!core_.options.hedging->take()) return;
  MARK(turn.recorder(), "ap.read_hedged");
  ++core_.counters.reads_hedged;
  fetch(call_id, read, turn);
}

void Reads::repair(std::uint64_t call_id, Pending& read, Turn& turn) {
  if (!read.best) return;
  const auto encode = [&](wire::StoreReason reason) {
    return wire::encode_message(
        wire::Store{.token = call_id, .reason = reason, .key = read.key, .envelope = *read.best});
  };
  Bytes to_owner;  // encoded on first use: most calls send nothing
  for (Answer& answer : read.answers) {
    const bool stale = answer.answered && lacks_winner(read, answer) && answer.node != core_.self();
    if (!stale || answer.repair_sent || !core_.placement.reaches(answer.node)) continue;
    answer.repair_sent = true;
    answer.questions_before = read.questions;
    read.repaired = true;
    ++core_.counters.repairs_sent;
    const bool is_owner = core_.placement.owns(answer.node);
    if (is_owner && to_owner.empty()) to_owner = encode(wire::StoreReason::repair);
    const Bytes message = is_owner ? to_owner : encode(wire::StoreReason::stand_in);
    repair_waits_for_disk(read) ? turn.send_when_durable(answer.node, env::Lane::data, message)
                                : turn.send(answer.node, env::Lane::data, message);
  }
}

Reads::Answer* Reads::answer_of(Pending& read, NodeId node) {
  const auto found = std::find_if(read.answers.begin(), read.answers.end(),
                                  [node](const Answer& answer) { return answer.node == node; });
  return found == read.answers.end() ? nullptr : &*found;
}

Result<void> Reads::on_versions(NodeId from, const wire::VersionsReply& reply, Turn& turn) {
  const auto entry = find_by_question(reply.token);
  if (entry == pending_.end()) return {};
  Pending& read = entry->second;
  Answer* answer = answer_of(read, from);
  if (answer == nullptr) return {};
  // The writes since that move may have passed this owner by. The new map restarts the read.
  if (reply.placement > core_.placement.number() && core_.placement.needs_overlap(read.level)) {
    MARK(turn.recorder(), "ap.answer_of_later_placement");
    return {};
  }
  // A later digest of a node that has acknowledged the merged state includes that state.
  if (!answer->answered || lacks_winner(read, *answer)) answer->digest = reply.digest;
  answer->answered = true;
  turn.note({read.request, from, "reported its version"});
  const RegionQuorums& regions = core_.placement.regions();
  const bool is_local = read.level == Level::local_majority && regions.is_local(from) && regions.is_local(core_.self());
  answer->catching_up = reply.catching_up && !(is_local && reply.has_region_data);
  if (reply.found) answer->stamp = std::max(answer->stamp, reply.stamp);
  read.purged_to = std::max(read.purged_to, reply.purged_to);
  const bool was_asked_later = reply.token - entry->first >= answer->questions_before;
  if (was_asked_later && awaits_value(read, *answer)) {
    MARK(turn.recorder(), "ap.read_message_lost");
    if (read.phase == Phase::fetch) fetch(entry->first, read, turn);
    answer->repair_sent = false;  // advance() sends it again
  }
  const bool agrees = answer->stamp == answer_of(read, core_.self())->stamp && answer->digest == read.best_digest;
  if (!agrees || answer->catching_up) ask_the_rest(entry->first, read, turn);
  return advance(entry, turn);
}

Result<void> Reads::on_fetched(NodeId from, const wire::FetchReply& reply, Turn& turn) {
  const auto entry = pending_.find(reply.token);
  if (entry == pending_.end() || entry->second.phase != Phase::fetch) return {};
  Pending& read = entry->second;
  Answer* source = answer_of(read, from);
  if (source == nullptr || !source->answered) return {};
  // It has purged the version since, or has handed it over. Its next answer tells what is true now.
  if (!reply.found) return restart_one(entry, turn);
  if (reply.envelope.stamp < (merges() ? source->stamp : read.winner)) return {};
  if (!read.hedged && from == read.fetched_from)
    core_.options.hedging->note_fetch(turn.now().steady - read.fetched_at - core_.placement.round_trip(from));
  source->stamp = std::max(source->stamp, reply.envelope.stamp);
  source->digest = digest_of(reply.envelope);
  for (Answer& answer : read.answers)
    answer.is_merged = answer.is_merged || (answer.answered && answer.digest == source->digest);
  if (refuse_if_full(read.request, read.part, turn)) {
    end(entry);
    return {};
  }
  TRY(take_fetched(read, from, reply.envelope, turn));
  follow_disk(reply.token, read);
  read.repaired = true;
  const auto is_news = [&](const Answer& answer) { return has_news(read, answer); };
  if (merges() && std::any_of(read.answers.begin(), read.answers.end(), is_news)) {
    fetch(reply.token, read, turn);
    return {};
  }
  read.phase = Phase::repair;
  return advance(entry, turn);
}

// Repairs this node's own stale copy like any other. Without room for it, the read still returns
// the value, and relies on the copies of others.
Result<void> Reads::take_fetched(Pending& read, NodeId from, const causal::Envelope& fetched, Turn& turn) {
  core_.options.stamper->observe(fetched.stamp.hlc, core_.placement.time(turn.now()));
  auto slot = TRY(core_.records.load(turn, read.key));
  const bool has_room = core_.has_room_for(slot, fetched, turn);
  const bool stored = has_room && TRY(core_.take(turn, read.key, slot, fetched));
  if (stored) TRY(hints_.hint_other_owners(turn, {.node = from}, read.key, fetched.stamp));
  const causal::Envelope& news = merges() && has_room && slot.held ? *slot.held : fetched;
  const auto policy = core_.placement.keyspace().merge;
  read.best = merges() && read.best ? TRY(merge_states(*read.best, news, policy)).envelope : news;
  read.best_digest = digest_of(*read.best);
  read.memory = core_.options.waiting_reads->hold(read.best->payload.size());
  read.winner = read.best->stamp;
  Answer* own = answer_of(read, core_.self());
  ASSERT(own != nullptr);
  own->stamp = slot.stamp();
  // If take() has not stored it, it is below the horizon. That is enough, except to remove from it.
  if (has_room && (slot.held || !read.write)) {
    own->stamp = std::max(own->stamp, read.winner);
    own->digest = read.best_digest;
  }
  return {};
}

Result<void> Reads::on_ack(NodeId from, const wire::StoreAck& ack, Turn& turn) {
  const auto entry = pending_.find(ack.token);
  if (entry == pending_.end()) return {};
  Answer* answer = answer_of(entry->second, from);
  if (answer == nullptr) return {};
  if (ack.placement > core_.placement.number() && core_.placement.needs_overlap(entry->second.level)) return {};
  switch (ack.result) {
    case wire::StoreResult::stored:
    case wire::StoreResult::had_it:
    case wire::StoreResult::superseded:
      answer->answered = true;
      answer->stamp = std::max(answer->stamp, ack.winner);
      answer->digest = entry->second.best_digest;
      turn.note({entry->second.request, from, "stored the newest version"});
      break;
    case wire::StoreResult::clock_skew:
    case wire::StoreResult::refused:
      return {};  // the repair is sent again until the deadline
  }
  return advance(entry, turn);
}

Result<void> Reads::on_durable(Turn& turn) {
  while (const auto call_id = own_disk_.take(core_.rounds)) {
    const auto entry = pending_.find(*call_id);
    if (entry != pending_.end()) TRY(advance(entry, turn));
  }
  return {};
}

Result<void> Reads::on_deadline(std::uint64_t call_id, Turn& turn) {
  const auto entry = pending_.find(call_id);
  if (entry == pending_.end()) return {};
  Pending& read = entry->second;
  const Time now = turn.now().steady;
  if (now >= read.deadline) {
    end_late(read, turn);
    end(entry);
    return {};
  }
  ask_the_rest(call_id, read, turn);
  if (now < read.retry_at) {  // this look is only to hedge
    if (now >= read.hedge_at) hedge(call_id, read, turn);
    return {};
  }
  read.hurried = now >= read.patient_until;
  read.sought_enough = read.sought_enough || now >= read.sought_until;
  if (read.phase == Phase::collect) TRY(look_again(call_id, read, turn));
  if (read.phase == Phase::collect) ask_fallbacks(read);
  ask_versions(call_id, read, turn);
  if (read.phase == Phase::fetch && !core_.placement.reaches(read.fetched_from)) {
    fetch(call_id, read, turn);
  } else if (now >= read.fetched_at + core_.placement.distance({read.fetched_from})) {
    hedge(call_id, read, turn);
  }
  if (read.phase == Phase::repair) repair(call_id, read, turn);  // to nodes that are in reach again
  ask_again_later(call_id, read, turn);
  return read.phase == Phase::collect ? advance(entry, turn) : Result<void>();
}

// In a sloppy keyspace, adds one more fallback replica per answer that the level lacks.
void Reads::ask_fallbacks(Pending& read) {
  if (!core_.placement.sloppy()) return;
  std::vector<NodeId> nodes;
  for (const Answer& answer : read.answers) nodes.push_back(answer.node);
  const std::size_t missing = read.needed - std::min(read.needed, counted(read));
  for (const NodeId node : core_.placement.fallbacks_beside(nodes, missing)) {
    read.answers.push_back(Answer{.node = node, .stamp = {}});
  }
}

// The version that the client has seen may have arrived here in the meantime.
Result<void> Reads::look_again(std::uint64_t call_id, Pending& read, Turn& turn) {
  Answer* own = answer_of(read, core_.self());
  if (own == nullptr || includes(read.best, read.seen)) return {};
  auto slot = TRY(core_.records.load(turn, read.key));
  if (slot.is_damaged()) return {};
  own->stamp = slot.stamp();
  read.best = std::move(slot.held);
  own->digest = read.best_digest = read.best ? digest_of(*read.best) : 0;
  if (read.best) read.memory = core_.options.waiting_reads->hold(read.best->payload.size());
  follow_disk(call_id, read);
  return {};
}

void Reads::cancel(Cancelled cancelled) {
  for (auto entry = pending_.begin(); entry != pending_.end();)
    entry = is_among(cancelled, entry->second.request) ? end(entry) : std::next(entry);
  joints_.cancel(cancelled);
}

void Reads::check_invariants() const {
  for (const auto& [call_id, read] : pending_) {
    ASSERT(read.needed > 0);
    ASSERT(read.questions <= questions_max);
    ASSERT(read.retry_at <= read.deadline);
    ASSERT(read.fetched_from != core_.self());
    ASSERT(read.phase != Phase::repair || read.write_back);
    ASSERT(read.level != Level::one || !read.write_back);
    for (const Answer& answer : read.answers) ASSERT(std::ranges::count(read.answers, answer.node, &Answer::node) == 1);
  }
  joints_.check_invariants();
}

}  // namespace rift::ap
