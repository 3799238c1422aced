// Session: the way of a reply from its command to the listener.
#include "redis/limits.h"
#include "redis/session.h"

namespace rift::redis {
namespace {

// While the budget is tight. It still lets the small replies of a pipeline share a round.
constexpr std::size_t tight_unsent_bytes_soft = 8 * limits::kibi;

}  // namespace

void Session::answer(const Reply& reply) {
  EncodedReply encoded = encode_within(budget(), reply, settings_.protocol);
  outbox_.count(encoded);
  if (replies_.empty()) return outbox_.add(std::move(encoded));
  const std::size_t weight = 1 + encoded.size() / bytes_per_weight;
  weight_ += weight;
  replies_.push_back({.reply = std::move(encoded), .weight = weight});
}

// Returns the function that fills the slot. It may outlive the session.
std::function<void(EncodedReply)> Session::reserve(Slot slot) {
  weight_ += slot.weight;
  replies_.push_back(std::move(slot));
  return [weak = weak_from_this(), number = first_reply_ + replies_.size() - 1](EncodedReply reply) {
    const auto self = weak.lock();
    if (!self) return;
    ASSERT(number >= self->first_reply_);
    Slot& filled = self->replies_[number - self->first_reply_];
    ASSERT(!filled.reply);
    self->last_reply_bytes_ = reply.size();
    self->outbox_.count(reply);
    filled.reply = std::move(reply);
    self->wake();
  };
}

// For a command that lets no later one begin.
std::function<void(const Reply&)> Session::reserve_alone() {
  return [fill = reserve({.weight = weight_max}), &memory = budget(),
          protocol = settings_.protocol](const Reply& reply) { fill(encode_within(memory, reply, protocol)); };
}

void Session::pass_on_replies() {
  for (; !replies_.empty() && replies_.front().reply; replies_.pop_front(), ++first_reply_) {
    Slot& first = replies_.front();
    if (first.writes && first.reads) outbox_.reader().note_write_result();
    outbox_.add(std::move(*first.reply));
    weight_ -= first.weight;
  }
}

bool Session::has_much_to_read() const {
  return unsent_bytes() >= unsent_bytes_soft || (unsent_bytes() >= tight_unsent_bytes_soft && budget().is_tight());
}

bool Session::on_sent(std::size_t bytes) {
  outbox_.pop(bytes);
  const bool may_go_on = bytes > 0 && next_ && weight_ < weight_max && !has_much_to_read() && !is_awake_;
  if (may_go_on) wake();
  return may_go_on;
}

std::string Session::take_output() {
  std::string all;
  for (; !output().empty(); on_sent(output().size())) all += output();
  return all;
}

void Session::drop_if_too_slow() {
  if (outbox_.reader().is_too_slow()) drop();
}

void Session::drop() {
  if (!std::exchange(*is_overrun_, true)) budget().count_refusal();
  wake();
}

void Session::check_invariants() const {
  std::size_t weight = 0;
  std::size_t waiting_bytes = 0;
  for (const Slot& slot : replies_) {
    weight += slot.weight;
    if (slot.reply) waiting_bytes += slot.reply->unreserved_bytes();
  }
  ASSERT(weight == weight_);
  outbox_.check_invariants(waiting_bytes);
  ASSERT(replies_.empty() || !replies_.front().reply);
  // A command waits only for something that will wake the session.
  ASSERT(!next_ || !replies_.empty() || unsent_bytes() > 0 || is_closing_ || is_overrun());
  ASSERT(subscriptions() <= subscriptions_max);
}

}  // namespace rift::redis
