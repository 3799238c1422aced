#include "chaos/live/requests.h"

#include <algorithm>
#include <functional>
#include <map>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/node_name.h"
#include "chaos/fault/kind.h"

namespace rift::chaos::live {
namespace {

using fault::end_name;
using nlohmann::json;

constexpr double bytes_per_mbit = 1e6 / 8;

json text(std::uint64_t number) { return std::to_string(number); }  // 64-bit numbers are strings

json to_json(const check::LinkProof& proof) {
  return {{"from", end_name(proof.from)},
          {"to", end_name(proof.to)},
          {"bytes_held", text(proof.bytes_held)},
          {"connections", text(proof.connections)}};
}

json to_json(const Cut& cut) {
  return {{"cut", cut.name},
          {"groups", to_string(cut.groups)},
          {"one_way", cut.kind == CutKind::one_way},
          {"links", text(cut.links.size())}};
}

json to_json(const HealedCut& healed) {
  json value = to_json(healed.cut);
  value["proof"] = json::array();
  for (const auto& link : healed.links) value["proof"].push_back(to_json(link));
  return value;
}

json to_json(const LinkState& link) {
  return {{"from", end_name(link.id.from)},
          {"to", end_name(link.id.to)},
          {"cut", link.cut},
          {"delay_ms", to_milliseconds(link.delay)},
          {"jitter_ms", to_milliseconds(link.jitter)},
          {"loss", link.loss},
          {"limit_mbit", static_cast<double>(link.rate) / bytes_per_mbit},
          {"connections", text(link.counters.open)},
          {"bytes", text(link.counters.bytes_forward + link.counters.bytes_back)},
          {"bytes_held", text(link.counters.bytes_held)},
          {"pieces_slowed", text(link.counters.pieces_slowed)},
          {"connections_held", text(link.counters.connections_held)},
          {"connections_reset", text(link.counters.connections_reset)},
          {"connections_refused", text(link.counters.connections_refused)}};
}

// An answer may quote the request, which may contain any bytes.
std::string line_of(const json& answer) { return answer.dump(-1, ' ', false, json::error_handler_t::replace); }

json failure(const Error& error) {
  return {{"ok", false}, {"code", std::string(rift::to_string(error.code))}, {"why", error.detail}};
}

json outcome(const Result<void>& result) { return result ? json{{"ok", true}} : failure(result.error()); }

void add_geography(const fault::Geography& geography, json& answer) {
  if (geography.empty()) return;
  for (const fault::Region& region : geography.regions) {
    json nodes = json::array();
    for (const NodeId node : region.nodes) nodes.push_back(end_name(node));
    answer["regions"].push_back({{"name", region.name}, {"nodes", nodes}});
  }
  answer["round_trips"] = json::array();
  for (const auto& [ends, time] : geography.round_trips)
    answer["round_trips"].push_back(
        {{"between", json::array({ends.first, ends.second})}, {"ms", to_milliseconds(time)}});
}

json status(const cluster::Supervisor& supervisor, const Network& network) {
  const cluster::Plan plan = supervisor.plan();
  json answer = {{"ok", true}, {"schema", "rift.cluster_status/1"}, {"name", plan.name}, {"dir", plan.dir}};
  answer["nodes"] = json::array();
  for (const auto& report : supervisor.report()) {
    const cluster::NodePlan* node = plan.find(report.node);
    answer["nodes"].push_back({{"node", end_name(report.node)},
                               {"state", std::string(to_string(report.state))},
                               {"pid", report.pid},
                               {"exit", report.exit_text},
                               {"clock_ms", report.clock_offset.count()},
                               {"listen", node->listen},
                               {"peer_listen", node->peer_listen},
                               {"http", node->http},
                               {"redis", node->redis},
                               {"client_proxy", node->client_proxy}});
  }
  add_geography(network.geography(), answer);
  answer["cuts"] = json::array();
  for (const Cut& cut : network.cuts()) answer["cuts"].push_back(to_json(cut));
  return answer;
}

json do_cut(Network& network, const json& request) {
  const auto groups = parse_groups(request.value("groups", ""), network.geography(), network.nodes());
  if (!groups) return failure(groups.error());
  const auto cut = network.cut(*groups, request.value("one_way", false) ? CutKind::one_way : CutKind::both_ways);
  if (!cut) return failure(cut.error());
  json answer = to_json(*cut);
  answer["ok"] = true;
  return answer;
}

json do_heal(Network& network, const json& request) {
  const auto healed = network.heal(request.value("cut", ""));
  if (!healed) return failure(healed.error());
  json answer = {{"ok", true}, {"healed", json::array()}};
  for (const auto& cut : *healed) answer["healed"].push_back(to_json(cut));
  return answer;
}

// Either end of the request's link may be a group, as in a cut.
Result<void> for_each_link(const Network& network, const json& request,
                           const std::function<Result<void>(LinkId)>& act) {
  const Groups ends = TRY(
      parse_groups(request.value("from", "") + '/' + request.value("to", ""), network.geography(), network.nodes()));
  if (ends.size() != 2) return rift::fail(Code::invalid, "a link has two ends, as in n1>n3 or n1>rest");
  const std::vector<NodeId>&senders = ends[0], &receivers = ends[1];
  const bool is_one_link = senders.size() == 1 && receivers.size() == 1;
  for (const NodeId from : senders) {
    for (const NodeId to : receivers) {
      if (from != to || is_one_link) TRY(act({.from = from, .to = to}));
    }
  }
  return {};
}

// The ranges keep the conversion safe. Network checks its own, exact limits.
Result<fault::Details> details_in(const json& request, const fault::Kind& kind) {
  fault::Details details = fault::defaults_of(kind);
  for (const fault::Parameter& parameter : kind.parameters) {
    const fault::Parameter::Socket& form = parameter.socket;
    if (form.name.empty()) continue;
    const double amount = request.value(std::string(form.name), form.missing);
    if (!(amount >= form.least && amount <= form.most)) return rift::fail(Code::invalid, std::string(form.why_wrong));
    fault::set_amount(parameter, amount, details);
  }
  return details;
}

json answer_for_links(const json& request, const fault::Details& details, Network& network) {
  std::size_t connections = 0;
  const auto done = for_each_link(network, request, [&](LinkId link) -> Result<void> {
    if (details.action == fault::Action::delay) TRY(network.delay(link, details.by, details.jitter));
    if (details.action == fault::Action::loss) TRY(network.lose(link, details.share));
    if (details.action == fault::Action::limit) TRY(network.limit(link, details.bytes_per_second));
    if (details.action == fault::Action::reset) connections += TRY(network.reset(link));
    return {};
  });
  json answer = outcome(done);
  if (done && details.action == fault::Action::reset) answer["connections"] = text(connections);
  return answer;
}

json do_show(const Network& network, const json& request) {
  json answer = {{"ok", true}, {"schema", "rift.net/1"}, {"cuts", json::array()}, {"links", json::array()}};
  for (const Cut& cut : network.cuts()) {
    json& shown = answer["cuts"].emplace_back(to_json(cut));
    for (std::size_t i = 0; i < cut.groups.size() && request.value("sides", false); ++i) {
      for (const NodeId end : cut.groups[i]) shown["sides"][i].push_back(end_name(end));
    }
  }
  for (const LinkState& link : network.show()) answer["links"].push_back(to_json(link));
  add_geography(network.geography(), answer);
  return answer;
}

// Each request that begins a fault, with the fields that say how strong it is.
json list_faults() {
  json answer = outcome({});
  for (const fault::Kind& kind : fault::kinds()) {
    if (!kind.is_in(fault::control_socket)) continue;
    json& amounts = answer[kind.is_on_links() ? "links" : "nodes"][std::string(kind.name)] = json::array();
    if (kind.action == fault::Action::disk) amounts.push_back("trouble");
    for (const fault::Parameter& parameter : kind.parameters) {
      if (!parameter.socket.name.empty()) amounts.push_back(parameter.socket.name);
    }
  }
  return answer;
}

Result<void> set_disk(cluster::Supervisor& supervisor, NodeId node, const std::string& trouble, Duration delay) {
  env::DiskFault fault;
  fault.is_full = trouble == "full";
  fault.do_syncs_fail = trouble == "failing sync";
  if (trouble == "slow") fault.sync_delay = delay;
  if (!fault.is_full && !fault.do_syncs_fail && trouble != "slow" && trouble != "none")
    return rift::fail(Code::invalid, "'trouble' must be full, slow, failing sync or none");
  return supervisor.disturb_disk(node, fault);
}

// Requests about one node that start or end its process.
using Action = Result<void> (cluster::Supervisor::*)(NodeId);
const std::map<std::string, Action> actions = {
    {"kill", &cluster::Supervisor::kill},   {"stop", &cluster::Supervisor::stop},
    {"pause", &cluster::Supervisor::pause}, {"resume", &cluster::Supervisor::resume},
    {"start", &cluster::Supervisor::start}, {"restart", &cluster::Supervisor::restart}};

// Acts on all nodes of a region, even if one fails. Returns the first failure.
json answer_for_nodes(const json& request, const fault::Details& details, cluster::Supervisor& supervisor,
                      const fault::Geography& geography) {
  const std::string verb = request.value("do", ""), place = request.value("node", "");
  const auto nodes = parse_place(place, geography);
  if (!nodes) return failure(nodes.error());
  if (nodes->front() == NodeId()) return failure(parse_node(place).error());
  if (verb == "power_loss") return outcome(supervisor.lose_power(*nodes));
  const auto act = [&](NodeId node) {
    if (verb == "clock")
      return supervisor.set_clock_offset(node, std::chrono::duration_cast<std::chrono::milliseconds>(details.by));
    if (verb == "disk") return set_disk(supervisor, node, request.value("trouble", ""), details.by);
    return (supervisor.*actions.at(verb))(node);
  };
  json answer = outcome({});
  for (const NodeId node : *nodes) {
    const bool is_down = std::ranges::any_of(supervisor.report(), [&](const cluster::NodeReport& it) {
      return it.node == node && it.state == cluster::NodeState::stopped;
    });
    if (verb == "kill" && nodes->size() > 1 && is_down) continue;
    if (json of_one = outcome(act(node)); answer.at("ok").get<bool>()) answer = std::move(of_one);
  }
  return answer;
}

}  // namespace

Answered answer_request(const std::string& line, cluster::Supervisor& supervisor, Network& network) {
  const json request = json::parse(line, nullptr, false);
  if (!request.is_object())
    return {.line = line_of(failure({Code::invalid, "each request must be one JSON object on one line"}))};
  try {
    const std::string verb = request.value("do", "");
    if (verb == "status") return {.line = line_of(status(supervisor, network))};
    if (verb == "cut") return {.line = line_of(do_cut(network, request))};
    if (verb == "heal") return {.line = line_of(do_heal(network, request))};
    if (verb == "show") return {.line = line_of(do_show(network, request))};
    if (verb == "faults") return {.line = line_of(list_faults())};
    if (verb == "down") return {.line = line_of(outcome({})), .must_end = true};
    const fault::Kind* kind = fault::find_kind(verb, fault::control_socket);
    if (kind == nullptr && !actions.contains(verb))
      return {.line = line_of(failure({Code::invalid, fmt::format("unknown request '{}'", verb)}))};
    const auto details = kind == nullptr ? Result<fault::Details>(fault::Details()) : details_in(request, *kind);
    if (!details) return {.line = line_of(failure(details.error()))};
    if (kind != nullptr && kind->is_on_links()) return {.line = line_of(answer_for_links(request, *details, network))};
    return {.line = line_of(answer_for_nodes(request, *details, supervisor, network.geography())),
            .has_changed_nodes = actions.contains(verb) || verb == "power_loss"};
  } catch (const json::exception& error) {  // a field has the wrong type
    return {.line = line_of(failure({Code::invalid, error.what()}))};
  }
}

}  // namespace rift::chaos::live
