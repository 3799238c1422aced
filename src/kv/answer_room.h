// Bounds the memory that a node spends on answers that wait for their clients, from the shard's
// reply until gRPC has written them.
//
// The size of an answer is known only after the read. If there is no room then, the read is
// refused: it had no effect and can be repeated. The answer to a write that took effect is always
// admitted.
//
// The shard's thread reserves the memory; any thread may release it, by dropping the answer. ap
// reads use a second AnswerRoom for the values that they hold while they wait for other owners
// (ap/read/reads.h).
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "base/limits.h"
#include "kv/request.h"

namespace rift {

constexpr std::size_t answer_bytes_max = 256 * limits::mebi;            // per node
constexpr std::size_t connection_answer_bytes_max = 16 * limits::mebi;  // per client stream
// Per node, for values that ap reads hold while they wait for other owners.
constexpr std::size_t waiting_read_bytes_max = 64 * limits::mebi;
static_assert(connection_answer_bytes_max >= 4 * limits::connection_in_flight_bytes_max);

using AnswerReservation = std::shared_ptr<const void>;

// An answer on its way to its client, with the memory reserved for it.
struct AdmittedAnswer {
  Response response;
  AnswerReservation place{};  // null: the answer is small, or is_denied
  bool is_denied = false;     // there is no room for this answer to a watch, which must end
};

class AnswerRoom {
 public:
  explicit AnswerRoom(std::size_t bytes_max = answer_bytes_max) : bytes_max_(bytes_max) {}

  // Reserves memory for the answer. Without room, the answer to a read becomes a refusal. An
  // answer to a watch, after which more follow, stays as it is and is marked is_denied.
  AdmittedAnswer admit(Response response);
  // Reserves memory even if there is no room. Returns null if `bytes` is too small to be counted.
  AnswerReservation hold(std::size_t bytes);
  bool is_full() const { return taken() >= bytes_max_; }
  std::size_t bytes_max() const { return bytes_max_; }
  std::size_t taken() const { return taken_->load(std::memory_order_relaxed); }

 private:
  const std::size_t bytes_max_;
  // Shared, because answers may outlive the room. Atomic, because any thread may release: posting
  // each release to the shard would cost more.
  std::shared_ptr<std::atomic<std::size_t>> taken_ = std::make_shared<std::atomic<std::size_t>>(0);
};

// True if a refusal may replace the answer: it carries data, and the request changed nothing.
bool may_be_refused(const Response& response);
// The refusal that replaces such an answer: `overloaded`, not done.
Response refuse_for_room(const Response& response, const std::string& why);

}  // namespace rift
