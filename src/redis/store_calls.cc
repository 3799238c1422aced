#include "redis/store_calls.h"

#include <algorithm>

#include "caller/policy.h"

namespace rift::redis {
namespace {

using caller::Nature;
using std::chrono::milliseconds;

constexpr Duration pause_min = milliseconds(5);
constexpr Duration pause_max = milliseconds(100);
// A leader that has gone silent must not use up the whole time of a request that can be repeated.
constexpr Duration attempt_max = milliseconds(1200);

Nature nature_of(const Request& request) {
  if (request.op) return Nature::deduplicated;
  // A txn without an operation id changes nothing.
  return is_write(request.verb) && request.verb != Verb::txn ? Nature::plain : Nature::read;
}

bool is_worth_repeating(Nature nature, const Response& response) {
  const caller::Next next = caller::judge(nature, response);
  return next == caller::Next::redirect || next == caller::Next::back_off || response.code == Code::wrong_node;
}

}  // namespace

void StoreCalls::send(Request request, Time deadline, Done done, GivesUp gives_up) {
  attempt(
      {.request = std::move(request), .deadline = deadline, .done = std::move(done), .gives_up = std::move(gives_up)});
}

void StoreCalls::attempt(Open open) {
  const Duration left = std::max(open.deadline - now_.steady, pause_min);
  open.request.id = RequestId(++last_id_);
  open.request.budget = nature_of(open.request) == Nature::plain ? left : std::min(left, attempt_max);
  if (open.request.op) open.request.op->retry = open.is_in_doubt;
  outgoing_.push_back(open.request);
  open_.emplace(last_id_, std::move(open));
}

void StoreCalls::watch(Request request, std::function<bool(const Response&)> each) {
  request.id = RequestId(++last_id_);
  watches_[request.id] = std::move(each);
  outgoing_.push_back(std::move(request));
}

void StoreCalls::on_response(Response response) {
  if (const auto watcher = watches_.find(response.id); watcher != watches_.end()) {
    if (watcher->second(response) && response.more) return;
    if (response.more) cancelled_.push_back(response.id);
    watches_.erase(watcher);
    return;
  }
  auto found = open_.extract(response.id.value());
  if (found.empty()) return;
  Open& open = found.mapped();
  const Nature nature = nature_of(open.request);
  if (nature == Nature::read && response.receipt.degraded && response.receipt.asked != Level::one)
    response = refuse(response.id, Code::level_unreachable,
                      "too few replicas have the value for this consistency level, so a later read might not see it");
  if (caller::is_conclusive(nature, response)) return open.done(std::move(response));
  open.is_in_doubt = nature != Nature::read && (open.is_in_doubt || response.outcome == Outcome::unknown);
  open.pause = std::clamp(open.pause * 2, pause_min, pause_max);
  const Time again = now_.steady + open.pause;
  const bool gives_up = !open.is_in_doubt && open.gives_up && open.gives_up(response);
  if (!gives_up && is_worth_repeating(nature, response) && again + pause_max < open.deadline)
    return call_at(again, [this, waiting = std::move(open)]() mutable { attempt(std::move(waiting)); });
  if (open.is_in_doubt && response.outcome == Outcome::not_done)
    response.why = "an earlier attempt may have taken effect; the last one was refused: " + response.why;
  response.outcome = open.is_in_doubt ? Outcome::unknown : Outcome::not_done;
  open.done(std::move(response));
}

void StoreCalls::run_timers() {
  while (next_timer() <= now_.steady) timers_.extract(timers_.begin()).mapped()();
}

Request read_request(const std::string& keyspace, const std::vector<Bytes>& keys, Level level) {
  Request request;
  request.keyspace = keyspace;
  request.verb = Verb::multi_get;
  request.level = level;
  request.key = keys.front();
  for (const Bytes& key : keys) request.operands.ensure().then_steps.push_back({.key = key});
  return request;
}

}  // namespace rift::redis
