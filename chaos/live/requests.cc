#include "chaos/live/requests.h"

#include <algorithm>
#include <functional>
#include <map>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

namespace rift::chaos::live {
namespace {

using nlohmann::json;

constexpr double bytes_per_mbit = 1e6 / 8;
constexpr double mbit_max = 1e6;
constexpr double clock_offset_max_ms = 3.2e10;  // about a year

json text(std::uint64_t number) { return std::to_string(number); }  // 64-bit numbers are strings

std::string name_of(NodeId node) { return node == NodeId() ? "c" : rift::to_string(node); }

json to_json(const check::LinkProof& proof) {
  return {{"from", name_of(proof.from)},
          {"to", name_of(proof.to)},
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
  return {{"from", name_of(link.id.from)},
          {"to", name_of(link.id.to)},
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
    for (const NodeId node : region.nodes) nodes.push_back(name_of(node));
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
    answer["nodes"].push_back({{"node", name_of(report.node)},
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

// Keeps the conversion in range. Who gets the duration checks the exact limit.
std::optional<Duration> milliseconds_in(const json& request, const char* field, double missing) {
  const double milliseconds = request.value(field, missing);
  if (!(milliseconds >= 0 && milliseconds <= 1e6)) return std::nullopt;
  return Duration(static_cast<Duration::rep>(milliseconds * 1e6));
}

json do_delay(Network& network, const json& request) {
  const auto delay = milliseconds_in(request, "ms", -1);
  const auto jitter = milliseconds_in(request, "jitter_ms", 0);
  if (!delay || !jitter) return failure({Code::invalid, "the delay must be between 0 and 60 s"});
  return outcome(for_each_link(network, request, [&](LinkId link) { return network.delay(link, *delay, *jitter); }));
}

json do_lose(Network& network, const json& request) {
  const double share = request.value("share", -1.0);
  return outcome(for_each_link(network, request, [&](LinkId link) { return network.lose(link, share); }));
}

json do_reset(Network& network, const json& request) {
  std::size_t connections = 0;
  const auto done = for_each_link(network, request, [&](LinkId link) -> Result<void> {
    connections += TRY(network.reset(link));
    return {};
  });
  return done ? json{{"ok", true}, {"connections", text(connections)}} : failure(done.error());
}

json do_limit(Network& network, const json& request) {
  const double mbit = request.value("mbit", -1.0);
  if (!(mbit >= 0 && mbit <= mbit_max)) {
    return failure({Code::invalid, fmt::format("the limit must be between 0 and {:.0f} Mbit/s", mbit_max)});
  }
  // Rounds a tiny limit up to 1, because 0 means that there is no limit.
  const auto rate = std::max<std::uint64_t>(static_cast<std::uint64_t>(mbit * bytes_per_mbit), mbit > 0 ? 1 : 0);
  return outcome(for_each_link(network, request, [&](LinkId link) { return network.limit(link, rate); }));
}

json do_show(const Network& network) {
  json answer = {{"ok", true}, {"schema", "rift.net/1"}, {"cuts", json::array()}, {"links", json::array()}};
  for (const Cut& cut : network.cuts()) answer["cuts"].push_back(to_json(cut));
  for (const LinkState& link : network.show()) answer["links"].push_back(to_json(link));
  add_geography(network.geography(), answer);
  return answer;
}

json do_clock(cluster::Supervisor& supervisor, NodeId node, const json& request) {
  const double milliseconds = request.value("ms", 0.0);
  if (!(std::abs(milliseconds) <= clock_offset_max_ms))
    return failure({Code::invalid, "the clock offset must not exceed one year"});
  return outcome(supervisor.set_clock_offset(node, std::chrono::milliseconds(static_cast<std::int64_t>(milliseconds))));
}

json do_disk(cluster::Supervisor& supervisor, NodeId node, const json& request) {
  const std::string trouble = request.value("trouble", "");
  const auto delay = milliseconds_in(request, "ms", 500);
  if (!delay) return failure({Code::invalid, "the sync delay must be between 0 and 1000 s"});
  env::DiskFault fault;
  fault.is_full = trouble == "full";
  fault.do_syncs_fail = trouble == "failing sync";
  if (trouble == "slow") fault.sync_delay = *delay;
  if (!fault.is_full && !fault.do_syncs_fail && trouble != "slow" && trouble != "none")
    return failure({Code::invalid, "'trouble' must be full, slow, failing sync or none"});
  return outcome(supervisor.disturb_disk(node, fault));
}

// Requests about one node that start or end its process.
using Action = Result<void> (cluster::Supervisor::*)(NodeId);
const std::map<std::string, Action> actions = {
    {"kill", &cluster::Supervisor::kill},   {"stop", &cluster::Supervisor::stop},
    {"pause", &cluster::Supervisor::pause}, {"resume", &cluster::Supervisor::resume},
    {"start", &cluster::Supervisor::start}, {"restart", &cluster::Supervisor::restart}};

// Acts on all nodes of a region, even if one fails. Returns the first failure.
json answer_for_nodes(const json& request, cluster::Supervisor& supervisor, const fault::Geography& geography) {
  const std::string verb = request.value("do", ""), place = request.value("node", "");
  const auto nodes = parse_place(place, geography);
  if (!nodes) return failure(nodes.error());
  if (nodes->front() == NodeId()) return failure(parse_node(place).error());
  if (verb == "power_loss") return outcome(supervisor.lose_power(*nodes));
  const auto act = [&](NodeId node) {
    if (verb == "clock") return do_clock(supervisor, node, request);
    return verb == "disk" ? do_disk(supervisor, node, request) : outcome((supervisor.*actions.at(verb))(node));
  };
  json answer = outcome({});
  for (const NodeId node : *nodes) {
    const bool is_down = std::ranges::any_of(supervisor.report(), [&](const cluster::NodeReport& it) {
      return it.node == node && it.state == cluster::NodeState::stopped;
    });
    if (verb == "kill" && nodes->size() > 1 && is_down) continue;
    if (json of_one = act(node); answer.at("ok").get<bool>()) answer = std::move(of_one);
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
    if (verb == "delay") return {.line = line_of(do_delay(network, request))};
    if (verb == "loss") return {.line = line_of(do_lose(network, request))};
    if (verb == "limit") return {.line = line_of(do_limit(network, request))};
    if (verb == "reset") return {.line = line_of(do_reset(network, request))};
    if (verb == "show") return {.line = line_of(do_show(network))};
    if (verb == "down") return {.line = line_of(outcome({})), .must_end = true};
    const bool is_action = actions.contains(verb) || verb == "power_loss";
    if (!is_action && verb != "clock" && verb != "disk")
      return {.line = line_of(failure({Code::invalid, fmt::format("unknown request '{}'", verb)}))};
    return {.line = line_of(answer_for_nodes(request, supervisor, network.geography())),
            .has_changed_nodes = is_action};
  } catch (const json::exception& error) {  // a field has the wrong type
    return {.line = line_of(failure({Code::invalid, error.what()}))};
  }
}

}  // namespace rift::chaos::live
