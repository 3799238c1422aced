#include "chaos/lab/course/use_cases.h"

#include <map>

#include <fmt/core.h>

#include "base/percentile.h"
#include "base/text.h"

namespace rift::chaos::lab {
namespace {
namespace need {

using Finding = UseCase::Finding;

constexpr double served_share_min = 0.9;  // requests in flight at the heal count as not served
constexpr Duration quick_read_max = std::chrono::milliseconds(1);

// The tallies leave out the first seconds of the partition, so an election costs no point.
Finding served(std::string_view who, const check::Tally& tally, std::string_view what) {
  return {tally.ratio() >= served_share_min, fmt::format("{} served {} of {} {} before the heal.", who,
                                                         grouped(tally.available), grouped(tally.attempts), what)};
}

Finding served_by_both(const check::Tally& one, const check::Tally& other, std::string_view what) {
  return served("The two sides",
                {.attempts = one.attempts + other.attempts, .available = one.available + other.available}, what);
}

Finding larger_side_serves(const check::Row& row, const history::History&) {
  return served("The larger side", row.measured.majority.all, "requests");
}

Finding both_sides_write(const check::Row& row, const history::History&) {
  return served_by_both(row.measured.majority.writes, row.measured.minority.writes, "writes");
}

Finding both_sides_read(const check::Row& row, const history::History&) {
  return served_by_both(row.measured.majority.reads, row.measured.minority.reads, "reads");
}

Finding total_is_kept(const check::Row& row, const history::History&) {
  const auto& findings = row.measured.objects.findings;
  if (findings.empty()) return {true, "No read showed a changed total."};
  return {false, findings.front().finding.reason + "."};
}

Finding nothing_is_oversold(const check::Row& row, const history::History& history) {
  std::map<std::string_view, int> sales;
  std::uint64_t oversold = 0;
  for (const history::Operation& op : history.operations) {
    if (op.keyspace == row.keyspace && history::is_done_write(op) && ++sales[op.key.view()] == 2) ++oversold;
  }
  return {oversold == 0, fmt::format("The shop sold {}, {} of them more than once.", counted(sales.size(), "item"),
                                     grouped(oversold))};
}

Finding no_item_is_lost(const check::Row& row, const history::History&) {
  const check::LostElements& items = row.measured.elements;
  return {items.lost.empty(), fmt::format("The carts lost {} of {}.", grouped(items.lost.size()),
                                          counted(items.judged, "acknowledged item"))};
}

Finding reads_are_quick(const check::Row& row, const history::History& history) {
  std::vector<Duration> times;
  for (const history::Operation& op : history.operations) {
    if (op.keyspace == row.keyspace && op.kind == history::Kind::read && history::is_answered(op))
      times.push_back(op.complete - op.invoke);
  }
  if (times.empty()) return {false, "No read was served."};
  const Duration median = percentile(times, 0.5);
  return {median <= quick_read_max, fmt::format("The median read took {:.1f} ms.", to_milliseconds(median))};
}

}  // namespace need
}  // namespace

// Where writes conflict, the rate is high enough for clients to race. Otherwise ap with quorums
// would pass by luck.
const std::vector<UseCase>& all_use_cases() {
  static const std::vector<UseCase> all = {
      {.name = "accounts",
       .keyspace = "accounts",
       .needs_text = "Transfers must never create or lose money. The larger side must keep working.",
       .needs = {need::total_is_kept, need::larger_side_serves},
       .workload = "wallet",
       .rate = 20,
       .advice = "CP at MAJORITY fits. A transfer changes two balances at once, and only CP has transactions."},
      {.name = "stock",
       .keyspace = "stock",
       .needs_text = "The last item must never be sold twice. The larger side must keep selling.",
       .needs = {need::nothing_is_oversold, need::larger_side_serves},
       .workload = "stock",
       .rate = 40,
       .advice = "CP at MAJORITY fits. In AP, two buyers can both see the item before either takes it, at any level."},
      {.name = "sessions",
       .keyspace = "sessions",
       .needs_text = "Users on both sides must be able to sign in (a write) and to stay signed in (a read).",
       .needs = {need::both_sides_write, need::both_sides_read},
       .workload = "session",
       .rate = 10,
       .advice = "AP at ONE fits. A session has one writer, so its writes do not conflict."},
      {.name = "carts",
       .keyspace = "carts",
       .needs_text = "Customers on both sides must be able to add items. No acknowledged item may be lost.",
       .needs = {need::both_sides_write, need::no_item_is_lost},
       .workload = "cart",
       .rate = 40,
       .merges = {"lww", "siblings", "set"},
       .advice = "AP at ONE fits, with siblings or a set. Last write wins (lww) discards one of two concurrent carts."},
      {.name = "driver positions",
       .keyspace = "positions",
       .needs_text = "Drivers on both sides must be able to report. The median read may take 1 ms, and may be stale.",
       .needs = {need::both_sides_write, need::reads_are_quick},
       .workload = "register",
       .rate = 10,
       .advice = "AP at ONE fits. A local read waits for no other node, and the next position replaces a lost one."}};
  return all;
}

}  // namespace rift::chaos::lab
