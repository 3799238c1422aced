// The replies that wait for one client, and their part of the node's ReplyBudget.
#pragma once

#include <list>
#include <memory>
#include <string>

#include "kv/reply_budget.h"
#include "redis/reply.h"

namespace rift::redis {

// The bytes of a reply. A large one holds its own memory in the budget, and its copies share both.
// So a message costs the same for a thousand subscribers as for one.
class EncodedReply {
 public:
  static constexpr std::size_t shared_bytes_min = 16 * limits::kibi;

  EncodedReply() = default;
  explicit EncodedReply(std::string small) : own_(std::move(small)) {}
  EncodedReply(std::string bytes, ReplyBudget& budget);

  ByteView view() const { return shared_ ? shared_->bytes : own_; }
  std::size_t size() const { return view().size(); }
  std::size_t unreserved_bytes() const { return own_.size(); }

 private:
  friend class Outbox;
  struct Reserved {
    std::string bytes;
    AnswerReservation place;
  };
  std::string own_;
  std::shared_ptr<const Reserved> shared_;
};

// The error for a command that has changed nothing, because the budget has no room for its reply.
std::string no_room_error();
// For a command that changes nothing. A large reply without room becomes that error.
EncodedReply encode_within(ReplyBudget& budget, const Reply& reply, Protocol protocol);

class Outbox {
 public:
  Outbox(ReplyBudget& budget, std::function<void()> on_slow) : budget_(budget), reader_(budget, std::move(on_slow)) {}

  // Counts a reply from the time that it exists. It may have to wait for earlier ones until add().
  void count(const EncodedReply& reply);
  void add(EncodedReply counted);
  // The next bytes to send; empty: none.
  ByteView front() const { return pieces_.empty() ? ByteView() : pieces_.front().view().substr(sent_); }
  void pop(std::size_t bytes);

  std::size_t size() const { return size_; }
  ReplyBudget::Reader& reader() { return reader_; }
  // `waiting_bytes` are the unreserved ones of the replies that are counted, but not added.
  void check_invariants(std::size_t waiting_bytes) const;

 private:
  ReplyBudget& budget_;
  std::list<EncodedReply> pieces_;  // small replies are joined, so that they share a system call
  std::size_t sent_ = 0;            // of the first piece
  std::size_t size_ = 0;
  std::size_t unreserved_bytes_ = 0;
  ReplyBudget::Share share_;  // for those
  ReplyBudget::Reader reader_;
};

}  // namespace rift::redis
