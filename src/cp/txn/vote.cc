#include "cp/txn/vote.h"

#include "cp/apply/execute.h"

namespace rift::cp {
namespace {

wire::TxnTrial to_trial(Applied tried) {
  wire::TxnTrial trial{.code = tried.code, .why = std::string(tried.why)};
  if (tried.results) trial.items = std::move(tried.results->items);
  if (tried.code == Code::ok) return trial;
  trial.failed_step = static_cast<std::uint32_t>(trial.items.size());
  trial.items = {Item{.found = tried.found, .value = tried.value, .version = tried.version}};
  return trial;
}

std::size_t trial_bytes(const wire::TxnTrial& trial) {
  std::size_t bytes = 0;
  for (const Item& item : trial.items) bytes += item.key.size() + item.value.size();
  return bytes;
}

Result<bool> compares_hold(const Operands& part, const State& state, Turn& turn) {
  for (const auto& [key, condition] : part.compares) {
    const auto value = TRY(state.read(key, turn));
    const bool asks_since = condition.kind == Condition::Kind::absent && condition.version != 0;
    if (!holds(condition, value) || (asks_since && value && value->modify_revision >= Revision(condition.version)))
      return false;
  }
  return true;
}

}  // namespace

Result<wire::TxnReply> vote(const wire::TxnRecord& intent, wire::TxnBranch only, State& state, Turn& turn) {
  const Operands& part = intent.part;
  wire::TxnReply reply{.index = intent.index};
  if (part.is_bulk) {
    Applied tried = TRY(try_bulk(part, state, turn));
    reply.holds = tried.code != Code::ok || tried.results->succeeded;
    reply.then_trial = to_trial(std::move(tried));
    reply.else_trial.emplace();
    return reply;
  }
  reply.holds = TRY(compares_hold(part, state, turn));
  if (reply.holds && only != wire::TxnBranch::else_steps)
    reply.then_trial = to_trial(TRY(try_steps(part.then_steps, state, turn)));
  reply.else_trial = to_trial(TRY(try_steps(part.else_steps, state, turn)));
  if (reply.then_trial && trial_bytes(*reply.then_trial) + trial_bytes(*reply.else_trial) > txn_answer_bytes_max) {
    MARK(turn.recorder(), "cp.txn_vote_split");
    reply.else_trial.reset();
  }
  return reply;
}

}  // namespace rift::cp
