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
  answer["cuts"] = json::array();
  for (const Cut& cut : network.cuts()) answer["cuts"].push_back(to_json(cut));
  return answer;
}

json do_cut(Network& network, const json& request) {
  const auto groups = parse_groups(request.value("groups", ""));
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

Result<LinkId> link_of(const json& request) {
  return LinkId{.from = TRY(parse_end(request.value("from", ""))), .to = TRY(parse_end(request.value("to", "")))};
}

// Keeps the conversion in range. Who gets the duration checks the exact limit.
std::optional<Duration> milliseconds_in(const json& request, const char* field, double missing) {
  const double milliseconds = request.value(field, missing);
  if (!(milliseconds >= 0 && milliseconds <= 1e6)) return std::nullopt;
  return Duration(static_cast<Duration::rep>(milliseconds * 1e6));
}

json do_delay(Network& network, const json& request) {
  const auto link = link_of(request);
  if (!link) return failure(link.error());
  const auto delay = milliseconds_in(request, "ms", -1);
  const auto jitter = milliseconds_in(request, "jitter_ms", 0);
  if (!delay || !jitter) return failure({Code::invalid, "the delay must be between 0 and 60 s"});
  return outcome(network.delay(*link, *delay, *jitter));
}

json do_lose(Network& network, const json& request) {
  const auto link = link_of(request);
  return link ? outcome(network.lose(*link, request.value("share", -1.0))) : failure(link.error());
}

json do_reset(Network& network, const json& request) {
  const auto link = link_of(request);
  if (!link) return failure(link.error());
  const auto connections = network.reset(*link);
  return connections ? json{{"ok", true}, {"connections", text(*connections)}} : failure(connections.error());
}

json do_limit(Network& network, const json& request) {
  const auto link = link_of(request);
  if (!link) return failure(link.error());
  const double mbit = request.value("mbit", -1.0);
  if (!(mbit >= 0 && mbit <= mbit_max)) {
    return failure({Code::invalid, fmt::format("the limit must be between 0 and {:.0f} Mbit/s", mbit_max)});
  }
  // Rounds a tiny limit up to 1, because 0 means that there is no limit.
  const auto rate = static_cast<std::uint64_t>(mbit * bytes_per_mbit);
  return outcome(network.limit(*link, mbit > 0 ? std::max<std::uint64_t>(rate, 1) : 0));
}

json do_show(const Network& network) {
  json answer = {{"ok", true}, {"schema", "rift.net/1"}, {"cuts", json::array()}, {"links", json::array()}};
  for (const Cut& cut : network.cuts()) answer["cuts"].push_back(to_json(cut));
  for (const LinkState& link : network.show()) answer["links"].push_back(to_json(link));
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

json answer_for_node(const std::string& verb, const json& request, cluster::Supervisor& supervisor) {
  const auto node = parse_node(request.value("node", ""));
  if (!node) return failure(node.error());
  if (verb == "clock") return do_clock(supervisor, *node, request);
  if (verb == "disk") return do_disk(supervisor, *node, request);
  if (verb == "power_loss") return outcome(supervisor.lose_power({*node}));
  return outcome((supervisor.*actions.at(verb))(*node));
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
    const json answer = answer_for_node(verb, request, supervisor);
    return {.line = line_of(answer), .has_changed_nodes = is_action && answer.at("ok").get<bool>()};
  } catch (const json::exception& error) {  // a field has the wrong type
    return {.line = line_of(failure({Code::invalid, error.what()}))};
  }
}

}  // namespace rift::chaos::live
