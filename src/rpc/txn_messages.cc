#include "rpc/txn_messages.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/limits.h"
#include "riftkv/v1/kv.pb.h"

namespace rift::rpc {

namespace v1 = riftkv::v1;

std::uint64_t to_ms(Duration duration) { return static_cast<std::uint64_t>((duration.count() + 999'999) / 1'000'000); }

Duration to_ttl(std::uint64_t ttl_ms) {
  constexpr std::uint64_t ttl_ms_max = static_cast<std::uint64_t>(limits::ttl_max.count()) / 1'000'000;
  return std::chrono::milliseconds(std::min(ttl_ms, ttl_ms_max + 1));
}

void fill(const Condition& condition, v1::Condition& message) {
  switch (condition.kind) {
    case Condition::Kind::none:
      return;
    case Condition::Kind::absent:
      message.mutable_absent();
      return;
    case Condition::Kind::version:
      message.set_version(condition.version);
      return;
    case Condition::Kind::value:
      message.set_value(condition.value.data(), condition.value.size());
      return;
    case Condition::Kind::exists:
      message.mutable_exists();
      return;
    case Condition::Kind::created:
      message.set_created(condition.version);
      return;
    case Condition::Kind::less_than:
      message.set_less_than(condition.number);
      return;
    case Condition::Kind::at_most:
      message.set_at_most(condition.number);
      return;
    case Condition::Kind::greater_than:
      message.set_greater_than(condition.number);
      return;
    case Condition::Kind::at_least:
      message.set_at_least(condition.number);
      return;
  }
}

Condition to_condition(v1::Condition& message) {
  Condition condition;
  if (message.has_absent()) condition.kind = Condition::Kind::absent;
  if (message.has_version()) {
    condition.kind = Condition::Kind::version;
    condition.version = message.version();
  }
  if (message.has_value()) {
    condition.kind = Condition::Kind::value;
    condition.value = Bytes(std::move(*message.mutable_value()));
  }
  if (message.has_exists()) condition.kind = Condition::Kind::exists;
  if (message.has_created()) {
    condition.kind = Condition::Kind::created;
    condition.version = message.created();
  }
  if (message.has_less_than()) return number_condition(Condition::Kind::less_than, message.less_than());
  if (message.has_at_most()) return number_condition(Condition::Kind::at_most, message.at_most());
  if (message.has_greater_than()) return number_condition(Condition::Kind::greater_than, message.greater_than());
  if (message.has_at_least()) return number_condition(Condition::Kind::at_least, message.at_least());
  return condition;
}

namespace {

// validate() has checked the verbs of all steps.
void fill_step(const Step& step, v1::Step& message) {
  message.set_key(step.key.data(), step.key.size());
  if (step.verb == Verb::get) message.mutable_get();
  if (step.verb == Verb::del) message.mutable_delete_();
  if (step.verb == Verb::put) {
    message.mutable_put()->set_value(step.value.data(), step.value.size());
    message.mutable_put()->set_ttl_ms(to_ms(step.ttl));
  }
  if (step.verb == Verb::increment) {
    message.mutable_increment()->set_delta(step.delta);
    message.mutable_increment()->set_ttl_ms(to_ms(step.ttl));
  }
}

// A step without a verb becomes one that validate() rejects.
Step to_step(v1::Step& message) {
  Step step;
  step.key = Bytes(std::move(*message.mutable_key()));
  switch (message.verb_case()) {
    case v1::Step::kGet:
      step.verb = Verb::get;
      return step;
    case v1::Step::kPut:
      step.verb = Verb::put;
      step.value = Bytes(std::move(*message.mutable_put()->mutable_value()));
      step.ttl = to_ttl(message.put().ttl_ms());
      return step;
    case v1::Step::kDelete:
      step.verb = Verb::del;
      return step;
    case v1::Step::kIncrement:
      step.verb = Verb::increment;
      step.delta = message.increment().delta();
      step.ttl = to_ttl(message.increment().ttl_ms());
      return step;
    case v1::Step::VERB_NOT_SET:
      break;
  }
  step.verb = Verb::resolve;
  return step;
}

}  // namespace

void fill(const Operands& operands, v1::TxnOperation& message) {
  for (const Compare& compare : operands.compares) {
    v1::Compare& out = *message.add_compares();
    out.set_key(compare.key.data(), compare.key.size());
    fill(compare.condition, *out.mutable_condition());
  }
  for (const Step& step : operands.then_steps) fill_step(step, *message.add_then_steps());
  for (const Step& step : operands.else_steps) fill_step(step, *message.add_else_steps());
}

Result<void> take_txn(v1::TxnOperation& message, Request& request) {
  const int total = message.compares_size() + message.then_steps_size() + message.else_steps_size();
  const bool only_gets = std::count_if(message.then_steps().begin(), message.then_steps().end(),
                                       [](const v1::Step& step) { return step.has_get(); }) == total;
  const std::size_t most = only_gets ? txn_gets_max : limits::txn_operations_max;
  if (static_cast<std::size_t>(total) > most)
    return fail(Code::too_large, fmt::format("the request has {} operations, the limit is {}", total, most));
  request.verb = Verb::txn;
  Operands& operands = request.operands.ensure();
  for (v1::Compare& compare : *message.mutable_compares()) {
    operands.compares.push_back(Compare{.key = Bytes(std::move(*compare.mutable_key())),
                                        .condition = to_condition(*compare.mutable_condition())});
  }
  for (v1::Step& step : *message.mutable_then_steps()) operands.then_steps.push_back(to_step(step));
  for (v1::Step& step : *message.mutable_else_steps()) operands.else_steps.push_back(to_step(step));
  return {};
}

}  // namespace rift::rpc
