#include "cp/snapshot/snapshot_sender.h"

#include <algorithm>

#include "base/assert.h"
#include "base/node_list.h"

namespace rift::cp {
namespace {

// A chunk is not sent again before a link of 2 Mbit/s could have delivered it.
constexpr std::int64_t slowest_bytes_per_second = std::int64_t{256} * 1024;
// How long chunks may queue in the transport, which sends no faster than the link carries and
// always needs something to send. Large answers share the lane, and wait for the same queue.
constexpr Duration queue_before_the_lane = std::chrono::milliseconds(300);

}  // namespace

void SnapshotSender::want(const Want& want) {
  const bool is_on_its_way = is_sending() && current_.peer == want.peer && current_.request_id == want.request_id &&
                             current_.at_least >= want.at_least;
  if (is_on_its_way) return;
  const auto same =
      std::find_if(waiting_.begin(), waiting_.end(), [&](const Want& waiting) { return waiting.peer == want.peer; });
  if (same == waiting_.end()) {
    waiting_.push_back(want);
    return;
  }
  if (want.request_id != 0) same->request_id = want.request_id;
  same->at_least = std::max(same->at_least, want.at_least);
}

void SnapshotSender::keep_only(const std::vector<NodeId>& peers) {
  std::erase_if(waiting_, [&](const Want& waiting) { return !holds(peers, waiting.peer); });
}

bool SnapshotSender::is_too_old() const {
  return is_sending() && std::any_of(waiting_.begin(), waiting_.end(), [&](const Want& waiting) {
           return waiting.peer == current_.peer && waiting.at_least > meta_.index;
         });
}

void SnapshotSender::postpone(const Want& want) {
  const auto it = std::find(waiting_.begin(), waiting_.end(), want);
  if (it != waiting_.end()) std::rotate(it, it + 1, waiting_.end());
}

Result<bool> SnapshotSender::start(const Want& want, PartitionId partition, std::shared_ptr<env::Snapshot> view,
                                   std::uint64_t id, Time now) {
  // The view may be older than the replica's current generations.
  const Space space = TRY(find_space(partition, *view));
  const auto meta = TRY(describe_state(space, *view));
  if (!meta || meta->index < want.at_least) return false;
  std::erase(waiting_, want);
  current_ = want;
  meta_ = *meta;
  id_ = id;
  reader_.emplace(space, std::move(view), limits_);
  state_bytes_ = reader_->state_bytes();
  window_ = SendWindow(
      {.bytes_min = limits_.chunk_bytes, .bytes_max = limits_.ahead_bytes_max(), .queue = queue_before_the_lane});
  restart();
  next_read_ = progress_at_ = pulled_at_ = now;
  offered_at_ = now - limits_.repeat;
  owed_bytes_ = 0;
  is_pulled_ = false;
  offer_has_size_ = false;
  one_by_one_ = true;
  return true;
}

std::optional<wire::SnapshotOffer> SnapshotSender::offer_due(Term term, Time now) {
  if (!is_sending() || is_pulled_ || now - offered_at_ < limits_.repeat) return std::nullopt;
  offered_at_ = now;
  // A receiver of an older version silently drops an offer with a size, so every second offer has
  // none.
  offer_has_size_ = !offer_has_size_;
  return wire::SnapshotOffer{.term = term,
                             .id = id_,
                             .request_id = current_.request_id,
                             .meta = meta_,
                             .bytes = offer_has_size_ ? std::max<std::uint64_t>(state_bytes_, 1) : 0};
}

void SnapshotSender::restart() {
  reader_->restart();
  sent_.clear();
  first_number_ = wanted_ = 1;
}

void SnapshotSender::pull(NodeId from, const wire::SnapshotPull& pull, Time now) {
  if (!is_current(from, pull.id)) return;
  one_by_one_ = one_by_one_ && !pull.again && !pull.durable;
  take(one_by_one_ ? as_meant_by_older_node(pull) : pull, now);
}

// An older receiver asks for a chunk only when it has the ones before it on disk. If it asks for
// the same one twice, that chunk is lost.
wire::SnapshotPull SnapshotSender::as_meant_by_older_node(wire::SnapshotPull pull) const {
  pull.again = is_pulled_ && pull.number <= wanted_;
  pull.durable = true;
  return pull;
}

void SnapshotSender::take(const wire::SnapshotPull& pull, Time now) {
  is_pulled_ = true;
  pulled_at_ = now;
  // The receiver has restarted the transfer. A pull of chunk 1 may also be a late copy, but then
  // `again` is not set.
  if (pull.number == 1 && pull.again && first_number_ > 1) return restart();
  if (pull.number < first_number_ || pull.number > next_number()) return;
  acknowledge(pull.number, now);
  if (pull.again) go_back(pull.number, now);
  if (!pull.durable) return;
  for (; first_number_ < pull.number; ++first_number_) sent_.pop_front();
}

void SnapshotSender::acknowledge(std::uint64_t number, Time now) {
  if (number <= wanted_) return;
  window_.arrived(offset_of(number) - offset_of(wanted_), now - sent_chunk(number - 1).sent);
  wanted_ = number;
  progress_at_ = now;
}

// Sends again from this chunk on, unless it may only be slow: a second copy would delay all that
// follow.
void SnapshotSender::go_back(std::uint64_t number, Time now) {
  if (number == next_number()) return;
  const SentChunk from = sent_chunk(number);
  const std::size_t bytes = offset_of(number + 1) - from.begin.offset;
  const Duration transmission = Duration(std::chrono::seconds(1)) * bytes / slowest_bytes_per_second;
  if (now - from.sent < limits_.repeat + window_.round_trip() + transmission) return;
  wanted_ = number;
  reader_->go_to(from.begin);
  sent_.resize(number - first_number_);
}

bool SnapshotSender::may_send() const {
  if (!is_sending() || !is_pulled_ || reader_->is_at_end()) return false;
  if (one_by_one_) return wanted_ == next_number();
  const std::uint64_t end = reader_->position().offset;
  const std::uint64_t unsynced = end - offset_of(first_number_);
  return end - offset_of(wanted_) < window_.bytes() && unsynced < limits_.ahead_bytes_max();
}

void SnapshotSender::log_grew(std::size_t bytes) {
  owed_bytes_ = std::min(owed_bytes_ + 2 * static_cast<std::int64_t>(bytes),
                         static_cast<std::int64_t>(limits_.burst_bytes_max()));
}

Result<std::optional<wire::SnapshotChunk>> SnapshotSender::next_chunk(Time now) {
  if (!may_send() || (now < next_read_ && owed_bytes_ <= 0)) return std::optional<wire::SnapshotChunk>();
  next_read_ = now + limits_.chunk_interval;
  const SnapshotReader::Position begin = reader_->position();
  auto chunk = TRY(reader_->next());
  const auto bytes = static_cast<std::int64_t>(reader_->position().offset - begin.offset);
  owed_bytes_ = std::max<std::int64_t>(owed_bytes_, 0) - bytes;
  chunk.id = id_;
  chunk.number = next_number();
  sent_.push_back({.begin = begin, .sent = now});
  return std::optional(std::move(chunk));
}

bool SnapshotSender::is_over(Time now) const {
  return is_sending() && (now - progress_at_ >= limits_.stall_max || now - pulled_at_ >= limits_.patience);
}

void SnapshotSender::forget(NodeId peer) {
  std::erase_if(waiting_, [&](const Want& waiting) { return waiting.peer == peer && waiting.request_id == 0; });
}

void SnapshotSender::end() {
  state_bytes_ = state_bytes();
  reader_.reset();
  sent_.clear();
}

void SnapshotSender::clear() {
  end();
  waiting_.clear();
}

Time SnapshotSender::next_wake() const {
  if (!is_sending()) return Time::max();
  const Time over = std::min(progress_at_ + limits_.stall_max, pulled_at_ + limits_.patience);
  if (!is_pulled_) return std::min(over, offered_at_ + limits_.repeat);
  return may_send() ? std::min(over, next_read_) : over;
}

void SnapshotSender::check_invariants() const {
  for (const Want& want : waiting_) ASSERT(std::ranges::count(waiting_, want.peer, &Want::peer) == 1);
  ASSERT(is_sending() || sent_.empty());
  if (!is_sending()) return;
  ASSERT(meta_.index >= current_.at_least);
  ASSERT(first_number_ <= wanted_);
  ASSERT(wanted_ <= next_number());
  ASSERT(is_pulled_ || sent_.empty());
  ASSERT(offset_of(first_number_) <= offset_of(wanted_));
  ASSERT(offset_of(wanted_) <= reader_->position().offset);
}

}  // namespace rift::cp
