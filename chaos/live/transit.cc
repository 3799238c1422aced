#include "chaos/live/transit.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "base/assert.h"

namespace rift::chaos::live {
namespace {

constexpr Duration retransmit_min = std::chrono::milliseconds(200);
constexpr int retransmits_max = 6;  // then the piece arrives in any case

struct Loss {
  std::size_t offset = 0;
  Duration resent_after{};
};

// Returns how long a sender needs until a piece gets through. It doubles its timeout after each
// loss.
Duration retransmission(double loss, Rng& random) {
  Duration total{};
  Duration timeout = retransmit_min;
  for (int i = 0; i < retransmits_max && random.chance(loss); ++i) {
    total += timeout;
    timeout *= 2;
  }
  return total;
}

std::optional<Loss> first_loss(std::size_t bytes, double loss, Rng& random) {
  if (loss <= 0) return std::nullopt;
  for (std::size_t offset = 0; offset < bytes; offset += Transit::piece_bytes) {
    const Duration resent_after = retransmission(loss, random);
    if (resent_after > Duration::zero()) return Loss{.offset = offset, .resent_after = resent_after};
  }
  return std::nullopt;
}

std::uint64_t pieces(std::size_t bytes) { return (bytes + Transit::piece_bytes - 1) / Transit::piece_bytes; }

}  // namespace

std::uint64_t Transit::add(std::string_view bytes, Clock::time_point carried, const LinkQuality& quality, Rng& random) {
  const bool is_held_up = recovered_ > carried;
  const auto loss = is_held_up ? std::nullopt : first_loss(bytes.size(), quality.loss, random);
  const std::size_t intact = loss ? loss->offset : bytes.size();
  const double jitter = 2 * random.unit() - 1;
  std::uint64_t late = 0;
  if (intact > 0) {
    parts_.push_back({.carried = carried, .jitter = jitter, .bytes = std::string(bytes.substr(0, intact))});
    if (is_held_up || lateness(parts_.back(), quality) > quality.baseline) late += pieces(intact);
  }
  if (loss) {
    parts_.push_back({.carried = carried,
                      .resent_after = loss->resent_after,
                      .jitter = jitter,
                      .bytes = std::string(bytes.substr(intact))});
    late += pieces(bytes.size() - intact);
    recovered_ = carried + loss->resent_after;
  }
  bytes_ += bytes.size();
  return late;
}

Clock::time_point Transit::carried() const { return parts_.empty() ? Clock::time_point() : parts_.back().carried; }

Duration Transit::lateness(const Part& part, const LinkQuality& quality) {
  const auto jitter = static_cast<Duration::rep>(part.jitter * static_cast<double>(quality.jitter.count()));
  return part.resent_after + std::max(quality.baseline, quality.delay + Duration(jitter));
}

Clock::time_point Transit::due(const LinkQuality& quality) const {
  ASSERT(!parts_.empty());
  return parts_.front().carried + lateness(parts_.front(), quality);
}

std::string Transit::take() {
  ASSERT(!parts_.empty());
  std::string bytes = std::move(parts_.front().bytes);
  parts_.pop_front();
  bytes_ -= bytes.size();
  return bytes;
}

void Transit::change_rate(std::uint64_t before, std::uint64_t rate) {
  recovered_ = {};
  for (Part& part : parts_) {
    part.carried = at_new_rate(part.carried, before, rate);
    if (part.resent_after > Duration::zero()) recovered_ = part.carried + part.resent_after;
  }
}

void Transit::end_losses() {
  recovered_ = {};
  for (Part& part : parts_) part.resent_after = {};
}

}  // namespace rift::chaos::live
