#include "chaos/report/trade_off.h"

#include <algorithm>
#include <functional>

#include <fmt/format.h>

#include "base/printable.h"
#include "base/text.h"
#include "chaos/report/conditions.h"
#include "chaos/report/layout.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

constexpr std::size_t trade_off_width = 78;
constexpr std::size_t trade_off_label_width = 36;
constexpr std::size_t trade_off_reason_bytes_max = 120;  // two lines, with the name of the store

struct StoreCosts {
  const check::Row& row;
  Fates fates;
  std::optional<Toll> toll;

  bool is_judged_good() const { return row.verdict == check::Verdict::pass || row.verdict == check::Verdict::expected; }
  bool is_consistent() const { return row.measured.order() == check::Linearizable::yes; }
  std::uint64_t unserved() const { return fates.refused + fates.silent; }
  std::string name() const {
    return row.measured.merge.empty() ? std::string(mode_label(row.mode)) + " store" : "Merging AP";
  }
};

std::string costs_table(const std::vector<StoreCosts>& stores) {
  Table costs{.columns = {{.head = "In the whole run", .width = trade_off_label_width, .gap = 0}}};
  for (const StoreCosts& store : stores)
    costs.columns.push_back({.head = store.name(), .width = 14, .align = table::Align::right, .gap = 0});
  const auto line = [&](std::string_view label, const std::function<std::string(const StoreCosts&)>& cell) {
    Cells cells{label};
    for (const StoreCosts& store : stores) cells.push_back(cell(store));
    costs.add(cells);
  };
  const auto lost = [](const StoreCosts& it, std::uint64_t count) { return it.toll ? grouped(count) : "unknown"; };
  line("requests served", [](const auto& it) { return grouped(it.fates.answered); });
  line("requests refused", [](const auto& it) { return grouped(it.fates.refused); });
  line("requests without an answer", [](const auto& it) { return grouped(it.fates.silent); });
  line("stale reads", [](const auto& it) { return grouped(it.row.measured.staleness.stale); });
  line("writes lost to the partition", [&](const auto& it) { return lost(it, it.toll.value_or(Toll()).to_partition); });
  line("other lost writes, such as in races", [&](const auto& it) {
    const Toll toll = it.toll.value_or(Toll());
    return lost(it, toll.total() - toll.to_partition);
  });
  line("bugs that the checker found", [](const auto& it) {
    return it.is_judged_good() ? "none" : it.row.verdict == check::Verdict::fail ? "SOME" : "unknown";
  });
  return terminal(costs);
}

// A read that lacks a lost item is not stale, so the store that keeps every item can look worse.
std::string note_on_merging(const std::vector<StoreCosts>& stores) {
  const auto merges = [](const StoreCosts& it) { return !it.row.measured.merge.empty(); };
  const auto has_lost = [&](const StoreCosts& it) { return !merges(it) && it.toll && it.toll->to_partition > 0; };
  const auto merging = std::ranges::find_if(stores, merges);
  const auto losing = std::ranges::find_if(stores, has_lost);
  if (merging == stores.end() || losing == stores.end()) return "";
  if (merging->row.measured.staleness.stale <= losing->row.measured.staleness.stale) return "";
  return " The AP store has fewer stale reads than Merging AP because it dropped items, which count as lost writes "
         "instead.";
}

// Only a run in which each store made its choice may name the trade-off.
std::string conclusion_of(const std::vector<StoreCosts>& stores) {
  std::string reasons;
  for (const StoreCosts& store : stores) {
    if (store.is_judged_good()) continue;
    const std::string reason = store.row.reasons.empty() ? "" : on_one_line(store.row.reasons.front());
    reasons += wrapped(fmt::format("{}: {}: {}", store.name(), to_string(store.row.verdict),
                                   printable(reason, trade_off_reason_bytes_max)),
                       trade_off_width, 0) +
               '\n';
  }
  if (!reasons.empty()) return reasons;
  const auto has_chosen = [](const StoreCosts& it) {
    if (it.row.mode == Mode::cp) return it.is_consistent() && it.unserved() > 0;
    return it.row.measured.staleness.stale > 0 && it.row.measured.minority.all.available > 0;
  };
  if (!std::ranges::all_of(stores, has_chosen)) return "This run did not force the stores to choose.\n";
  return wrapped(
             "That is the CAP trade-off: during the partition, the CP store refused requests and stayed consistent, "
             "while the AP stores stayed available and served stale carts." +
                 note_on_merging(stores),
             trade_off_width, 0) +
         '\n';
}

}  // namespace

std::string trade_off_text(const Story& story) {
  std::vector<StoreCosts> stores;
  for (std::size_t i = 0; i < story.results.rows.size(); ++i) {
    const check::Row& row = story.results.rows[i];
    stores.push_back({row, i < story.paces.size() ? story.paces[i].whole : Fates(), story.costs_of(row).toll});
  }
  const check::Timeline& times = story.timeline;
  const std::string fault = !story.was_split() ? summarize(story).opening
                                               : fmt::format("For {}, {} of the {} nodes {} cut off from the others.",
                                                             in_seconds(fault_time(story)), times.minority.size(),
                                                             times.minority.size() + times.majority.size(),
                                                             times.minority.size() == 1 ? "was" : "were");
  const std::string opening =
      fmt::format("Shoppers filled carts for {}. {}", in_seconds(times.end - times.start), fault);
  return fmt::format("{}\n\n{}\n{}", wrapped(opening, trade_off_width, 0), costs_table(stores), conclusion_of(stores));
}

}  // namespace rift::chaos::report
