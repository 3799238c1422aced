#include "redis/outbox.h"

namespace rift::redis {
namespace {

// A piece of this size only fills its buffer. A larger buffer would hold memory that nobody counts.
constexpr std::size_t piece_bytes_soft = 64 * limits::kibi;
// This much of a larger reply counts like a whole one.
constexpr std::size_t progress_bytes = 256 * limits::kibi;

}  // namespace

EncodedReply::EncodedReply(std::string bytes, ReplyBudget& budget) {
  if (bytes.size() < shared_bytes_min) {
    own_ = std::move(bytes);
    return;
  }
  if (bytes.capacity() > bytes.size() + bytes.size() / 8) bytes.shrink_to_fit();
  AnswerReservation place = budget.hold(bytes.size());
  shared_ = std::make_shared<const Reserved>(Reserved{std::move(bytes), std::move(place)});
}

std::string no_room_error() { return std::string("REFUSED nothing was changed: ") + why_no_reply_room; }

EncodedReply encode_within(ReplyBudget& budget, const Reply& reply, Protocol protocol) {
  std::string bytes = encode(reply, protocol);
  if (bytes.size() < EncodedReply::shared_bytes_min || bytes.size() <= budget.room()) return {std::move(bytes), budget};
  budget.count_refusal();
  return EncodedReply(encode(Reply::error(no_room_error()), protocol));
}

void Outbox::count(const EncodedReply& reply) {
  unreserved_bytes_ += reply.unreserved_bytes();
  share_.resize(budget_, unreserved_bytes_);
}

void Outbox::add(EncodedReply counted) {
  ASSERT(counted.size() > 0);
  size_ += counted.size();
  reader_.set_unsent(size_);
  if (pieces_.empty() || counted.shared_ || pieces_.back().shared_) return pieces_.push_back(std::move(counted));
  std::string& last = pieces_.back().own_;
  if (last.size() >= piece_bytes_soft && last.size() + counted.size() > last.capacity())
    return pieces_.push_back(std::move(counted));
  last += counted.own_;
}

void Outbox::pop(std::size_t bytes) {
  ASSERT(!pieces_.empty());
  ASSERT(bytes <= front().size());
  if ((sent_ + bytes) / progress_bytes > sent_ / progress_bytes) reader_.note_progress();
  sent_ += bytes;
  size_ -= bytes;
  if (!front().empty()) return;
  unreserved_bytes_ -= pieces_.front().unreserved_bytes();
  pieces_.pop_front();
  sent_ = 0;
  share_.resize(budget_, unreserved_bytes_);
  reader_.note_progress();
  reader_.set_unsent(size_);
}

void Outbox::check_invariants(std::size_t waiting_bytes) const {
  std::size_t all = 0;
  std::size_t unreserved = waiting_bytes;
  for (const EncodedReply& piece : pieces_) {
    all += piece.size();
    unreserved += piece.unreserved_bytes();
  }
  ASSERT(all == sent_ + size_);
  ASSERT(unreserved == unreserved_bytes_);
  ASSERT(front().empty() == pieces_.empty());
  ASSERT(unreserved < budget_.taken() + ReplyBudget::Share::step_bytes);
}

}  // namespace rift::redis
