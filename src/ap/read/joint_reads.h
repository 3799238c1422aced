// Answers a multi_get: gathers the answers for its keys, and replies when the last one is
// complete. Part of Reads.
//
// Each key is read by itself, so the result is no snapshot, and the receipt promises only what
// holds for the weakest answer. If one key misses its level, the whole request is not done: a
// read has no effect, and the client must not take a missing answer for an absent key. A request
// has at most limits::batch_ops_max keys and bytes_max of answers.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "base/limits.h"
#include "kv/answer_room.h"
#include "kv/request.h"
#include "replica/turn.h"

namespace rift::ap {

class JointReads {
 public:
  // Any single key fits.
  static constexpr std::size_t bytes_max = limits::value_bytes_max + limits::key_bytes_max;

  explicit JointReads(AnswerRoom& room) : room_(room) {}

  // `joint` is a new call id, which names this multi_get in gather().
  void begin(std::uint64_t joint, const Request& request);
  // Takes the answer for the key at `position`. The last one completes the reply. `wait_for_disk`:
  // the answer names a version that is not durable on this node yet.
  void gather(std::uint64_t joint, std::size_t position, Response response, bool wait_for_disk, Turn& turn);
  void cancel(std::span<const RequestId> cancelled);  // sorted
  void check_invariants() const;

 private:
  struct Joint {
    RequestId request;
    bool tells_ttl = false;
    std::vector<Item> items;
    std::vector<AnswerReservation> memory;  // held for the values until the Turn has the reply
    std::size_t left = 0;
    std::size_t bytes = 0;
    bool wait_for_disk = false;
    std::optional<Response> failed;  // the first failure
    std::optional<Receipt> receipt;
  };
  static void weaken(std::optional<Receipt>& whole, const Receipt& part);
  static Response whole_of(Joint joint);

  AnswerRoom& room_;
  std::map<std::uint64_t, Joint> joints_;
};

}  // namespace rift::ap
