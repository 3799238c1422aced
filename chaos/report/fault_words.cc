#include "chaos/report/fault_words.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/node_list.h"
#include "base/text.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

constexpr std::size_t faults_told_max = 3;
constexpr Duration instant_max = std::chrono::milliseconds(50);

using experiment::InjectedFault;
using fault::Geography;

std::string_view was(const fault::Nodes& nodes) { return nodes.size() > 1 ? "were" : "was"; }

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

// How one fault is told, and what its kind is called where faults are only counted.
struct Words {
  std::string sentence;
  std::string_view one;
  std::string_view more;
};

Words words_of(const fault::Cut& cut, const Geography& geography) {
  const auto words = [](std::string sentence) { return Words{std::move(sentence), "cut", "cuts"}; };
  const auto& groups = cut.groups;
  if (cut.is_one_way && groups.size() == 2)
    return words(
        fmt::format("messages from {} did not reach {}", people(groups[0], geography), people(groups[1], geography)));
  for (std::size_t i = 0; i < groups.size() && groups.size() == 2; ++i) {
    if (groups[i] == fault::Nodes{NodeId()})
      return words("the clients could not reach " + people(groups[1 - i], geography));
  }
  std::vector<std::string> sides;
  sides.reserve(groups.size());
  for (const fault::Nodes& group : groups) sides.push_back(regions_named(without_clients(group), geography));
  if (sides.size() >= 2 && std::ranges::count(sides, "") == 0) {
    if (sides.size() > 2) return words(fmt::format("the network was split into {}", fmt::join(sides, " | ")));
    if (groups[0].size() > groups[1].size()) std::swap(sides[0], sides[1]);
    return words(fmt::format("the network cut {} off from {}", sides[0], sides[1]));
  }
  return words("the network was split " + sizes_of(cut));
}
Words words_of(const fault::Delay& f, const Geography& geography) {
  const bool has_jitter = f.jitter != Duration::zero();
  return {fmt::format("messages on {} were delayed by {:.0f} ms{}", links_named(f.links, geography),
                      to_milliseconds(f.delay),
                      has_jitter ? fmt::format(" with {:.0f} ms of jitter", to_milliseconds(f.jitter)) : ""),
          "slow link", "slow links"};
}
Words words_of(const fault::Loss& f, const Geography& geography) {
  return {
      fmt::format("the network dropped {:g} % of the packets on {}", f.share * 100, links_named(f.links, geography)),
      "lossy link", "lossy links"};
}
Words words_of(const fault::Limit& f, const Geography& geography) {
  const double kilobits = static_cast<double>(f.bytes_per_second) / 125;
  return {fmt::format("the bandwidth of {} was limited to {:g} kbit/s", links_named(f.links, geography), kilobits),
          "bandwidth limit", "bandwidth limits"};
}
Words words_of(const fault::Garble& f, const Geography&) {
  return {fmt::format("the network delivered {:g} % of the messages twice and {:g} % out of order", f.repeat * 100,
                      f.reorder * 100),
          "period of duplicated or reordered messages", "periods of duplicated or reordered messages"};
}
Words words_of(const fault::Reset& f, const Geography& geography) {
  return {fmt::format("the connections of {} were reset", links_named(f.links, geography)), "connection reset",
          "connection resets"};
}
Words words_of(const fault::Kill& f, const Geography& geography) {
  return {fmt::format("{} {} killed", people(f.nodes, geography), was(f.nodes)), "kill", "kills"};
}
Words words_of(const fault::PowerLoss& f, const Geography& geography) {
  return {people(f.nodes, geography) + " lost power", "power loss", "power losses"};
}
Words words_of(const fault::Pause& f, const Geography& geography) {
  return {fmt::format("{} {} paused", people(f.nodes, geography), was(f.nodes)), "pause", "pauses"};
}
Words words_of(const fault::Restart& f, const Geography& geography) {
  return {fmt::format("{} {} restarted", people(f.nodes, geography), was(f.nodes)), "restart", "restarts"};
}
Words words_of(const fault::StepClock& f, const Geography& geography) {
  return {fmt::format("the clock{} of {} {} {:g} s {}", f.nodes.size() > 1 ? "s" : "", people(f.nodes, geography),
                      was(f.nodes), std::abs(to_seconds(f.by)), f.by.count() < 0 ? "behind" : "ahead"),
          "clock jump", "clock jumps"};
}
Words words_of(const fault::Disk& f, const Geography& geography) {
  const bool is_state = f.trouble == fault::DiskTrouble::full || f.trouble == fault::DiskTrouble::slow;
  return {
      fmt::format("the disk of {} {} {}", people(f.nodes, geography), is_state ? "was" : "had a", to_string(f.trouble)),
      "disk fault", "disk faults"};
}
Words words_of(const fault::ChangeMembers& f, const Geography& geography) {
  if (f.move == fault::MemberMove::add) return {"a new node joined the cluster", "new node", "new nodes"};
  if (f.move == fault::MemberMove::lead)
    return {people({f.node}, geography) + " took over as leader", "leadership transfer", "leadership transfers"};
  if (f.move == fault::MemberMove::shrink)
    return {"the partitions dropped replicas and regained them", "change of replicas", "changes of replicas"};
  if (f.move == fault::MemberMove::remove)
    return {people({f.node}, geography) + " left the cluster", "removed node", "removed nodes"};
  return {people({f.node}, geography) + " got a new, empty disk", "replaced disk", "replaced disks"};
}
Words words_of(const fault::OfServices& f, const Geography&) {
  return {f.sentence, "fault of a service", "faults of services"};
}

// The fault was injected.
Words words_of(const InjectedFault& injected, const Geography& geography) {
  return std::visit([&](const auto& kind) { return words_of(kind, geography); }, *injected.fault);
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
    const Words words = words_of(one, {});
    ++counts[{words.one, words.more}];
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
  return was_injected(injected) ? words_of(injected, geography).sentence : printable(injected.text);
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
