#include "node/loop/replica_work.h"

#include <span>

#include "base/limits.h"
#include "env/batch_room.h"
#include "kv/full_disk.h"
#include "kv/weight.h"

namespace rift::node {
namespace {

// Reads at level ONE may be answered in the same round. The loop hands over this many of them
// before it looks at the size of the answers. Once the answers exceed this many bytes, the other
// requests wait for the next round.
constexpr std::size_t answered_at_once_max = 128;
constexpr std::size_t round_answer_bytes_max = 16 * limits::mebi;

std::size_t bytes_of(const std::vector<Reply>& replies) {
  std::size_t bytes = 0;
  for (const Reply& reply : replies) bytes += weight(reply.response);
  return bytes;
}

bool may_be_answered_at_once(const Request& request) {
  const bool is_read = request.verb == Verb::get || request.verb == Verb::multi_get || request.verb == Verb::scan;
  return is_read && request.level == Level::one;
}

// The first requests, with at most answered_at_once_max reads among them that may be answered at
// once, and no more writes than the disk takes in this batch. In ap, a small write may store a
// whole set again.
std::span<Request> next_chunk(std::span<Request> requests, const ReplicaWork::Bounds& bounds, const Turn& turn) {
  // The loop refuses writes while the store refuses a batch of this size, so none waits for ever.
  static_assert(env::batch_room_min - limits::value_bytes_max >= full_disk_batch_bytes_max);
  const std::uint64_t room = (env::batch_room(turn.space()) - limits::value_bytes_max) / bounds.shards;
  std::uint64_t bytes = turn.unstored_bytes();
  std::size_t answered = 0;
  std::size_t count = 0;
  for (; count < requests.size() && answered < answered_at_once_max; ++count) {
    if (may_be_answered_at_once(requests[count])) ++answered;
    if (!is_write(requests[count].verb)) continue;
    if (bytes >= room) break;
    bytes += footprint(requests[count]) + limits::merged_bytes_max;
  }
  return requests.first(count);
}

// Hands the requests to the replica. Returns those that wait for the next round.
std::span<Request> submit_chunks(std::span<Request> requests, Replica& replica, const ReplicaWork::Bounds& bounds,
                                 Turn& turn) {
  const TurnOutput& output = bounds.output;
  while (!requests.empty()) {
    const auto next = next_chunk(requests, bounds, turn);
    if (next.empty()) break;
    replica.submit(next, turn);
    requests = requests.subspan(next.size());
    if (requests.empty()) break;
    const std::size_t answered = bytes_of(output.reply_now) + bytes_of(output.reply_when_stored);
    if (answered + bytes_of(output.reply_when_durable) > round_answer_bytes_max / bounds.shards) break;
  }
  return requests;
}

}  // namespace

void ReplicaWork::run(Turn& turn, const Bounds& bounds) {
  const TurnOutput& output = bounds.output;
  const std::size_t operations = output.batch.size();
  turn.begin(partition);
  if (slept) replica->wake(*slept, turn);
  if (view) replica->observe(view, turn);
  // On a full disk, a peer's message that does not fit is dropped: its sender repeats what matters.
  // Votes and heartbeats, which use the control lane, always pass.
  for (const PeerMessage& message : messages) {
    if (message.mark) {
      replica->durable(*message.mark, turn);
    } else if (message.lane == env::Lane::control || bounds.pending.has_room_for(message.message)) {
      replica->receive(message.from, message.lane, message.message, turn);
    } else {
      MARK(turn.recorder(), "node.message_without_room");
      ++messages_dropped;
    }
  }
  if (!cancels.empty()) replica->cancel(cancels, turn);
  requests_left = submit_chunks(requests, *replica, bounds, turn).size();
  if (resumes) replica->resume(turn);
  if (is_due) replica->tick(turn);
  turn.end();
  has_written = output.batch.size() > operations;
}

}  // namespace rift::node
