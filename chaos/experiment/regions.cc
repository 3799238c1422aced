#include "chaos/experiment/regions.h"

#include <algorithm>
#include <charconv>

#include <fmt/core.h>

#include "base/limits.h"
#include "base/nearest.h"
#include "base/text.h"
#include "base/units.h"
#include "chaos/fault/where.h"
#include "topology/regions.h"

namespace rift::chaos::experiment {
namespace {

constexpr std::uint32_t nodes_per_region = 3;

const fault::Region* region_with(const fault::Geography& geography, NodeId node) {
  for (const fault::Region& region : geography.regions) {
    if (std::ranges::count(region.nodes, node) > 0) return &region;
  }
  return nullptr;
}

bool has_round_trip(const fault::Geography& geography, const RegionPair& ends) {
  return geography.round_trips.contains(ends) || geography.round_trips.contains({ends.second, ends.first});
}

struct RegionSize {
  std::string name;
  std::uint32_t nodes = 0;  // 0: not given
};

Result<RegionSize> parse_region_size(std::string_view text) {
  const std::size_t equals = text.find('=');
  RegionSize size{.name = std::string(text.substr(0, equals))};
  if (equals == text.npos) return size;
  const auto [end, error] = std::from_chars(text.data() + equals + 1, text.data() + text.size(), size.nodes);
  if (error == std::errc() && end == text.data() + text.size() && size.nodes > 0 && size.nodes <= limits::members_max)
    return size;
  return fail(Code::invalid,
              fmt::format("a region must have 1 to {} nodes, as in --regions us=3,eu=2", limits::members_max));
}

Result<std::vector<RegionSize>> region_sizes(const RegionOptions& options) {
  std::vector<RegionSize> sizes;
  std::uint64_t given = 0, open = 0;
  for (const std::string_view text : split_list(options.regions, ',')) {
    given += sizes.emplace_back(TRY(parse_region_size(text))).nodes;
    open += sizes.back().nodes == 0 ? 1 : 0;
  }
  const std::uint64_t total = options.nodes ? *options.nodes : given + open * nodes_per_region;
  if (total > limits::members_max)
    return fail(Code::invalid,
                fmt::format("the regions have {} nodes, but a cluster has at most {}", total, limits::members_max));
  if (total < given + open || (open == 0 && total != given))
    return fail(Code::invalid,
                fmt::format("these regions need {}{}, but the cluster has {}; change --regions or --nodes",
                            open > 0 ? "at least " : "", counted(given + open, "node"), total));
  for (RegionSize& size : sizes) {
    if (size.nodes > 0) continue;
    size.nodes = static_cast<std::uint32_t>((total - given + open - 1) / open);
    given += size.nodes;
    --open;
  }
  return sizes;
}

Result<void> parse_round_trips(const std::vector<std::string>& texts, fault::Geography& geography) {
  std::optional<Duration> others;
  for (const std::string& text : texts) {
    const std::size_t equals = text.find('='), dot = text.find('.');
    if (equals == text.npos ? others.has_value() : dot > equals)
      return fail(Code::invalid, "--round-trip takes pairs such as us.eu=90ms, and one time for all other pairs");
    const Duration time = TRY(parse_duration(equals == text.npos ? text : text.substr(equals + 1)));
    if (equals == text.npos) {
      others = time;
    } else {
      TRY(add_round_trip(geography, {text.substr(0, dot), text.substr(dot + 1, equals - dot - 1)}, time));
    }
  }
  const fault::Geography known = fault::three_continents(3);
  for (const RegionPair& ends : pairs_without_round_trip(geography)) {
    if (!others && !has_round_trip(known, ends))
      return fail(Code::invalid, fmt::format("the round trip between {0} and {1} is missing; add --round-trip "
                                             "{0}.{1}=80ms, or --round-trip 80ms for all other pairs",
                                             ends.first, ends.second));
    TRY(add_round_trip(geography, ends, others.value_or(known.round_trip(ends.first, ends.second))));
  }
  return {};
}

}  // namespace

Result<void> add_region(fault::Geography& geography, fault::Region region) {
  TRY(topology::check_region_name(region.name));
  if (fault::is_selector_word(region.name))
    return fail(Code::invalid,
                fmt::format("'{}' already selects nodes in faults; give the region another name", region.name));
  if (std::ranges::count(geography.regions, region.name, &fault::Region::name) > 0)
    return fail(Code::invalid, "there are two regions called " + region.name);
  for (const NodeId node : region.nodes) {
    if (const fault::Region* other = region_with(geography, node))
      return fail(Code::invalid, fmt::format("{} is already in the region {}", to_string(node), other->name));
  }
  std::ranges::sort(region.nodes);
  geography.regions.push_back(std::move(region));
  return {};
}

std::vector<NodeId> unplaced_nodes(const fault::Geography& geography, std::uint32_t count) {
  std::vector<NodeId> nodes;
  for (std::uint32_t n = 1; nodes.size() < count; ++n) {
    if (region_with(geography, NodeId(n)) == nullptr) nodes.emplace_back(n);
  }
  return nodes;
}

std::uint32_t count_nodes(const fault::Geography& geography) {
  std::size_t count = 0;
  for (const fault::Region& region : geography.regions) count += region.nodes.size();
  return static_cast<std::uint32_t>(count);
}

Result<void> add_round_trip(fault::Geography& geography, const RegionPair& ends, Duration time) {
  std::vector<std::string> names;
  for (const fault::Region& region : geography.regions) names.push_back(region.name);
  for (const std::string& name : {ends.first, ends.second}) {
    TRY(topology::check_region_name(name));
    if (std::ranges::count(names, name) == 0)
      return fail(Code::invalid,
                  fmt::format("there is no region '{}'; did you mean '{}'?", name, nearest(name, names)));
  }
  if (ends.first == ends.second)
    return fail(Code::invalid, "a round trip needs two different regions; within one, there is no delay");
  if (has_round_trip(geography, ends))
    return fail(Code::invalid, fmt::format("the round trip between {} and {} is given twice", ends.first, ends.second));
  if (time < Duration::zero() || time > limits::round_trip_max)
    return fail(Code::invalid,
                fmt::format("a round trip must be at most {:g}s; for a slower link, add a delay as a fault",
                            to_seconds(limits::round_trip_max)));
  geography.round_trips[ends] = time;
  return {};
}

std::vector<RegionPair> pairs_without_round_trip(const fault::Geography& geography) {
  std::vector<RegionPair> pairs;
  for (auto a = geography.regions.begin(); a != geography.regions.end(); ++a) {
    for (auto b = a + 1; b != geography.regions.end(); ++b) {
      if (!has_round_trip(geography, {a->name, b->name})) pairs.emplace_back(a->name, b->name);
    }
  }
  return pairs;
}

Result<fault::Geography> parse_regions(const RegionOptions& options) {
  fault::Geography geography;
  for (const RegionSize& size : TRY(region_sizes(options)))
    TRY(add_region(geography, {.name = size.name, .nodes = unplaced_nodes(geography, size.nodes)}));
  TRY(parse_round_trips(options.round_trips, geography));
  return geography;
}

std::string describe_regions(const fault::Geography& geography) {
  std::string text;
  for (const fault::Region& region : geography.regions) {
    text += (text.empty() ? "" : "; ") + region.name + ':';
    for (const NodeId node : region.nodes) text += ' ' + to_string(node);
  }
  return text;
}

std::string describe_round_trips(const fault::Geography& geography) {
  std::string text;
  for (const auto& [a, b] : pairs_without_round_trip({.regions = geography.regions}))
    text += fmt::format("{}{}.{} {:g} ms", text.empty() ? "" : ", ", a, b, to_milliseconds(geography.round_trip(a, b)));
  return text;
}

}  // namespace rift::chaos::experiment
