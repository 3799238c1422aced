// The part of Coordinator that answers the client.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "node/txn/coordinator.h"

namespace rift::node {
namespace {

// Other codes would make the client avoid a node, or doubt an outcome that is certain.
Code code_for_client(Code refusal) {
  const bool is_apt = refusal == Code::overloaded || refusal == Code::disk_full || refusal == Code::level_unreachable ||
                      refusal == Code::invalid || refusal == Code::too_large;
  return is_apt ? refusal : Code::no_leader;
}

}  // namespace

void Coordinator::refuse(Code code, std::string why, std::string hint) {
  answer(rift::refuse({}, code, std::move(why), std::move(hint)));
}

// The dedup window speaks about the client's operation. Any other refusal ends only this request,
// which has had no effect.
void Coordinator::pass_on(Refusal refusal) {
  Response& response = refusal.response;
  const bool is_of_window = response.receipt.duplicate || response.code == Code::dedup_expired ||
                            (response.code == Code::overloaded && response.outcome == Outcome::unknown);
  if (is_of_window) return answer(std::move(response));
  const bool is_silent = response.outcome != Outcome::not_done;
  refuse(code_for_client(response.code),
         fmt::format("this attempt was aborted, because its coordinator could not get the agreement of {}: {}",
                     txn_.parts()[refusal.part].name, is_silent ? "no vote arrived in time" : response.why),
         is_silent ? "retry" : response.hint);
}

void Coordinator::answer_decided() {
  Response response = txn_.answer();
  response.receipt = receipt_;
  response.receipt.reached = std::min(attempt_.reached, receipt_.reached, is_weaker);
  if (response.code == Code::ok && is_weaker(response.receipt.reached, request_.level))
    response.why = "the transaction is committed, but not every voter acknowledged it in time";
  answer(std::move(response));
}

void Coordinator::answer(Response response) {
  if (std::exchange(has_answered_, true)) return;
  shared_.held_bytes -= held_bytes_;
  shared_.counters.add(response.outcome == Outcome::done       ? NodeCounter::txn_done
                       : response.outcome == Outcome::not_done ? NodeCounter::txn_not_done
                                                               : NodeCounter::txn_unknown);
  Receipt& receipt = response.receipt;
  receipt.asked = request_.level;
  // Clients take the leader and the read token for those of the partition that they have addressed.
  if (txn_.parts()[txn_.home()].partition != request_.partition && receipt.index != LogIndex()) {
    const auto routed = std::ranges::find(txn_.parts(), request_.partition, &SplitTxn::Part::partition);
    receipt.index = routed->vote ? routed->vote->index : LogIndex();
    for (const TxnPart& part : response.results ? response.results->parts : std::vector<TxnPart>()) {
      if (part.partition == request_.partition) receipt.index = part.index;
    }
    receipt.leader = {};
    receipt.term = {};
  }
  response.id = request_.id;
  shared_.router.on_reply(std::move(response), true);
  shared_.loop.schedule_round();
}

void Coordinator::note(const Response& response, std::size_t part, std::string_view what) {
  if (!shared_.router.meter().takes_notes()) return;
  const std::string text = fmt::format("{} {}", txn_.parts()[part].name, what);
  shared_.router.on_note({request_.id, response.receipt.served_by, text});
}

void Coordinator::hold(std::size_t bytes) {
  held_bytes_ += bytes;
  shared_.held_bytes += bytes;
}

}  // namespace rift::node
