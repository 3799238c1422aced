#include "client/callbacks.h"

#include "base/assert.h"

namespace rift::client {
namespace {

// After so many callbacks, what they have submitted is sent.
constexpr std::size_t run_at_once_max = 32;
// After so many, the thread polls gRPC. A stream can write its next message only after that, and
// the node would idle until all callbacks have run.
constexpr std::size_t run_in_pass_max = 4 * run_at_once_max;
// With more callbacks due, the pass goes on: polling would bring answers faster than they are used.
constexpr std::size_t left_for_later_max = 1024;
// How often a callback may submit again from its answer while the client closes. Client::submit()
// promises this number.
constexpr std::size_t closing_refusals_max = 8;

}  // namespace

RequestId Callbacks::add(Client::Callback done) {
  const RequestId id(next_++);
  callbacks_.emplace(id.value(), std::move(done));
  return id;
}

bool Callbacks::run_due() {
  if (run_in_pass_ >= run_in_pass_max && ended_.size() <= left_for_later_max) return false;
  std::size_t count = 0;
  for (; !ended_.empty() && count < run_at_once_max; ++count) run_next();
  run_in_pass_ += count;
  return count > 0;
}

void Callbacks::run_next() {
  caller::Completion completion = std::move(ended_.front());
  ended_.pop_front();
  const auto it = callbacks_.find(completion.id.value());
  ASSERT(it != callbacks_.end());
  const Client::Callback done = std::move(it->second);
  callbacks_.erase(it);
  Answer reply;
  static_cast<Response&>(reply) = std::move(completion.response);
  reply.op = completion.op;
  reply.attempts = completion.attempts;
  done(std::move(reply));
}

void Callbacks::run_last() {
  // The first round answers all open operations, each later one what callbacks have submitted.
  for (std::size_t round = 0; round < 1 + closing_refusals_max; ++round) {
    for (std::size_t left = ended_.size(); left > 0; --left) run_next();
  }
}

void Callbacks::close() {
  is_closed_ = true;  // also drops what the destructors of callbacks submit
  ended_.clear();
  std::exchange(callbacks_, {}).clear();
}

}  // namespace rift::client
