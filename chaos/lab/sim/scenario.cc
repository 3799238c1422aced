#include "chaos/lab/sim/scenario.h"

#include <algorithm>
#include <array>
#include <cmath>

#include <fmt/format.h>

#include "base/printable.h"
#include "chaos/lab/regions.h"

namespace rift::chaos::lab {
namespace {

Result<Scenario::Action> read_link_action(const Body& body) {
  const Time at = TRY(time_in(body, "at"));
  if (at >= Time(scenario_length_max)) return fail(Code::invalid, "it has an action after the limit of one hour");
  for (const char* call : {"strike", "heal", "settings", "key", "follow", "split-vote"}) {
    if (!body.has(call)) continue;
    const Body fields = TRY(body.object(call));
    return Scenario::Action{.at = at, .call = call, .body = fields};
  }
  return fail(Code::invalid, "it has an unknown action");
}

}  // namespace

// The last action may end a little after the limit.
Result<Time> time_in(const Body& body, const char* name) {
  constexpr auto most = static_cast<double>(microseconds_of(Time(scenario_length_max + std::chrono::seconds(2))));
  return Time(std::chrono::microseconds(std::llround(TRY(body.number(name, 0, most)))));
}

Result<Link> read_link(const Body& body, const Scenario& defaults) {
  Link link{.scenario = defaults};
  Scenario& scenario = link.scenario;
  if (body.has("seed")) scenario.seed = static_cast<std::uint32_t>(TRY(body.number("seed", 0, UINT32_MAX)));
  if (body.has("regions") || body.has("nodes")) scenario.has_regions = body.flag("regions");
  if (scenario.has_regions != defaults.has_regions)
    scenario.nodes = scenario.has_regions ? world_nodes : Scenario().nodes;
  if (body.has("nodes")) scenario.nodes = static_cast<std::uint32_t>(TRY(body.number("nodes", 3, 9)));
  scenario.is_sharded = body.flag("sharded");
  if (body.has("lesson")) scenario.lesson = TRY(body.text("lesson"));
  scenario.only_asks = body.flag("asks");
  if (body.has("digest")) link.digest = TRY(body.text("digest"));
  if (body.has("at")) link.at = TRY(time_in(body, "at"));
  if (!body.has("actions")) return link;
  const std::vector<Body> actions = TRY(body.objects("actions"));
  for (const Body& action : actions) scenario.actions.push_back(TRY(read_link_action(action)));
  if (!std::ranges::is_sorted(scenario.actions, {}, &Scenario::Action::at))
    return fail(Code::invalid, "its actions are not ordered by time");
  if (!fits_into_link(scenario)) return fail(Code::invalid, fmt::format("it needs more than {} bytes", link_bytes_max));
  return link;
}

bool fits_into_link(const Scenario& scenario) {
  const Link longest{.scenario = scenario, .at = Time(scenario_length_max), .digest = std::string(16, '0')};
  return to_json(longest).size() <= link_bytes_max;
}

std::string to_json(const Link& link) {
  const Scenario& scenario = link.scenario;
  std::string actions;
  for (const auto& [at, call, body] : scenario.actions)
    actions += fmt::format(R"({}{{"at":{},{}:{}}})", actions.empty() ? "" : ",", microseconds_of(at), json_string(call),
                           body.dump());
  return fmt::format(R"({{"seed":{},"nodes":{},{}{}{}"lesson":{},"at":{},"digest":{},"actions":[{}]}})", scenario.seed,
                     scenario.nodes, scenario.has_regions ? R"("regions":true,)" : "",
                     scenario.is_sharded ? R"("sharded":true,)" : "", scenario.only_asks ? R"("asks":true,)" : "",
                     json_string(scenario.lesson), microseconds_of(link.at), json_string(link.digest), actions);
}

std::string in_words(const Scenario::Action& action) {
  const Body& body = action.body;
  const auto field = [&](const char* name) { return printable(body.text(name).value_or(""), 60); };
  if (action.call == "strike") return fmt::format("{} {}", field("action"), field("where"));
  if (action.call == "heal") return "heal";
  if (action.call == "split-vote") return "split the vote";
  if (action.call == "follow")
    return fmt::format("follow a {} via {}", body.flag("transfer") ? "transfer" : "write", field("node"));
  if (action.call == "key") return fmt::format("{} {}", body.has("value") ? "write" : "read", field("key"));
  return body.has("keyspace") ? "change the level of " + field("keyspace") : "change the load";
}

}  // namespace rift::chaos::lab
