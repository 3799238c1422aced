#include "bench/bench_load.h"

#include <chrono>

#include <fmt/format.h>

namespace rift::bench {

Pacer::Pacer(const LoadPlan& plan, std::uint32_t client, std::uint32_t clients, Time begin)
    : plan_(plan), rng_(0x9e3779b9 + client), next_key_(client), stride_(clients), begin_(begin) {
  measure_from_ = begin_ + (plan.fill ? Duration::zero() : plan.options->warmup);
  until_ = measure_from_ + plan.options->duration;
}

std::optional<std::string> Pacer::next(Time now) {
  std::uint64_t key = 0;
  if (plan_.fill) {
    if (next_key_ >= plan_.options->keys) return std::nullopt;
    key = next_key_;
    next_key_ += stride_;
  } else {
    if (now >= until_) return std::nullopt;
    key = rng_.below(plan_.options->keys);
  }
  return fmt::format("bench/{:010}", key);
}

void Pacer::ended(Time started, Time now, Outcome outcome, const std::string& why) {
  if (outcome != Outcome::done && result_.first_error.empty()) result_.first_error = why;
  if (outcome == Outcome::done) ++result_.done_in_all;
  if (now < measure_from_ || (!plan_.fill && now > until_)) return;
  result_.measured = now - measure_from_;
  switch (outcome) {
    case Outcome::done:
      ++result_.done;
      result_.latency.add(now - started);
      return;
    case Outcome::not_done:
      ++result_.not_done;
      return;
    case Outcome::unknown:
      ++result_.unknown;
      return;
  }
}

LoadResult Pacer::take_result() {
  if (!plan_.fill) result_.measured = plan_.options->duration;
  return std::move(result_);
}

}  // namespace rift::bench
