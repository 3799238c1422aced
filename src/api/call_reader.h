// A gRPC call as a reader of the node's ReplyBudget. If its client is too slow, the call is
// cancelled. If that does not end it, the client is not reading its socket either, and loses the
// connection. Used on the polling thread.
#pragma once

#include <optional>

#include "api/calls.h"

namespace grpc {
class ServerContext;
}

namespace rift::api {

class CallReader {
 public:
  // Both must outlive it.
  CallReader(const Context& context, grpc::ServerContext& call);

  // An answer begins to wait for the client.
  void add(const AdmittedAnswer& answer);
  // The same for a message without a reservation.
  void add(std::size_t bytes);
  // An answer that was added goes into the message that is being written.
  void begin_write(AdmittedAnswer& answer);
  // gRPC has written that message.
  void end_write();

 private:
  void report();
  bool waits_for_the_node();
  void drop_if_too_slow();

  const Context& context_;
  grpc::ServerContext& call_;
  std::string peer_;  // gRPC forgets it when the call is cancelled, also by its deadline
  struct Sizes {
    std::size_t all = 0;
    std::size_t unreserved = 0;  // of answers that are too small for a reservation of their own
    void add(const AdmittedAnswer& answer);
  };
  Sizes unsent_;
  Sizes writing_;  // a part of unsent_
  std::vector<AnswerReservation> writing_places_;
  ReplyBudget::Share share_;           // for unsent_.unreserved
  std::uint64_t delivered_bytes_ = 0;  // of the connection, at the last extension
  std::uint64_t polls_ = 0;            // of the loop, at the last extension
  int extensions_ = 0;                 // of the patience, since the last written message
  std::optional<Time> cancelled_at_;
  // A notification may arrive after the call has ended.
  const std::shared_ptr<CallReader*> self_ = std::make_shared<CallReader*>(this);
  ReplyBudget::Reader reader_;
};

// The answer to a txn cannot be refused, because the txn may have deleted the values in it. So this
// holds room for them before it runs. Returns null for other requests. Errors: overloaded.
Result<AnswerReservation> reserve_answer(ReplyBudget& budget, const Request& request);

}  // namespace rift::api
