#include "chaos/check/cost_watch.h"

#include <algorithm>

#include <fmt/core.h>

#include "chaos/check/elements.h"

namespace rift::chaos::check {
namespace {

// Clients have moved on to other carts after this time.
constexpr Duration cart_quiet = std::chrono::seconds(3);

double seconds_at(Time time) { return to_seconds(time.time_since_epoch()); }

}  // namespace

std::vector<std::string> CostWatch::follow(const History& history, bool is_whole) {
  std::vector<std::string> told;
  std::vector<std::size_t> still_open;
  const auto look_at = [&](std::size_t position) {
    const Operation& op = history.operations[position];
    op.complete == Time::max() ? still_open.push_back(position) : take(op, told);
  };
  for (const std::size_t position : open_) look_at(position);
  for (; next_ < history.operations.size(); ++next_) look_at(next_);
  open_ = std::move(still_open);
  for (auto cart = added_.begin(); is_whole && cart != added_.end();) {
    const bool is_due = cart->second.back().complete + cart_quiet < now_;
    if (is_due) judge_cart(cart->second, told);
    cart = is_due ? added_.erase(cart) : std::next(cart);
  }
  return told;
}

void CostWatch::take(const Operation& op, std::vector<std::string>& told) {
  now_ = std::max(now_, op.complete);
  if (op.outcome != Outcome::done) return;
  const Place place(op.keyspace, op.key);
  if (op.kind == Kind::add) {
    added_[place].push_back(op);
  } else if (op.kind == Kind::write || op.kind == Kind::erase) {
    const auto version = parse_ap_version(op.version);
    Write& newest = newest_[place];
    if (version && newest.version < *version) newest = {op, *version};
  } else if (op.kind == Kind::read) {
    judge_register(op, told);
  }
}

void CostWatch::judge_register(const Operation& read, std::vector<std::string>& told) {
  const auto newest = newest_.find({read.keyspace, read.key});
  const auto version = parse_ap_version(read.version);
  if (newest == newest_.end() || !version || newest->second.version <= *version) return;
  const Operation& write = newest->second.op;
  if (write.complete >= read.invoke) return;
  ++counts_.stale;
  told.push_back(fmt::format("{} served a stale read of {}: {} had changed it {:.1f} s earlier", to_string(read.node),
                             read.key.view(), to_string(write.node), to_seconds(read.invoke - write.complete)));
}

// An addition to a set replaces nothing, so it names no `expected`.
void CostWatch::judge_cart(const std::vector<Operation>& added, std::vector<std::string>& told) {
  const auto version_of = [](const Operation& op) { return parse_ap_version(op.version); };
  const Operation& winner = *std::ranges::max_element(added, {}, version_of);
  if (!version_of(winner) || !winner.expected) return;
  for (const Operation& op : added) {
    if (&op == &winner || has_element(*winner.expected, *op.value)) continue;
    ++counts_.lost;
    told.push_back(fmt::format("{} lost {} from {}, acknowledged by {} at {:.1f} s", op.keyspace.view(),
                               item_name(*op.value), op.key.view(), to_string(op.node), seconds_at(op.complete)));
  }
}

}  // namespace rift::chaos::check
