// The replies of Reads to clients, refusals included.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "ap/read/reads.h"
#include "ap/storage/states.h"
#include "ap/write/quorum.h"
#include "base/node_list.h"
#include "kv/token.h"
#include "wire/records.h"

namespace rift::ap {
namespace {

// Whether the state in `own` has seen every entry of the state in `found`.
bool has_seen_entries(const std::optional<causal::Envelope>& own, const causal::Envelope& found) {
  const auto wanted = wire::decode_state(found.payload);
  const auto held = own ? wire::decode_state(own->payload) : Result<causal::State>();
  return wanted && held && std::ranges::all_of(wanted->entries, [&](const causal::State::Entry& entry) {
           return causal::has_seen(*held, entry.write);
         });
}

}  // namespace

void Reads::fill_value(Response& response, ByteView key, const std::optional<causal::Envelope>& envelope,
                       const Turn& turn) const {
  if (!envelope) return;
  // An absent key may have a version: that of its delete, or of the value that has expired.
  response.version = version_of(envelope->stamp);
  if (has_ended(*envelope, turn)) return;
  Item item;
  const auto filled =
      fill_item(item, *envelope, core_.placement.keyspace().merge, {.partition = core_.options.partition, .key = key});
  if (!filled) {
    response = refuse(response.id, Code::not_ready, filled.error().detail, "use another replica");
    return;
  }
  response.found = item.found;
  response.value = std::move(item.value);
  response.collection = std::move(item.collection);
  if (envelope->expiry != WallTime())
    response.ttl = std::max<Duration>(envelope->expiry - turn.now().wall, Duration(1));
}

bool Reads::pass_write_on(const Pending& read, Turn& turn) {
  if (!read.write) return false;
  const auto is_own_and_stale = [&](const Answer& a) { return a.node == core_.self() && lacks_winner(read, a); };
  // The record may have been found damaged since the read began. If it cannot be loaded, the write
  // meets the same error.
  const auto slot = core_.records.load(turn, read.key);
  const bool has_lost_it = slot && read.best && !has_seen_entries(slot->held, *read.best);
  if (has_lost_it || std::any_of(read.answers.begin(), read.answers.end(), is_own_and_stale)) {
    turn.reply(refuse(read.request, Code::not_ready,
                      fmt::format("{} is catching up or out of disk space, so it cannot fetch the key's current "
                                  "values, which it needs in order to remove them",
                                  to_string(core_.self())),
                      "use another replica"));
    return true;
  }
  gathered_.push_back(*read.write);
  gathered_.back().budget = std::max(read.deadline - turn.now().steady, Duration(1));
  return true;
}

void Reads::answer(Part part, Response response, bool wait_for_disk, Turn& turn) {
  if (part.joint != 0) return joints_.gather(part.joint, part.position, std::move(response), wait_for_disk, turn);
  wait_for_disk ? turn.reply_when_durable(std::move(response)) : turn.reply_when_stored(std::move(response));
}

bool Reads::refuse_if_full(RequestId request, Part part, Turn& turn) {
  const AnswerRoom& room = *core_.options.waiting_reads;
  if (!room.is_full()) return false;
  MARK(turn.recorder(), "ap.no_room_for_reads");
  answer(part,
         refuse(request, Code::overloaded,
                fmt::format("too many pending reads: they hold {} bytes of values on {}", room.bytes_max(),
                            to_string(core_.self())),
                "retry with fewer concurrent reads or smaller values"),
         false, turn);
  return true;
}

// Whether the read has found nothing, and damage may be the reason. In a sloppy keyspace, fallback
// replicas may have answered in place of damaged owners.
bool Reads::may_miss_damaged(const Pending& read) const {
  if (read.best) return false;
  if (read.is_unreadable) return true;
  const auto is_sound_owner = [&](const Answer& a) { return counts(read, a) && core_.placement.owns(a.node); };
  if (std::ranges::any_of(read.answers, is_sound_owner)) return false;
  return read.is_in_gap || (!core_.placement.owner() && std::ranges::any_of(read.answers, &Answer::catching_up));
}

bool Reads::refuse_if_hopeless(const Pending& read, Turn& turn) {
  std::vector<NodeId> behind;
  std::size_t left = 0;
  for (const Answer& answer : read.answers) {
    if (answer.catching_up) behind.push_back(answer.node);
    left += may_count(answer) ? 1 : 0;
  }
  if (behind.empty()) return false;
  const auto few = core_.unheard_region(read.level, [&](NodeId node) {
    return std::ranges::any_of(read.answers, [&](const Answer& a) { return a.node == node && may_count(a); });
  });
  if (left >= read.needed && !few) return false;
  Response response = refuse(
      read.request, Code::level_unreachable,
      fmt::format(
          "{} lost data of {} and must catch up first: only {} of {} replicas can respond to {}, but level {} needs {}",
          names_of(behind), core_.options.name, left, read.answers.size(), to_string(core_.self()),
          to_string(read.level), read.needed),
      "retry, or use a lower consistency level; `rift status` shows when the replicas have caught up");
  if (few) {
    response.why = fmt::format("{} lost data of {} and must catch up first: level {} needs {} of the replicas in {}",
                               names_of(behind), core_.options.name, to_string(read.level), few->needed, few->region);
  }
  if (read.is_unreadable || read.is_in_gap) response = core_.refuse_damaged(read.request);
  response.receipt = core_.receipt(read.asked);
  answer(read.part, std::move(response), false, turn);
  return true;
}

void Reads::end_late(const Pending& read, Turn& turn) {
  // Only reads at ONE use `own`. They end as soon as a value is fetched, so `best` is still this
  // node's copy.
  const causal::Stamp own = read.best ? read.best->stamp : causal::Stamp();
  // If the client will name this version later, an owner must have it, or a newer one, on disk.
  const bool will_last = !read.mints_token || newest_on_disk(read) >= own;
  // If this node was paused until long after the deadline, the value may be older than writes that
  // a majority has acknowledged since.
  const bool is_late = turn.now().steady > read.deadline + core_.options.timers.read_retry;
  const bool may_degrade =
      read.phase == Phase::repair && !core_.placement.keyspace().atomic && !is_late && !may_miss_damaged(read);
  if (read.phase == Phase::collect && meets_level(read) && newest_of(read) < read.seen) {
    refuse_token(read, turn);
  } else if (read.level == Level::one && includes(read.best, read.seen) && will_last) {
    reply(read, turn);
  } else if (read.level != Level::one && may_degrade) {
    reply_degraded(read, turn);
  } else {
    give_up(read, turn);
  }
}

void Reads::reply(const Pending& read, Turn& turn) {
  if (may_miss_damaged(read)) return answer(read.part, core_.refuse_damaged(read.request), false, turn);
  if (pass_write_on(read, turn)) return;
  Response response;
  response.id = read.request;
  fill_value(response, read.key, read.best, turn);
  Receipt& receipt = response.receipt;
  receipt = core_.receipt(read.asked);
  receipt.reached = read.level;
  // If a newer version is known but its value has not arrived, this copy speaks for no other
  // owner.
  const bool is_stale = read.phase == Phase::fetch;
  if (is_stale) response.why = "another replica has a newer version, but did not send it in time";
  for (const Answer& answer : read.answers) {
    const bool is_joining = core_.placement.joins(answer.node) && read.level != Level::one && answer.answered;
    if (!is_stale && (counts(read, answer) || is_joining)) core_.acknowledge(receipt, answer.node);
  }
  receipt.read_path = read.repaired && read.write_back ? ReadPath::quorum_repaired : ReadPath::quorum;
  // At ONE, the client gets what is known even if no owner's answer counts toward the level.
  receipt.degraded = read.level == Level::one && receipt.acknowledged_by.empty();
  if (receipt.degraded) core_.acknowledge(receipt, core_.self());
  answer(read.part, std::move(response), false, turn);
}

// The value is the newest that a majority knows, but too few owners hold it: a later read may
// still return an older one. An atomic keyspace does not allow that, and refuses.
void Reads::reply_degraded(const Pending& read, Turn& turn) {
  MARK(turn.recorder(), "ap.read_degraded");
  ++core_.counters.reads_degraded;
  Response response;
  response.id = read.request;
  fill_value(response, read.key, read.best, turn);
  response.why = fmt::format(
      "only {} of the {} replicas that level {} needs have this value; a later read may return an older version",
      holders(read), read.needed, to_string(read.level));
  Receipt& receipt = response.receipt;
  receipt = core_.receipt(read.asked);
  receipt.reached = level_reached(holders(read), core_.placement.copies());
  const auto holds_it = [&](NodeId node) { return is_true_of(read, node, &Reads::holds_winner); };
  if (!core_.placement.next_owners_meet(receipt.reached, holds_it)) receipt.reached = Level::one;
  if (is_regional(read.level)) {
    receipt.reached = Level::one;
    response.why =
        fmt::format("too few replicas for level {} have this value; a later read may return an older version",
                    to_string(read.level));
  }
  receipt.degraded = true;
  receipt.read_path = ReadPath::quorum;
  for (const Answer& answer : read.answers) {
    if (holds_winner(read, answer)) core_.acknowledge(receipt, answer.node);
  }
  answer(read.part, std::move(response), false, turn);
}

void Reads::give_up(const Pending& read, Turn& turn) {
  const bool unrepaired = read.phase == Phase::repair;
  // With enough answers, the newest version is either still to be fetched, or only in this node's
  // memory and not yet on its disk.
  const bool unread = read.phase == Phase::fetch || counted(read) >= read.needed;
  Response response =
      refuse(read.request, Code::timeout,
             unrepaired ? fmt::format("read repair reached only {} of the {} replicas that level {} needs",
                                      holders(read), read.needed, to_string(read.level))
             : unread   ? "timed out while fetching the newest version from another replica"
                        : fmt::format("fewer than {} replicas responded in time, too few for level {}", read.needed,
                                      to_string(read.level)),
             unrepaired ? "retry" : "retry, or use a lower consistency level");
  if (const auto few =
          core_.unheard_region(read.level, [&](NodeId n) { return is_true_of(read, n, &Reads::counts); })) {
    response.why = fmt::format("{} of the replicas in {} responded in time, but level {} needs {}", few->counted,
                               few->region, to_string(read.level), few->needed);
  }
  response.outcome = Outcome::not_done;  // a read has no effect
  response.receipt = core_.receipt(read.asked);
  answer(read.part, std::move(response), false, turn);
}

// Another node may hold the version, or it was lost with the disk of the only owner that had it.
void Reads::refuse_token(const Pending& read, Turn& turn) {
  MARK(turn.recorder(), "ap.token_not_met");
  ++core_.counters.tokens_not_met;
  std::vector<NodeId> heard;
  for (const Answer& answer : read.answers) {
    if (answer.answered) heard.push_back(answer.node);
  }
  const Version found = version_of(newest_of(read));
  Response response = refuse(
      read.request, Code::token_not_met,
      fmt::format("the read token requires version {}, but the replicas that responded are behind: of {} replicas, {} "
                  "responded to {}, with {}",
                  token_text(version_of(read.seen)), read.answers.size(), names_of(heard), to_string(core_.self()),
                  found == Version{} ? "no version of the key" : "nothing newer than " + token_text(found)),
      "use another node, or omit the read token");
  response.version = found;
  response.receipt = core_.receipt(read.asked);
  response.receipt.acknowledged_by = std::move(heard);
  answer(read.part, std::move(response), false, turn);
}

void Reads::let_go(Turn& turn) {
  for (const auto& [call_id, read] : pending_) {
    answer(read.part,
           refuse(read.request, Code::wrong_node, "this node is no longer a replica of the key",
                  "refresh the cluster map and retry"),
           false, turn);
  }
  pending_.clear();
  own_disk_.clear();
}

}  // namespace rift::ap
