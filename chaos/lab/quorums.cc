#include "chaos/lab/quorums.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/node_list.h"
#include "base/text.h"
#include "chaos/lab/regions.h"
#include "chaos/report/words.h"

namespace rift::chaos::lab {

std::size_t Quorum::count_among(const fault::Nodes& nodes) const {
  if (region.empty()) return nodes.size();  // fallback replicas count too
  return static_cast<std::size_t>(std::ranges::count_if(nodes, [this](NodeId node) { return holds(owners, node); }));
}

std::vector<Quorum> quorums_of(const Ended& ended, const Circumstances& around) {
  const Level level = ended.request.level;
  const fault::Geography& geography = around.situation.geography;
  if (!is_regional(level) || geography.empty()) {
    // A cp write is committed by a majority, whatever its level.
    const bool is_majority = is_weaker(Level::one, level) || (around.mode == Mode::cp && is_write(ended.request.verb));
    const std::size_t copies = around.owners.size();
    return {{.owners = around.owners, .needed = level == Level::all ? copies : is_majority ? copies / 2 + 1 : 1}};
  }
  std::vector<Quorum> quorums;
  for (const fault::Region& region : geography.regions) {
    const fault::Nodes owners = in_region(around.owners, region.name, geography);
    if (level == Level::each_majority ? !owners.empty() : region.name == geography.region_of(ended.op.node))
      quorums.push_back({.region = region.name, .owners = owners, .needed = owners.size() / 2 + 1});
  }
  return quorums;
}

std::string arithmetic_of(const Ended& ended, const std::vector<Quorum>& quorums, const fault::Nodes& answering) {
  std::vector<std::string> counts;
  counts.reserve(quorums.size());
  for (const Quorum& quorum : quorums)
    counts.push_back(fmt::format("{} of {}{}{}", quorum.count_among(answering), quorum.owners.size(),
                                 counts.empty() ? " replicas" : "",
                                 quorum.region.empty() ? "" : " in " + quorum.region));
  return fmt::format("{} {}. {} at {} needs {}.", report::listed(counts),
                     history::is_answered(ended.op) ? "responded" : "can be reached from " + to_string(ended.op.node),
                     is_write(ended.request.verb)          ? "This write"
                     : ended.op.kind == history::Kind::add ? "Reading the cart first"
                                                           : "This read",
                     ascii_upper(to_string(ended.request.level)),
                     quorums.size() > 1 ? "a majority in each region" : std::to_string(quorums.front().needed));
}

}  // namespace rift::chaos::lab
