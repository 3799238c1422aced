// Doubt: how the SDK asks what has become of a write.
#include "base/limits.h"
#include "base/steady.h"
#include "caller/policy.h"
#include "sdk/access.h"

namespace riftkv::detail {

Doubt Doubt::about(const rift::caller::Operation& write) {
  // Nodes keep an id for twice this time at least.
  if (!write.request_id.empty()) return {write, rift::steady_now() + rift::limits::request_budget_max};
  // Whatever the level of the write, a majority can tell.
  return {{.keyspace = write.keyspace, .verb = rift::Verb::resolve, .level = rift::Level::majority, .key = write.key},
          rift::Time::max()};
}

bool Doubt::is_open(const rift::Answer& answer) {
  if (!question.request_id.empty()) return true;
  if (!question.about) question.about = answer.op;
  return question.about.has_value();
}

void Doubt::ask(rift::client::Runner& runner, Duration deadline, rift::Client::Callback done) const {
  const auto keep_unknown = [done = std::move(done)](rift::Answer answer) {
    if (!is_conclusive(rift::caller::Nature::deduplicated, answer)) answer.outcome = rift::Outcome::unknown;
    done(std::move(answer));
  };
  const Duration left = ask_until - rift::steady_now();
  if (left <= Duration::zero()) {
    return runner.answer(rift::refuse({}, rift::Code::dedup_expired, "the write is too old to retry safely"),
                         keep_unknown);
  }
  rift::caller::Operation operation = question;
  operation.deadline = std::min(deadline > Duration::zero() ? deadline : runner.deadline(), left);
  operation.sure_within = {};
  operation.retry.emplace();  // it is safe to repeat, whatever the client's policy for writes
  runner.submit(std::move(operation), keep_unknown);
}

}  // namespace riftkv::detail
