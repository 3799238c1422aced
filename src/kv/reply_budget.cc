#include "kv/reply_budget.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "kv/weight.h"

namespace rift {

ReplyBudget::Reader::Reader(ReplyBudget& budget, std::function<void()> notify)
    : budget_(budget), notify_(std::move(notify)) {
  const Lock lock(budget_.mutex_);
  position_ = budget_.readers_.insert(budget_.readers_.end(), this);
}

ReplyBudget::Reader::~Reader() {
  const Lock lock(budget_.mutex_);
  budget_.readers_.erase(position_);
}

void ReplyBudget::Reader::set_unsent(std::size_t bytes) {
  if (bytes == 0 || unsent_.load(std::memory_order_relaxed) == 0) note_progress();
  if (bytes == 0) has_write_result_.store(false, std::memory_order_relaxed);
  unsent_.store(bytes, std::memory_order_relaxed);
}

void ReplyBudget::Reader::note_progress() {
  waited_sweeps_.store(0, std::memory_order_relaxed);
  is_chosen_.store(false, std::memory_order_relaxed);
}

void ReplyBudget::Share::resize(ReplyBudget& budget, std::size_t bytes) {
  if (steps_ == bytes / step_bytes) return;
  steps_ = bytes / step_bytes;
  held_.reset();
  held_ = budget.hold(steps_ * step_bytes);
}

std::size_t ReplyBudget::room() const {
  const auto left_of = [held = taken()](std::size_t most) { return most - std::min(most, held); };
  const std::size_t all = memory_.bytes_max();
  return std::max(left_of(all - all / 8), std::clamp(left_of(all), tiny_bytes, small_bytes));
}

AdmittedAnswer ReplyBudget::admit(Response response) {
  const std::size_t bytes = weight(response);
  AdmittedAnswer answer{.response = std::move(response)};
  const bool has_room = bytes <= tiny_bytes || bytes <= room();
  if (!has_room && answer.response.more) {
    answer.is_denied = true;
    answer.response.results.emplace();
  } else if (!has_room && may_be_refused(answer.response)) {
    count_refusal();
    answer.response = refuse_for_room(answer.response, why_no_reply_room);
  } else {
    answer.place = hold(bytes);
  }
  return answer;
}

void ReplyBudget::sweep() {
  struct Candidate {
    Reader* reader = nullptr;
    std::int64_t overdue_sweeps = 0;
    std::size_t bytes = 0;
  };
  const Lock lock(mutex_);
  const std::size_t held = taken();
  // Only replies that cannot be refused exceed the budget. Then there is no time for patience.
  const bool is_urgent = is_exceeded();
  std::vector<Candidate> candidates;
  std::uint64_t unsent = 0;
  for (Reader* reader : readers_) {
    const std::size_t bytes = reader->unsent_;
    if (bytes == 0) continue;
    unsent += bytes;
    const std::int64_t waited = reader->waited_sweeps_++;
    const std::int64_t overdue = waited - (reader->has_write_result_ ? write_patience_sweeps : patience_sweeps);
    if (overdue >= 0 || (is_urgent && waited > 0)) candidates.push_back({reader, overdue, bytes});
  }
  if (held <= memory_.bytes_max() / 2) return;
  std::ranges::stable_sort(candidates, std::greater(), &Candidate::overdue_sweeps);
  std::uint64_t left = held;
  for (const Candidate& next : candidates) {
    if (left <= memory_.bytes_max() / (next.overdue_sweeps >= 0 ? 2 : 1)) return;
    next.reader->is_chosen_ = true;
    next.reader->notify_();
    // Readers may share a reply. Each then frees only a part of what it has to read.
    left -= std::min(left, std::uint64_t{next.bytes} * held / std::max<std::uint64_t>(unsent, held));
  }
}

}  // namespace rift
