#include "node/txn/txn_calls.h"

#include <algorithm>
#include <utility>

#include "base/limits.h"

namespace rift::node {
namespace {

constexpr int txn_redirects_max = 2;
// A finish outlasts a leadership transfer. Otherwise its keys would stay locked until recovery.
constexpr int finish_repeats_max = 10;
constexpr Duration finish_again_after = std::chrono::milliseconds(20);

// Router has learned from the refusal which node to ask next.
bool is_redirect(const Response& response) {
  const Code code = response.code;
  return response.outcome == Outcome::not_done &&
         (code == Code::not_leader || code == Code::no_leader || code == Code::wrong_node || code == Code::not_ready ||
          code == Code::superseded_entry);
}

bool is_finish(const Request& request) {
  const auto message = wire::decode_txn_message(request.value);
  return message && message->phase == wire::TxnPhase::finish;
}

}  // namespace

std::optional<wire::TxnReply> reply_in(const Response& response) {
  if (response.code != Code::ok || response.receipt.duplicate) return std::nullopt;
  auto reply = wire::decode_txn_reply(response.value);
  return reply ? std::optional(std::move(*reply)) : std::nullopt;
}

void TxnCalls::send(TxnCall call, ResponseCallback done) {
  if (call.message.phase == wire::TxnPhase::decide || call.message.phase == wire::TxnPhase::forget) {
    if (auto waiting = forgotten_.extract(call.partition)) call.message.forgotten = std::move(waiting.mapped().ids);
  }
  if (router_.demands(wire::Feature::bounded_commits)) {
    call.message.writers = wire::count_writers(call.message.participants);
    if (call.message.phase == wire::TxnPhase::finish)
      call.message.participants = wire::writers_named_by(call.partition, std::move(call.message.participants));
  }
  Request request;
  request.keyspace = std::move(call.keyspace);
  request.partition = call.partition;
  request.verb = Verb::two_phase;
  request.level = call.level;
  request.value = wire::encode(call.message);
  request.operands = std::move(call.part);
  request.op = call.op;
  ++open_;
  route(
      std::make_shared<Sent>(Sent{.request = std::move(request), .deadline = call.deadline, .done = std::move(done)}));
}

// Router may answer at once, or while it removes a replica. So answers wait for deliver().
void TxnCalls::route(const std::shared_ptr<Sent>& sent) {
  sent->request.budget = std::max<Duration>(sent->deadline - loop_.now().steady, std::chrono::milliseconds(1));
  router_.route(ResponseCallback([this, sent](Response response) {
                  answered_.emplace_back(sent, std::move(response));
                  loop_.schedule_round();
                }),
                sent->request);
}

void TxnCalls::deliver() {
  for (auto& [sent, response] : std::exchange(answered_, {})) {
    const Time now = loop_.now().steady;
    const bool may_repeat = is_redirect(response) && now < sent->deadline;
    if (may_repeat && ++sent->redirects <= txn_redirects_max) {
      route(sent);
    } else if (may_repeat && sent->redirects <= finish_repeats_max && is_finish(sent->request)) {
      loop_.call_at(std::min(now + finish_again_after, sent->deadline), [this, again = sent] { route(again); });
    } else {
      --open_;
      sent->done(std::move(response));
    }
  }
}

void TxnCalls::forget(const std::string& keyspace, PartitionId home, const wire::TxnId& id) {
  Forgotten& waiting = forgotten_[home];
  waiting.keyspace = keyspace;
  waiting.ids.push_back(id);
  if (waiting.ids.size() == wire::txn_forgotten_max) send_forget(keyspace, home);
}

void TxnCalls::flush_forgotten() {
  while (!forgotten_.empty()) send_forget(forgotten_.begin()->second.keyspace, forgotten_.begin()->first);
}

void TxnCalls::send_forget(const std::string& keyspace, PartitionId home) {
  send({.keyspace = keyspace,
        .partition = home,
        .message = {.phase = wire::TxnPhase::forget},
        .deadline = loop_.now().steady + limits::request_budget_default});
}

}  // namespace rift::node
