#include "node/loop/pending_batch.h"

#include "base/limits.h"
#include "env/batch_room.h"
#include "kv/full_disk.h"
#include "wire/brings_data.h"

namespace rift::node {
namespace {

constexpr Duration store_retry_after = std::chrono::milliseconds(100);

// On a full disk, any message without log entries fits an empty batch.
static_assert(full_disk_batch_bytes_max >= limits::frame_bytes_max);

}  // namespace

env::Pressure PendingBatch::begin_round() {
  const env::Pressure pressure = env_.storage.pressure();
  is_full_ = is_refused_ || pressure == env::Pressure::disk_full;
  return is_full_ ? env::Pressure::disk_full : pressure;
}

bool PendingBatch::has_room_for(const Bytes& message) const {
  if (!is_full_) return batch_.bytes() + message.size() <= env::batch_room(env_.storage.space());
  const bool is_small = !wire::brings_data(message);
  const std::size_t most = is_small ? full_disk_batch_bytes_max : room_for_peers(env_.storage.space());
  return batch_.bytes() + message.size() <= most;
}

bool PendingBatch::has_room_for_requests() const { return !is_refused_ || batch_.bytes() < full_disk_batch_bytes_max; }

Result<bool> PendingBatch::store() {
  if (is_refused_ && env_.clock.now().steady < due_) return false;
  const auto stored = env_.storage.apply(batch_);
  is_refused_ = !stored && stored.error().code == Code::overloaded;
  if (is_refused_) {
    MARK(env_.recorder, "node.store_refused");
    due_ = env_.clock.now().steady + store_retry_after;
    return false;
  }
  has_failed_ = !stored;
  TRY(stored);
  seen_ = 0;
  due_ = Time::max();
  return true;
}

}  // namespace rift::node
