#include "chaos/report/fault_words.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/node_list.h"
#include "base/printable.h"
#include "base/text.h"
#include "chaos/fault/kind.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

constexpr std::size_t faults_told_max = 3;
constexpr Duration instant_max = std::chrono::milliseconds(50);

using experiment::InjectedFault;
using fault::Geography;

fault::Nodes without_clients(fault::Nodes nodes) {
  std::erase(nodes, NodeId());
  return nodes;
}

std::string sizes_of(const fault::Cut& cut) {
  std::vector<std::size_t> sizes;
  for (const fault::Nodes& group : cut.groups) sizes.push_back(without_clients(group).size());
  std::sort(sizes.rbegin(), sizes.rend());
  return fmt::format("{}", fmt::join(sizes, "|"));
}

// "18 links between us and eu".
std::string links_named(const fault::Links& links, const Geography& geography) {
  const auto is_reply = [](const fault::Link& link) { return link.to == NodeId(); };
  const auto is_of_clients = [&](const fault::Link& link) { return is_reply(link) != (link.from == NodeId()); };
  if (!links.empty() && std::ranges::all_of(links, is_of_clients)) {
    std::set<NodeId> ends;
    for (const fault::Link& link : links) ends.insert(std::max(link.from, link.to));
    const std::string nodes = people({ends.begin(), ends.end()}, geography);
    return std::ranges::all_of(links, is_reply) ? fmt::format("the links from {} to the clients", nodes)
                                                : "the clients' links to " + nodes;
  }
  std::vector<std::string> regions;
  for (const fault::Region& region : geography.regions) {
    const auto touches = [&](const fault::Link& link) {
      const auto& [from, to] = link;
      return holds(region.nodes, from) || holds(region.nodes, to);
    };
    if (std::ranges::any_of(links, touches)) regions.push_back(printable(region.name));
  }
  if (regions.empty()) return fault::describe(links);
  return fmt::format("{} {} {}", fault::describe(links), regions.size() == 1 ? "in" : "between", listed(regions));
}

std::string tell_cut(const fault::Cut& cut, const Geography& geography) {
  const auto& groups = cut.groups;
  if (cut.is_one_way && groups.size() == 2)
    return fmt::format("messages from {} did not reach {}", people(groups[0], geography), people(groups[1], geography));
  for (std::size_t i = 0; i < groups.size() && groups.size() == 2; ++i) {
    if (groups[i] == fault::Nodes{NodeId()}) return "the clients could not reach " + people(groups[1 - i], geography);
  }
  std::vector<std::string> sides;
  sides.reserve(groups.size());
  for (const fault::Nodes& group : groups) sides.push_back(regions_named(without_clients(group), geography));
  if (sides.size() >= 2 && std::ranges::count(sides, "") == 0) {
    if (sides.size() > 2) return fmt::format("the network was split into {}", fmt::join(sides, " | "));
    if (groups[0].size() > groups[1].size()) std::swap(sides[0], sides[1]);
    return fmt::format("the network cut {} off from {}", sides[0], sides[1]);
  }
  return "the network was split " + sizes_of(cut);
}

std::string tell_fault(const fault::Fault& fault, const Geography& geography) {
  if (const auto* cut = std::get_if<fault::Cut>(&fault)) return tell_cut(*cut, geography);
  if (const auto* of_services = std::get_if<fault::OfServices>(&fault)) return of_services->sentence;
  const fault::Kind& kind = fault::kind_of(fault);
  const fault::Nodes nodes = fault::nodes_of(fault);
  const std::string who =
      kind.is_on_links() ? links_named(fault::links_hit_by(fault), geography) : people(nodes, geography);
  return fault::say(kind.words.past, fault::details_of(fault), {.who = who, .is_plural = nodes.size() > 1});
}

Time end_of(const InjectedFault& injected, Time end_of_run) {
  return injected.end == Time() ? end_of_run : injected.end;
}

// Neighbours that say the same are one: a link that flaps is cut many times.
struct Told {
  std::string text;
  Time from;
  Time to;
  std::string length;
  std::size_t times = 1;
};

std::vector<Told> merge(std::span<const InjectedFault> injected, Time end_of_run, const Geography& geography) {
  std::vector<Told> told;
  for (const InjectedFault& one : injected) {
    if (!was_injected(one)) continue;
    std::string text = tell(one, geography);
    if (!told.empty() && told.back().text == text) {
      ++told.back().times;
      told.back().to = end_of(one, end_of_run);
      continue;
    }
    told.push_back({std::move(text), one.begin, end_of(one, end_of_run), length_of(one, end_of_run)});
  }
  return told;
}

std::string count_kinds(std::span<const InjectedFault> injected, Time end_of_run) {
  using Names = std::pair<std::string_view, std::string_view>;  // of a kind: one, and more
  std::map<Names, std::uint64_t> counts;
  Time from = Time::max(), to{};
  for (const InjectedFault& one : injected) {
    if (!was_injected(one)) continue;
    const fault::Words& words = fault::kind_of(*one.fault).words;
    ++counts[{words.one, words.many}];
    from = std::min(from, one.begin), to = std::max(to, end_of(one, end_of_run));
  }
  std::vector<std::string> parts;
  parts.reserve(counts.size());
  for (const auto& [names, count] : counts) parts.push_back(counted(count, names.first, names.second));
  return fmt::format("within {} the cluster went through {}", in_seconds(to - from), listed(parts));
}

}  // namespace

