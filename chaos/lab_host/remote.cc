#include "chaos/lab_host/remote.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/node_name.h"
#include "chaos/fault/kind.h"
#include "chaos/live/network.h"
#include "cluster/control.h"
#include "cluster/plan.h"

namespace rift::chaos::lab {
namespace {

using nlohmann::json;

constexpr auto call_limit = std::chrono::seconds(60);  // a restart takes part of it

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

Orders node_orders(const fault::Nodes& nodes, json request, const std::string& amount = {}) {
  Orders orders;
  for (const NodeId node : nodes) {
    request["node"] = to_string(node);
    orders.push_back(
        {request, fmt::format("cluster {} {}{}", request.at("do").get<std::string>(), to_string(node), amount)});
  }
  return orders;
}

// Empty if the lab does not offer the fault.
Orders orders_for(const fault::Fault& fault) {
  if (const auto* cut = std::get_if<fault::Cut>(&fault)) return {cut_order(*cut)};
  const fault::Kind& kind = fault::kind_of(fault);
  if (!kind.is_in(fault::lab_lessons)) return {};
  const fault::Details details = fault::details_of(fault);
  json request = {{"do", kind.name}};
  std::string amounts;
  for (const fault::Parameter& parameter : kind.parameters) {
    const double amount = fault::amount_of(parameter, details);
    request[std::string(parameter.socket.name)] = amount;
    if (parameter.argument.is_flag() && amount == 0) continue;
    if (parameter.argument.is_flag()) amounts += fmt::format(" {}", parameter.argument.name);
    amounts += ' ' + fault::amount_text(parameter, details);
  }
  Orders orders = node_orders(fault::nodes_of(fault), request, amounts);
  for (const fault::Link& link : fault::links_hit_by(fault)) {
    const std::string from = end_name(link.from), to = end_name(link.to);
    request.update({{"from", from}, {"to", to}});
    orders.push_back({request, fmt::format("net {} '{}>{}'{}", kind.name, from, to, amounts)});
  }
  return orders;
}

// The amount 0 ends a fault that has one.
Orders orders_against(const Trouble& trouble) {
  const fault::Nodes nodes = fault::nodes_of(trouble.fault);
  if (const fault::Kind& kind = fault::kind_of(trouble.fault); !kind.parameters.empty())
    return orders_for(fault::make_fault(fault::defaults_of(kind), nodes, fault::links_hit_by(trouble.fault)));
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

Result<NodeId> read_end(const json& name) { return TRY(live::parse_place(name, {})).front(); }

Result<Trouble> read_cut(const json& cut) {
  fault::Cut read{.groups = {}, .is_one_way = cut.at("one_way")};
  for (const json& side : cut.at("sides")) {
    read.groups.emplace_back();
    for (const json& name : side) read.groups.back().push_back(TRY(read_end(name)));
  }
  return Trouble{cut.at("cut"), read};
}

// Both directions of a link are one trouble if they suffer the same.
void add_slowed(const fault::Details& details, fault::Link link, const json& amount, std::vector<Trouble>& troubles) {
  fault::Links links = {link};
  const fault::Link back{link.to, link.from};
  const auto other = std::ranges::find(troubles, fault::make_fault(details, {}, {back}), &Trouble::fault);
  if (other != troubles.end()) {
    links = {back, link};
    troubles.erase(other);
  }
  const fault::Fault slowed = fault::make_fault(details, {}, links);
  troubles.push_back({fmt::format("{} {} {}", fault::name_of(slowed), where_of(slowed), amount.dump()), slowed});
}

Result<void> read_link(const json& link, std::vector<Trouble>& troubles) {
  const NodeId from = TRY(read_end(link.at("from")));
  const NodeId to = TRY(read_end(link.at("to")));
  for (const fault::Kind& kind : fault::kinds()) {
    if (kind.hits != fault::Hits::links || !kind.is_in(fault::lab_lessons) || kind.parameters.empty()) continue;
    fault::Details details = fault::defaults_of(kind);
    for (const fault::Parameter& parameter : kind.parameters)
      fault::set_amount(parameter, link.value(std::string(parameter.socket.reported), 0.0), details);
    if (fault::why_incomplete(details).empty())
      add_slowed(details, {from, to}, link.at(std::string(kind.parameters.front().socket.reported)), troubles);
  }
  return {};
}

Result<void> read_node(const json& report, Situation& situation) {
  const std::string name = report.at("node");
  const NodeId node = TRY(parse_node(name));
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
    for (const json& node : region.at("nodes")) geography.regions.back().nodes.push_back(TRY(parse_node(node)));
  }
  for (const json& trip : network.value("round_trips", json::array()))
    geography.round_trips[trip.at("between").get<std::pair<std::string, std::string>>()] =
        Duration(std::llround(trip.at("ms").get<double>() * 1e6));
  return geography;
}

}  // namespace

Result<Situation> Remote::look() const {
  const json status = TRY(ask(dir_, {{"do", "status"}}));
  const json network = TRY(ask(dir_, {{"do", "show"}, {"sides", true}}));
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
