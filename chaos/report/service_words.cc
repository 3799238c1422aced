#include "chaos/report/service_words.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text.h"
#include "chaos/report/fault_words.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

constexpr std::size_t nodes_named_max = 4;
// Writes are named apart if the share that was served differs by this much from that of all.
constexpr double write_share_apart = 0.2;

// Whole regions by name, else "the 3-node side" of a split, else the nodes by name.
std::string nodes_named(const Story& story, check::Side side) {
  const auto& nodes = side == check::Side::majority ? story.timeline.majority : story.timeline.minority;
  if (!regions_named(nodes, story.geography).empty()) return people(nodes, story.geography);
  if (story.was_split()) return fmt::format("the {}-node side", nodes.size());
  return nodes.size() <= nodes_named_max ? listed(nodes) : fmt::format("{} nodes", nodes.size());
}

bool is_all_served(const Fates& fates) {
  return fates.total() > 0 && fates.answered == fates.total() && fates.held == 0;
}

// "all 40 requests", "3 of 40 requests", "none of 40 requests"
std::string served_count(const Fates& fates) {
  const std::string all = counted(fates.total(), "request", "requests");
  if (is_all_served(fates)) return fates.total() == 1 ? "the only request" : "all " + all;
  return fmt::format("{} of {}", fates.in_time() == 0 ? "none" : grouped(fates.in_time()), all);
}

// What became of the requests that served_count() leaves out.
std::string other_fates(const Story& story, const Fates& fates) {
  if (is_all_served(fates)) return "";
  // A dead node refuses nothing: its clients find nobody.
  const bool has_death = std::ranges::any_of(story.injected, [](const experiment::InjectedFault& one) {
    return one.as<fault::Kill>() != nullptr || one.as<fault::PowerLoss>() != nullptr;
  });
  std::vector<std::string> parts;
  if (fates.refused > 0) parts.push_back(grouped(fates.refused) + (has_death ? " not done" : " refused"));
  if (fates.silent > 0) parts.push_back(grouped(fates.silent) + " with an unknown outcome");
  if (fates.late > 0) parts.push_back(grouped(fates.late) + " served only afterwards");
  return fmt::format(" ({})", fmt::join(parts, ", "));
}

// Local reads can hide that hardly any write was served.
std::string writes_apart(const Fates& fates) {
  const double share = static_cast<double>(fates.in_time()) / static_cast<double>(fates.total());
  if (is_all_served(fates) || fates.in_time() == 0 || fates.writes.attempts == 0 ||
      std::abs(fates.writes.ratio() - share) < write_share_apart)
    return "";
  return fmt::format(", among them {} of {}", grouped(fates.writes.available),
                     counted(fates.writes.attempts, "write", "writes"));
}

// A gap in a sparse load is no outage, so it needs a request that failed or waited.
std::string majority_outage(const check::Measured& m, const Fates& fates) {
  if (fates.in_time() == 0 || (is_all_served(fates) && m.waits.count == 0)) return "";
  const Duration gap = m.majority.longest_gap, write_gap = m.majority_writes.longest_gap;
  const bool lacks_writes = fates.writes.available < fates.writes.attempts;
  if (lacks_writes && write_gap > gap + check::wait_min)
    return ", with a pause of " + in_seconds(write_gap) + " in writes";
  return gap > check::wait_min ? ", with a pause of " + in_seconds(gap) : "";
}

std::string tell_served(const Story& story, std::string_view who, const Fates& fates, Detail detail) {
  if (fates.total() == 0) return fmt::format("{} got no requests", who);
  return fmt::format("{} served {}{}{}", who, served_count(fates),
                     detail == Detail::full ? other_fates(story, fates) : "", writes_apart(fates));
}

std::vector<std::string> tell_sides(const Story& story, const check::Measured& m, const Pace& pace, Detail detail) {
  const auto fates_of = [&pace](check::Side side) {
    const SidePace* found = pace.find(side);
    return found == nullptr ? Fates() : found->during;
  };
  const Fates majority = fates_of(check::Side::majority), minority = fates_of(check::Side::minority);
  const Fates roaming = fates_of(check::Side::none);
  std::vector<std::string> parts;
  const std::string outage = majority_outage(m, majority);
  if (is_all_served(majority) && is_all_served(minority) && outage.empty()) {
    parts.push_back(tell_served(story, story.was_split() ? "both sides" : "the nodes", majority + minority, detail));
  } else if (roaming.total() == 0 || majority.total() + minority.total() > 0) {
    parts.push_back(tell_served(story, nodes_named(story, check::Side::majority), majority, detail) + outage);
    parts.push_back(tell_served(story, nodes_named(story, check::Side::minority), minority, detail));
  }
  if (roaming.total() > 0) parts.push_back(tell_served(story, "for roaming clients, the nodes", roaming, detail));
  return parts;
}

}  // namespace

std::vector<std::string> tell_service(const Story& story, const check::Measured& m, const Pace& pace, Detail detail) {
  std::vector<std::string> parts;
  if (std::ranges::none_of(story.injected, was_injected)) {
    if (pace.whole.total() > 0) parts.push_back(tell_served(story, "the nodes", pace.whole, detail));
  } else if (story.has_sides()) {
    parts = tell_sides(story, m, pace, detail);
  } else {
    Fates all;
    for (const SidePace& side : pace.sides) all = all + side.during;
    parts.push_back(tell_served(story, "meanwhile, the nodes", all, detail));
  }
  if (m.waits.count > 0 && detail == Detail::full)
    parts.push_back(fmt::format("{} waited up to {}", counted(m.waits.count, "served request", "served requests"),
                                in_seconds(m.waits.longest)));
  return parts;
}

}  // namespace rift::chaos::report
