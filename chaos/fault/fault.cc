#include "chaos/fault/fault.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/overloaded.h"

namespace rift::chaos::fault {
namespace {

std::string name_of_end(NodeId node) { return node == NodeId() ? "c" : to_string(node); }

std::string show(const Nodes& nodes) {
  constexpr std::size_t named_max = 10;  // nine nodes and the clients
  if (nodes.size() > named_max)
    return fmt::format("{} {} and {} more", name_of_end(nodes[0]), name_of_end(nodes[1]), nodes.size() - 2);
  std::string text;
  for (const NodeId node : nodes) text += (text.empty() ? "" : " ") + name_of_end(node);
  return text;
}

std::string show(const Cut& cut) {
  std::string text;
  for (const Nodes& group : cut.groups) text += (text.empty() ? "" : cut.is_one_way ? " > " : " / ") + show(group);
  return text;
}

}  // namespace

Links Cut::links() const {
  Links links;
  for (std::size_t i = 0; i < groups.size(); ++i) {
    for (std::size_t j = 0; j < groups.size(); ++j) {
      if (i == j || (is_one_way && i != 0)) continue;
      const Links some = links_between(groups[i], groups[j]);
      links.insert(links.end(), some.begin(), some.end());
    }
  }
  return links;
}

Links links_between(const Nodes& from, const Nodes& to) {
  Links links;
  for (const NodeId a : from) {
    for (const NodeId b : to) {
      if (a != b) links.push_back({a, b});
    }
  }
  return links;
}

std::string_view name_of(const Fault& fault) {
  return std::visit(
      overloaded{[](const Cut&) { return "cut"; }, [](const Delay&) { return "delay"; },
                 [](const Loss&) { return "loss"; }, [](const Limit&) { return "limit"; },
                 [](const Garble&) { return "garble"; }, [](const Reset&) { return "reset"; },
                 [](const Kill&) { return "kill"; }, [](const PowerLoss&) { return "power_loss"; },
                 [](const Pause&) { return "pause"; }, [](const Restart&) { return "restart"; },
                 [](const StepClock&) { return "clock"; }, [](const Disk&) { return "disk"; },
                 [](const ChangeMembers&) { return "members"; }, [](const OfServices&) { return "service_fault"; }},
      fault);
}

std::string describe(const Links& links) {
  if (links.size() > 4) return fmt::format("{} links", links.size());
  std::string text;
  for (const Link& link : links)
    text += fmt::format("{}{}>{}", text.empty() ? "" : " ", name_of_end(link.from), name_of_end(link.to));
  return text;
}

std::string describe(const Fault& fault) {
  return std::visit(
      overloaded{[](const Cut& f) { return "cut " + show(f); },
                 [](const Delay& f) {
                   return fmt::format(
                       "delay {} by {:.0f} ms{}", describe(f.links), to_milliseconds(f.delay),
                       f.jitter == Duration::zero() ? "" : fmt::format(" +- {:.0f}", to_milliseconds(f.jitter)));
                 },
                 [](const Loss& f) {
                   return fmt::format("lose {:g} % of the packets of {}", f.share * 100, describe(f.links));
                 },
                 [](const Limit& f) {
                   return fmt::format("limit {} to {:g} kbit/s", describe(f.links),
                                      static_cast<double>(f.bytes_per_second) / 125);
                 },
                 [](const Garble& f) {
                   return fmt::format("deliver {:g} % of the messages twice and {:g} % out of order", f.repeat * 100,
                                      f.reorder * 100);
                 },
                 [](const Reset& f) { return "reset " + describe(f.links); },
                 [](const Kill& f) { return "kill " + show(f.nodes); },
                 [](const PowerLoss& f) { return "power loss of " + show(f.nodes); },
                 [](const Pause& f) { return "pause " + show(f.nodes); },
                 [](const Restart& f) { return "restart " + show(f.nodes); },
                 [](const StepClock& f) {
                   return fmt::format("set the clock of {} {:+g} s", show(f.nodes),
                                      static_cast<double>(f.by.count()) / 1000);
                 },
                 [](const Disk& f) { return fmt::format("disk of {}: {}", show(f.nodes), to_string(f.trouble)); },
                 [](const ChangeMembers& f) {
                   if (f.move == MemberMove::shrink) return std::string("shrink");
                   return fmt::format("{} {}", to_string(f.move), to_string(f.node));
                 },
                 [](const OfServices& f) { return f.text; }},
      fault);
}

std::string_view to_string(DiskTrouble trouble) {
  switch (trouble) {
    case DiskTrouble::full:
      return "full";
    case DiskTrouble::slow:
      return "slow";
    case DiskTrouble::failing_sync:
      return "failing sync";
    case DiskTrouble::lazy_sync:
      return "lazy sync";
  }
  return "";
}

std::string_view to_string(MemberMove move) {
  switch (move) {
    case MemberMove::add:
      return "add";
    case MemberMove::remove:
      return "remove";
    case MemberMove::replace:
      return "replace";
    case MemberMove::lead:
      return "lead";
    case MemberMove::shrink:
      return "shrink";
  }
  return "";
}

Nodes nodes_of(const Fault& fault) {
  return std::visit(
      [](const auto& f) -> Nodes {
        if constexpr (requires { f.nodes; }) return f.nodes;
        if constexpr (requires { f.node; }) return {f.node};
        return {};
      },
      fault);
}

Nodes stopped_by(const Fault& fault) {
  const auto* disk = std::get_if<Disk>(&fault);
  const bool stops = std::holds_alternative<Kill>(fault) || std::holds_alternative<PowerLoss>(fault) ||
                     std::holds_alternative<Pause>(fault) ||
                     (disk != nullptr && disk->trouble == DiskTrouble::failing_sync);
  return stops ? nodes_of(fault) : Nodes();
}

}  // namespace rift::chaos::fault