std::string regions_named(const fault::Nodes& nodes, const Geography& geography) {
  std::vector<std::string> names;
  std::size_t covered = 0;
  for (const fault::Region& region : geography.regions) {
    if (!std::ranges::all_of(region.nodes, [&](NodeId node) { return holds(nodes, node); })) continue;
    names.push_back(printable(region.name));
    covered += region.nodes.size();
  }
  return covered == nodes.size() && covered > 0 ? listed(names) : "";
}

std::string people(const fault::Nodes& nodes, const Geography& geography) {
  const std::string regions = regions_named(nodes, geography);
  if (nodes.size() > 1 && !regions.empty()) return "the nodes in " + regions;
  std::vector<std::string> names;
  for (const NodeId node : nodes) {
    names.push_back(node == NodeId() ? "the clients" : to_string(node));
    if (const std::string& region = geography.region_of(node); !region.empty())
      names.back() += " (" + printable(region) + ')';
  }
  constexpr std::size_t named_max = 9;
  constexpr std::size_t examples = 3;
  if (names.size() > named_max) {
    names.resize(examples);
    names.push_back(fmt::format("{} more nodes", nodes.size() - examples));
  }
  return listed(names);
}

bool is_cut(const InjectedFault& injected) { return injected.as<fault::Cut>() != nullptr; }

bool is_one_way(const InjectedFault& cut) { return cut.as<fault::Cut>()->is_one_way; }

std::string sizes_of_cut(const InjectedFault& cut) { return sizes_of(*cut.as<fault::Cut>()); }

std::vector<fault::Nodes> groups_of(const InjectedFault& injected) {
  std::vector<fault::Nodes> groups = {fault::nodes_of(*injected.fault)};
  if (const auto* cut = injected.as<fault::Cut>()) {
    for (const fault::Nodes& group : cut->groups) groups.push_back(without_clients(group));
  }
  std::erase_if(groups, [](const fault::Nodes& group) { return group.empty(); });
  return groups;
}

std::string tell(const InjectedFault& injected, const Geography& geography) {
  return was_injected(injected) ? tell_fault(*injected.fault, geography) : printable(injected.text);
}

std::uint64_t dropped_packets(std::span<const check::LinkProof> links) {
  std::uint64_t packets = 0;
  for (const check::LinkProof& link : links) packets += link.packets;
  return packets;
}

std::string proof_of(const InjectedFault& injected) {
  std::vector<std::string> parts;
  if (!injected.effect.links.empty()) {
    std::uint64_t bytes = 0, proven = 0;
    for (const check::LinkProof& link : injected.effect.links)
      bytes += link.bytes_held, proven += link.proof() > 0 ? 1 : 0;
    const std::uint64_t packets = dropped_packets(injected.effect.links);
    parts.push_back(fmt::format("{} of {} links {}{}", proven, injected.effect.links.size(),
                                packets == 0 ? "blocked traffic" : "dropped " + counted(packets, "packet", "packets"),
                                bytes == 0 ? "" : fmt::format(" ({} bytes)", grouped(bytes))));
  }
  for (const check::FaultProof& proof : injected.effect.proofs)
    parts.push_back(fmt::format("{}: {}", printable(proof.what), grouped(proof.count)));
  return parts.empty() ? "no effect was measured" : listed(parts);
}

std::string tell_inner_proofs(std::span<const InjectedFault> injected) {
  std::vector<check::FaultProof> sums;
  for (const InjectedFault& one : injected) {
    // The simulator, and a node that injects a fault itself, only count the faults.
    const bool is_traced = (one.as<fault::PowerLoss>() != nullptr || one.as<fault::StepClock>() != nullptr) &&
                           one.effect.proofs.size() > 1;
    if (!is_traced && one.as<fault::Damage>() == nullptr && one.as<fault::RunCommand>() == nullptr) continue;
    for (const check::FaultProof& proof : std::span(one.effect.proofs).subspan(is_traced ? 1 : 0)) {
      const auto sum = std::ranges::find(sums, proof.what, &check::FaultProof::what);
      if (sum == sums.end()) {
        sums.push_back(proof);
      } else {
        sum->count += proof.count;
      }
    }
  }
  std::string text;
  for (const check::FaultProof& sum : sums)
    text += fmt::format("{}{}: {}.", text.empty() ? "" : " ", capitalized(printable(sum.what)), grouped(sum.count));
  return text;
}

std::string length_of(const InjectedFault& injected, Time end_of_run) {
  const Duration length = end_of(injected, end_of_run) - injected.begin;
  return length < instant_max ? "" : "for " + in_seconds(length);
}

std::string tell_all(std::span<const InjectedFault> injected, Time end_of_run, const Geography& geography) {
  const std::vector<Told> told = merge(injected, end_of_run, geography);
  if (told.size() > faults_told_max) return count_kinds(injected, end_of_run);
  std::string text;
  for (std::size_t i = 0; i < told.size(); ++i) {
    const Told& one = told[i];
    if (i > 0) text += one.from < told[i - 1].to ? "; meanwhile, " : "; later, ";
    if (one.times > 1) {
      text += fmt::format("{} times within {} {}", grouped(one.times), in_seconds(one.to - one.from), one.text);
    } else {
      text += one.length.empty() ? one.text : one.length + ' ' + one.text;
    }
  }
  return text;
}

}  // namespace rift::chaos::report
