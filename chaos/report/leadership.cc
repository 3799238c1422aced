#include "chaos/report/leadership.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/printable.h"
#include "base/text.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

// The nodes are asked about every 0.2 s, and they do not answer at the same moment.
constexpr Duration claim_precision = std::chrono::milliseconds(300);
constexpr std::size_t claims_told_max = 4;

std::string tell_claims(const Story& story, std::string_view keyspace) {
  std::vector<std::string> parts;
  for (const experiment::LeaderClaim& claim : story.claims) {
    if (claim.keyspace != keyspace) continue;
    const bool lasts = claim.to + claim_precision >= story.timeline.end;
    parts.push_back(fmt::format("{} from {} to {}", to_string(claim.node), moment(claim.from),
                                lasts ? "the end" : moment(claim.to)));
  }
  if (const std::size_t all = parts.size(); all > claims_told_max) {
    parts.resize(claims_told_max - 1);
    parts.push_back(grouped(all - parts.size()) + " more");
  }
  return fmt::format("Leader{}: {}.", story.is_of_other_store() ? "" : " of " + printable(keyspace, 64), listed(parts));
}

// `periods` must not be empty.
std::string tell_two_leaders(const std::vector<TwoLeaders>& periods) {
  const TwoLeaders longest = std::ranges::max(periods, {}, [](const TwoLeaders& one) { return one.to - one.from; });
  return fmt::format("Both {} and {} claimed to lead from {} to {}{}.", to_string(longest.earlier),
                     to_string(longest.later), moment(longest.from), moment(longest.to),
                     periods.size() == 1 ? "" : fmt::format(", the longest of {} such periods", periods.size()));
}

// Whether every row under these leaders is known to have kept its writes.
bool has_dropped_nothing(const Story& story, std::string_view keyspace) {
  const auto has_kept = [&](const check::Row& row) {
    if (!story.is_of_other_store() && row.keyspace != keyspace) return true;
    const std::optional<Toll>& toll = story.costs_of(row).toll;
    return toll && toll->total() + row.measured.counters.lost == 0 && row.measured.sufficiency.is_enough();
  };
  return !story.results.application && std::ranges::all_of(story.results.rows, has_kept);
}

std::string tell_loss_window(const Story& story, const check::Row& row) {
  const std::vector<Time> times = loss_times(story.costs_of(row));
  if (times.empty()) return {};
  const std::string name = printable(row.keyspace, 64);
  if (times.size() == 1)
    return fmt::format("The lost write of {} was acknowledged at {}.", name, moment(times.front()));
  const std::vector<TwoLeaders> periods = find_two_leaders(story.claims, row.keyspace);
  const auto meanwhile = static_cast<std::uint64_t>(std::ranges::count_if(times, [&periods](Time time) {
    return std::ranges::any_of(periods, [time](const TwoLeaders& one) { return one.covers(time); });
  }));
  const bool is_related = meanwhile > 0 && !row.measured.lost.lost.empty();
  return fmt::format("The {} lost writes of {} were acknowledged from {} to {}{}.", grouped(times.size()), name,
                     moment(times.front()), moment(times.back()),
                     is_related ? fmt::format(", {} of them while there were two leaders", grouped(meanwhile)) : "");
}

}  // namespace

bool TwoLeaders::covers(Time time) const { return time >= from - claim_precision && time <= to + claim_precision; }

std::vector<TwoLeaders> find_two_leaders(std::span<const experiment::LeaderClaim> claims, std::string_view keyspace) {
  std::vector<TwoLeaders> periods;
  std::vector<const experiment::LeaderClaim*> open;
  for (const experiment::LeaderClaim& claim : claims) {
    if (claim.keyspace != keyspace) continue;
    std::erase_if(open, [&claim](const experiment::LeaderClaim* one) { return one->to <= claim.from; });
    for (const experiment::LeaderClaim* earlier : open) {
      const Time to = std::min(earlier->to, claim.to);
      if (earlier->node != claim.node && to - claim.from >= claim_precision)
        periods.push_back({.earlier = earlier->node, .later = claim.node, .from = claim.from, .to = to});
    }
    open.push_back(&claim);
  }
  return periods;
}

std::vector<std::string> led_keyspaces(const Story& story) {
  std::vector<std::string> keyspaces;
  for (const experiment::LeaderClaim& claim : story.claims) {
    if (std::ranges::count(keyspaces, claim.keyspace) == 0) keyspaces.push_back(claim.keyspace);
    if (story.is_of_other_store()) break;
  }
  return keyspaces;
}

std::vector<Time> loss_times(const Costs& costs) {
  std::vector<Time> times;
  const auto add = [&times](const Loss& loss) {
    if (loss.by) times.push_back(loss.by->ended);
  };
  for (const Loss& loss : costs.elements) add(loss);
  for (const Loss* loss : costs.values()) add(*loss);
  std::ranges::sort(times);
  return times;
}

std::vector<std::string> tell_leadership(const Story& story) {
  std::vector<std::string> told;
  for (const std::string& keyspace : led_keyspaces(story)) {
    told.push_back(tell_claims(story, keyspace));
    const std::vector<TwoLeaders> periods = find_two_leaders(story.claims, keyspace);
    if (periods.empty()) continue;
    told.push_back(tell_two_leaders(periods));
    if (has_dropped_nothing(story, keyspace)) told.back() += " No lost write was found.";
  }
  for (const check::Row& row : story.results.rows) told.push_back(tell_loss_window(story, row));
  std::erase(told, "");
  return told;
}

}  // namespace rift::chaos::report
