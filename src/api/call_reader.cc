#include "api/call_reader.h"

#include <grpcpp/server_context.h>

#include "base/steady.h"
#include "kv/weight.h"

namespace rift::api {
namespace {

constexpr Duration cancel_patience = std::chrono::milliseconds(500);
// The client may read all of its calls but this one.
constexpr int extensions_max = 30;
constexpr std::uint64_t extension_bytes_min = 256 * limits::kibi;

bool is_write_result(const Response& response) {
  return response.results && !response.more && !may_be_refused(response);
}

}  // namespace

CallReader::CallReader(const Context& context, grpc::ServerContext& call)
    : context_(context),
      call_(call),
      reader_(*context.answers, [mailbox = context.loop->mailbox(), weak = std::weak_ptr(self_)] {
        mailbox->post([weak] {
          if (const auto self = weak.lock()) (*self)->drop_if_too_slow();
        });
      }) {}

void CallReader::Sizes::add(const AdmittedAnswer& answer) {
  const std::size_t bytes = weight(answer.response);
  all += bytes;
  if (!answer.place) unreserved += bytes + sizeof(AdmittedAnswer);
}

void CallReader::add(const AdmittedAnswer& answer) {
  unsent_.add(answer);
  if (is_write_result(answer.response)) reader_.note_write_result();
  report();
}

void CallReader::add(std::size_t bytes) {
  unsent_.all += bytes;
  unsent_.unreserved += bytes;
  report();
}

void CallReader::begin_write(AdmittedAnswer& answer) {
  writing_.add(answer);
  if (answer.place) writing_places_.push_back(std::move(answer.place));
}

void CallReader::end_write() {
  ASSERT(writing_.all <= unsent_.all);
  ASSERT(writing_.unreserved <= unsent_.unreserved);
  unsent_.all -= writing_.all;
  unsent_.unreserved -= writing_.unreserved;
  extensions_ = 0;
  writing_ = {};
  writing_places_.clear();
  reader_.note_progress();
  report();
}

void CallReader::report() {
  if (peer_.empty()) peer_ = call_.peer();
  share_.resize(*context_.answers, unsent_.unreserved);
  reader_.set_unsent(std::max(unsent_.all, unsent_.unreserved));
}

// The calls of a connection take turns, so none of them may finish for long although the client
// reads. Nor is the client to blame while this thread is too busy to serve its socket. The first
// look only begins the measurement.
bool CallReader::waits_for_the_node() {
  if (context_.answers->is_exceeded() || ++extensions_ > extensions_max) return false;
  const std::uint64_t before = std::exchange(delivered_bytes_, context_.sockets->delivered_bytes(peer_));
  const bool was_served = std::exchange(polls_, context_.loop->polls()) != context_.loop->polls();
  return extensions_ == 1 || !was_served || delivered_bytes_ >= before + extension_bytes_min;
}

void CallReader::drop_if_too_slow() {
  if (!reader_.is_too_slow()) return;
  if (!cancelled_at_) {
    if (waits_for_the_node()) return reader_.note_progress();
    cancelled_at_ = steady_now();
    context_.answers->count_refusal();
    call_.TryCancel();
  } else if (steady_now() - *cancelled_at_ >= cancel_patience) {
    context_.sockets->shut_down(peer_);
  }
}

Result<AnswerReservation> reserve_answer(ReplyBudget& budget, const Request& request) {
  if (request.verb != Verb::txn) return AnswerReservation();
  const std::size_t bytes = weight_in_flight(request) - rift::footprint(request);
  if (bytes <= budget.room()) return budget.hold(bytes);
  budget.count_refusal();
  return fail(Code::overloaded, why_no_reply_room);
}

}  // namespace rift::api
