#include "chaos/lab_host/remote.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/overloaded.h"
#include "chaos/live/network.h"
#include "cluster/control.h"
#include "cluster/plan.h"

namespace rift::chaos::lab {
namespace {

using nlohmann::json;

constexpr auto call_limit = std::chrono::seconds(60);  // a restart takes part of it
constexpr double bytes_per_mbit = 1e6 / 8;

// One request to the supervisor, and the command that sends the same.
struct Order {
  json request;
  std::string command;
};
using Orders = std::vector<Order>;

Result<json> ask(const std::string& dir, const json& request) {
  const json answer =
      json::parse(TRY(cluster::control_call(cluster::control_path(dir), request.dump(), call_limit)), nullptr, false);
  if (!answer.is_object()) return fail(Code::corruption, "the supervisor's response is not a JSON object");
  if (!answer.value("ok", false)) return fail(Code::invalid, answer.value("why", "the supervisor refused the request"));
  return answer;
}

Order cut_order(const fault::Cut& cut) {
  std::string groups;
  for (const fault::Nodes& group : cut.groups) {
    if (!groups.empty()) groups += " / ";
    for (const NodeId node : group) groups += (node == group.front() ? "" : ",") + end_name(node);
  }
  return {{{"do", "cut"}, {"groups", groups}, {"one_way", cut.is_one_way}},
          fmt::format("net cut {}{}", groups, cut.is_one_way ? " --one-way" : "")};
}

// `request` lacks only the link. `amount` is the end of the command.
Orders link_orders(const fault::Links& links, json request, const std::string& amount) {
  Orders orders;
  for (const fault::Link& link : links) {
    request.update({{"from", end_name(link.from)}, {"to", end_name(link.to)}});
    orders.push_back({request, fmt::format("net {} '{}>{}'{}", request.at("do").get<std::string>(), end_name(link.from),
                                           end_name(link.to), amount)});
  }
  return orders;
}

Orders node_orders(const fault::Nodes& nodes, json request, const std::string& amount = {}) {
  Orders orders;
  for (const NodeId node : nodes) {
    request["node"] = to_string(node);
    orders.push_back(
        {request, fmt::format("cluster {} {}{}", request.at("do").get<std::string>(), to_string(node), amount)});
  }
  return orders;
}

// Empty if the control socket does not offer the fault.
Orders orders_for(const fault::Fault& fault) {
  return std::visit(
      overloaded{[](const fault::Cut& f) { return Orders{cut_order(f)}; },
                 [](const fault::Delay& f) {
                   const double ms = to_milliseconds(f.delay);
                   const double jitter = to_milliseconds(f.jitter);
                   return link_orders(
                       f.links, {{"do", "delay"}, {"ms", ms}, {"jitter_ms", jitter}},
                       fmt::format(" {}ms{}", ms, jitter > 0 ? fmt::format(" --jitter {}ms", jitter) : ""));
                 },
                 [](const fault::Loss& f) {
                   return link_orders(f.links, {{"do", "loss"}, {"share", f.share}}, fmt::format(" {}", f.share));
                 },
                 [](const fault::Limit& f) {
                   const double mbit = static_cast<double>(f.bytes_per_second) / bytes_per_mbit;
                   return link_orders(f.links, {{"do", "limit"}, {"mbit", mbit}},
                                      mbit > 0 ? fmt::format(" {}mbit", mbit) : " 0");
                 },
                 [](const fault::Reset& f) {
                   return link_orders(f.links, {{"do", "reset"}}, "");
                 },
                 [](const fault::Kill& f) {
                   return node_orders(f.nodes, {{"do", "kill"}});
                 },
                 [](const fault::Pause& f) {
                   return node_orders(f.nodes, {{"do", "pause"}});
                 },
                 [](const fault::Restart& f) {
                   return node_orders(f.nodes, {{"do", "restart"}});
                 },
                 [](const fault::StepClock& f) {
                   return node_orders(f.nodes, {{"do", "clock"}, {"ms", f.by.count()}},
                                      fmt::format(" {:+}s", to_seconds(f.by)));
                 },
                 [](const fault::Garble&) { return Orders(); }, [](const fault::PowerLoss&) { return Orders(); },
                 [](const fault::Disk&) { return Orders(); }, [](const fault::ChangeMembers&) { return Orders(); },
                 [](const fault::OfServices&) { return Orders(); }},
      fault);
}

Orders orders_against(const Trouble& trouble) {
  const fault::Nodes nodes = fault::nodes_of(trouble.fault);
  if (const auto* delay = std::get_if<fault::Delay>(&trouble.fault)) return orders_for(fault::Delay{delay->links});
  if (const auto* loss = std::get_if<fault::Loss>(&trouble.fault)) return orders_for(fault::Loss{loss->links});
  if (const auto* limit = std::get_if<fault::Limit>(&trouble.fault)) return orders_for(fault::Limit{limit->links});
  if (std::holds_alternative<fault::StepClock>(trouble.fault)) return orders_for(fault::StepClock{nodes});
  if (std::holds_alternative<fault::Kill>(trouble.fault)) return orders_for(fault::Restart{nodes});
  if (std::holds_alternative<fault::Pause>(trouble.fault)) return node_orders(nodes, {{"do", "resume"}});
  return {{{{"do", "heal"}, {"cut", trouble.id}}, trouble.id.empty() ? "net heal" : "net heal " + trouble.id}};
}

Result<Commands> carry_out(const Orders& orders, const std::string& dir, const std::string& flag) {
  Commands commands;
  for (const Order& order : orders) {
    TRY(ask(dir, order.request));
    commands.push_back("rift " + order.command + flag);
  }
  return commands;
}

// The supervisor writes "{n1 n2} {n3 n4 n5}".
Result<Trouble> read_cut(const json& cut) {
  std::string text;
  for (const char symbol : cut.at("groups").get<std::string>()) {
    const bool is_between_groups = text.ends_with('/');
    if (symbol != '{' && !(symbol == ' ' && is_between_groups))
      text += symbol == '}' ? '/' : symbol == ' ' ? ',' : symbol;
  }
  if (text.ends_with('/')) text.pop_back();
  return Trouble{cut.at("cut"), fault::Cut{TRY(live::parse_groups(text)), cut.at("one_way")}};
}

// Both directions of a link are one trouble if they suffer the same.
template <class Kind>
void add_slowed(Kind slowed, const std::string& amount, std::vector<Trouble>& troubles) {
  const fault::Link link = slowed.links.front();
  Kind back = slowed;
  back.links = {{link.to, link.from}};
  const auto other = std::ranges::find(troubles, fault::Fault(back), &Trouble::fault);
  if (other != troubles.end()) {
    slowed.links = {back.links.front(), link};
    troubles.erase(other);
  }
  troubles.push_back({fmt::format("{} {} {}", fault::name_of(slowed), where_of(slowed), amount), slowed});
}

Result<void> read_link(const json& link, std::vector<Trouble>& troubles) {
  const NodeId from = TRY(live::parse_end(link.at("from")));
  const fault::Links way = {{from, TRY(live::parse_end(link.at("to")))}};
  const auto duration = [&](const char* field) { return Duration(std::llround(link.value(field, 0.0) * 1e6)); };
  if (duration("delay_ms") > Duration::zero())
    add_slowed(fault::Delay{way, duration("delay_ms"), duration("jitter_ms")}, link.at("delay_ms").dump(), troubles);
  if (const double share = link.value("loss", 0.0); share > 0)
    add_slowed(fault::Loss{way, share}, link.at("loss").dump(), troubles);
  if (const double mbit = link.value("limit_mbit", 0.0); mbit > 0) {
    add_slowed(fault::Limit{way, static_cast<std::uint64_t>(std::llround(mbit * bytes_per_mbit))},
               link.at("limit_mbit").dump(), troubles);
  }
  return {};
}

Result<void> read_node(const json& report, Situation& situation) {
  const std::string name = report.at("node");
  const NodeId node = TRY(live::parse_node(name));
  situation.nodes.push_back(node);
  if (report.at("state") == "stopped") situation.troubles.push_back({"kill " + name, fault::Kill{{node}}});
  if (report.at("state") == "paused") situation.troubles.push_back({"pause " + name, fault::Pause{{node}}});
  if (const auto ms = std::llround(report.value("clock_ms", 0.0)); ms != 0)
    situation.troubles.push_back(
        {fmt::format("clock {} {}", name, ms), fault::StepClock{{node}, std::chrono::milliseconds(ms)}});
  return {};
}

Result<fault::Geography> read_geography(const json& network) {
  fault::Geography geography;
  for (const json& region : network.value("regions", json::array())) {
    geography.regions.push_back({.name = region.at("name"), .nodes = {}});
    for (const json& node : region.at("nodes")) geography.regions.back().nodes.push_back(TRY(live::parse_node(node)));
  }
  for (const json& trip : network.value("round_trips", json::array()))
    geography.round_trips[trip.at("between").get<std::pair<std::string, std::string>>()] =
        Duration(std::llround(trip.at("ms").get<double>() * 1e6));
  return geography;
}

}  // namespace

Result<Situation> Remote::look() const {
  const json status = TRY(ask(dir_, {{"do", "status"}}));
  const json network = TRY(ask(dir_, {{"do", "show"}}));
  try {
    Situation situation;
    situation.geography = TRY(read_geography(network));
    for (const json& cut : network.at("cuts")) situation.troubles.push_back(TRY(read_cut(cut)));
    for (const json& node : status.at("nodes")) TRY(read_node(node, situation));
    for (const json& link : network.at("links")) TRY(read_link(link, situation.troubles));
    return situation;
  } catch (const json::exception& error) {
    return fail(Code::corruption, std::string("cannot parse the supervisor's response: ") + error.what());
  }
}

Result<Commands> Remote::begin(const fault::Fault& fault) {
  const Orders orders = orders_for(fault);
  if (orders.empty()) return fail(Code::unsupported, "the lab does not support this fault: " + fault::describe(fault));
  return carry_out(orders, dir_, flag_);
}

Result<Commands> Remote::end(const Trouble& trouble) { return carry_out(orders_against(trouble), dir_, flag_); }

}  // namespace rift::chaos::lab
