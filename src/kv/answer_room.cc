#include "kv/answer_room.h"

#include <fmt/format.h>

#include "kv/weight.h"

namespace rift {
namespace {

// Smaller answers are not counted: the limit on open requests bounds their number.
constexpr std::size_t counted_bytes_min = limits::kibi;

}  // namespace

AnswerReservation AnswerRoom::hold(std::size_t bytes) {
  if (bytes < counted_bytes_min) return {};
  taken_->fetch_add(bytes, std::memory_order_relaxed);
  return {taken_.get(), [taken = taken_, bytes](const void*) { taken->fetch_sub(bytes, std::memory_order_relaxed); }};
}

AdmittedAnswer AnswerRoom::admit(Response response) {
  const std::size_t bytes = weight(response);
  AdmittedAnswer answer{.response = std::move(response)};
  const bool has_room = bytes < counted_bytes_min || taken() + bytes <= bytes_max_;
  if (!has_room && answer.response.more) {
    answer.is_denied = true;
  } else if (!has_room && may_be_refused(answer.response)) {
    answer.response = refuse_for_room(
        answer.response, fmt::format("more than {} bytes of responses are queued on this node", bytes_max_));
  } else {
    answer.place = hold(bytes);
  }
  return answer;
}

bool may_be_refused(const Response& response) {
  const bool is_bare = response.value.empty() && !response.results;
  return !is_bare && (response.receipt.read_path != ReadPath::none || response.outcome == Outcome::not_done);
}

Response refuse_for_room(const Response& response, const std::string& why) {
  Response refusal = refuse(response.id, Code::overloaded, why,
                            "request fewer or smaller values at a time, and read the pending responses");
  refusal.receipt.asked = response.receipt.asked;
  refusal.receipt.served_by = response.receipt.served_by;
  refusal.receipt.leader = response.receipt.leader;
  refusal.receipt.epoch = response.receipt.epoch;
  refusal.receipt.map_age = response.receipt.map_age;
  return refusal;
}

}  // namespace rift
