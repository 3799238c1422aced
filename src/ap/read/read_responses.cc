#include "ap/read/read_responses.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "ap/storage/states.h"
#include "ap/write/quorum.h"
#include "base/node_list.h"
#include "kv/token.h"

namespace rift::ap {
namespace {

std::string why_timed_out(const PendingRead& read) {
  const ReadQuorum& quorum = read.quorum();
  if (const auto few = quorum.unheard_region()) {
    return fmt::format("{} of the replicas in {} responded in time, but level {} needs {}", few->counted, few->region,
                       to_string(quorum.level()), few->needed);
  }
  if (read.phase() == PendingRead::Phase::repair) {
    return fmt::format("read repair reached only {} of the {} replicas that level {} needs", quorum.holders(),
                       quorum.needed(), to_string(quorum.level()));
  }
  // With enough answers, the newest version is either still to be fetched, or only in this node's
  // memory and not yet on its disk.
  if (read.phase() == PendingRead::Phase::fetch || quorum.counted() >= quorum.needed())
    return "timed out while fetching the newest version from another replica";
  return fmt::format("fewer than {} replicas responded in time, too few for level {}", quorum.needed(),
                     to_string(quorum.level()));
}

std::string why_hopeless(const Core& core, const ReadQuorum& quorum) {
  std::vector<NodeId> behind;
  for (const ReadQuorum::Answer& answer : quorum.answers()) {
    if (answer.catching_up) behind.push_back(answer.node);
  }
  if (const auto few = quorum.hopeless_region()) {
    return fmt::format("{} lost data of {} and must catch up first: level {} needs {} of the replicas in {}",
                       names_of(behind), core.options.name, to_string(quorum.level()), few->needed, few->region);
  }
  return fmt::format(
      "{} lost data of {} and must catch up first: only {} of {} replicas can respond to {}, but level {} needs {}",
      names_of(behind), core.options.name, quorum.may_be_counted(), quorum.answers().size(), to_string(core.self()),
      to_string(quorum.level()), quorum.needed());
}

std::string why_degraded(const ReadQuorum& quorum) {
  if (is_regional(quorum.level())) {
    return fmt::format("too few replicas for level {} have this value; a later read may return an older version",
                       to_string(quorum.level()));
  }
  return fmt::format(
      "only {} of the {} replicas that level {} needs have this value; a later read may return an older version",
      quorum.holders(), quorum.needed(), to_string(quorum.level()));
}

}  // namespace

// The writer has set the time of expiry. It is compared with this node's time, corrected by the
// clock's known offset.
bool has_expired(const Core& core, const causal::Envelope& envelope, const Now& now) {
  if (envelope.expiry == WallTime()) return false;
  return core.placement.time_of(envelope.stamp.hlc, now) >= envelope.expiry;
}

Response ReadResponses::with_value(RequestId request, ByteView key,
                                   const std::optional<causal::Envelope>& envelope) const {
  Response response;
  response.id = request;
  if (!envelope) return response;
  // An absent key may have a version: that of its delete, or of the value that has expired.
  response.version = version_of(envelope->stamp);
  if (has_expired(core_, *envelope, now_)) return response;
  Item item;
  const auto filled =
      fill_item(item, *envelope, core_.placement.keyspace().merge, {.partition = core_.options.partition, .key = key});
  if (!filled) {
    response = refuse(request, Code::not_ready, filled.error().detail, "use another replica");
    return response;
  }
  response.found = item.found;
  response.value = std::move(item.value);
  response.collection = std::move(item.collection);
  if (envelope->expiry != WallTime()) response.ttl = std::max<Duration>(envelope->expiry - now_.wall, Duration(1));
  return response;
}

Response ReadResponses::from_own_copy(const Request& request, const Slot& slot) const {
  Response response = with_value(request.id, request.key, slot.held);
  response.receipt = core_.receipt(Level::one);
  response.receipt.reached = Level::one;
  response.receipt.read_path = ReadPath::local;
  core_.acknowledge(response.receipt, core_.self());
  return response;
}

Response ReadResponses::out_of_memory(RequestId request) const {
  return refuse(request, Code::overloaded,
                fmt::format("too many pending reads: they hold {} bytes of values on {}",
                            core_.options.waiting_reads->bytes_max(), to_string(core_.self())),
                "retry with fewer concurrent reads or smaller values");
}

Response ReadResponses::done(const PendingRead& read) const {
  const ReadTerms& terms = read.terms();
  const ReadQuorum& quorum = read.quorum();
  Response response = with_value(terms.request, terms.key, quorum.best());
  Receipt& receipt = response.receipt;
  receipt = core_.receipt(terms.asked);
  receipt.reached = quorum.level();
  // If a newer version is known but its value has not arrived, this copy speaks for no other
  // owner.
  const bool is_stale = read.phase() == PendingRead::Phase::fetch;
  if (is_stale) response.why = "another replica has a newer version, but did not send it in time";
  for (const ReadQuorum::Answer& answer : quorum.answers()) {
    const bool is_joining = core_.placement.joins(answer.node) && quorum.level() != Level::one && answer.answered;
    if (!is_stale && (quorum.counts(answer) || is_joining)) core_.acknowledge(receipt, answer.node);
  }
  receipt.read_path = read.has_repaired() && terms.write_back ? ReadPath::quorum_repaired : ReadPath::quorum;
  // At ONE, the client gets what is known even if no owner's answer counts toward the level.
  receipt.degraded = quorum.level() == Level::one && receipt.acknowledged_by.empty();
  if (receipt.degraded) core_.acknowledge(receipt, core_.self());
  return response;
}

// The value is the newest that a majority knows, but too few owners hold it: a later read may
// still return an older one.
Response ReadResponses::degraded(const PendingRead& read) const {
  const ReadTerms& terms = read.terms();
  const ReadQuorum& quorum = read.quorum();
  Response response = with_value(terms.request, terms.key, quorum.best());
  response.why = why_degraded(quorum);
  Receipt& receipt = response.receipt;
  receipt = core_.receipt(terms.asked);
  receipt.reached = level_reached(quorum.holders(), core_.placement.copies());
  if (!quorum.next_owners_hold_winner(receipt.reached) || is_regional(quorum.level())) receipt.reached = Level::one;
  receipt.degraded = true;
  receipt.read_path = ReadPath::quorum;
  for (const ReadQuorum::Answer& answer : quorum.answers()) {
    if (quorum.holds_winner(answer)) core_.acknowledge(receipt, answer.node);
  }
  return response;
}

Response ReadResponses::timed_out(const PendingRead& read) const {
  const bool is_unrepaired = read.phase() == PendingRead::Phase::repair;
  Response response = refuse(read.terms().request, Code::timeout, why_timed_out(read),
                             is_unrepaired ? "retry" : "retry, or use a lower consistency level");
  response.outcome = Outcome::not_done;  // a read has no effect
  response.receipt = core_.receipt(read.terms().asked);
  return response;
}

Response ReadResponses::hopeless(const PendingRead& read) const {
  const RequestId request = read.terms().request;
  Response response =
      refuse(request, Code::level_unreachable, why_hopeless(core_, read.quorum()),
             "retry, or use a lower consistency level; `rift status` shows when the replicas have caught up");
  if (read.quorum().is_own_copy_damaged()) response = core_.refuse_damaged(request);
  response.receipt = core_.receipt(read.terms().asked);
  return response;
}

// Another node may hold the version, or it was lost with the disk of the only owner that had it.
Response ReadResponses::token_not_met(const PendingRead& read) const {
  const ReadQuorum& quorum = read.quorum();
  std::vector<NodeId> heard;
  for (const ReadQuorum::Answer& answer : quorum.answers()) {
    if (answer.answered) heard.push_back(answer.node);
  }
  const Version found = version_of(quorum.newest());
  const std::string why = fmt::format(
      "the read token requires version {}, but the replicas that responded are behind: of {} replicas, {} "
      "responded to {}, with {}",
      token_text(version_of(quorum.seen())), quorum.answers().size(), names_of(heard), to_string(core_.self()),
      found == Version{} ? "no version of the key" : "nothing newer than " + token_text(found));
  Response response =
      refuse(read.terms().request, Code::token_not_met, why, "use another node, or omit the read token");
  response.version = found;
  response.receipt = core_.receipt(read.terms().asked);
  response.receipt.acknowledged_by = std::move(heard);
  return response;
}

}  // namespace rift::ap
