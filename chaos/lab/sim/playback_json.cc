#include "chaos/lab/sim/playback_json.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "chaos/report/words.h"

namespace rift::chaos::lab {
namespace {

using nlohmann::json;

json message_json(const Message& message) {
  const auto name = [](NodeId node) { return node == NodeId() ? "client" : to_string(node); };
  return {{"id", message.id},
          {"from", name(message.link.from)},
          {"to", name(message.link.to)},
          {"sent", microseconds_of(message.sent)},
          {"ends", microseconds_of(message.ends)},
          {"dropped", message.is_dropped},
          {"kind", message.gist.kind},
          {"mode", message.keyspace != nullptr ? to_string(message.keyspace->mode) : ""},
          {"label", message.gist.label},
          {"words", in_words(message)}};
}

json trail_json(const Trail& trail, Time now) {
  json steps = json::array();
  for (const auto& [ends, step] : trail.steps()) {
    if (ends <= now) steps.push_back(message_json(step));
  }
  return {{"keyspace", trail.keyspace().name},
          {"mode", to_string(trail.keyspace().mode)},
          {"is_transfer", trail.request().is_transfer()},
          {"steps", steps}};
}

json branch_json(const Link& link) {
  const auto& actions = link.scenario.actions;
  const std::string last = actions.empty() ? "no action"
                                           : fmt::format("last action: {} at {}", in_words(actions.back()),
                                                         report::moment(actions.back().at));
  return {{"words", fmt::format("{} long, {}", report::moment(link.at), last)}, {"link", json::parse(to_json(link))}};
}

}  // namespace

std::string to_json(const Playback& playback, Shown shown, const std::vector<Link>& branches) {
  const Simulation& simulation = playback.simulation();
  json part = {{"now", microseconds_of(playback.now())},
               {"end", microseconds_of(playback.end())},
               {"target", microseconds_of(playback.target())},
               {"notice", playback.notice()},
               {"is_over", playback.is_over()},
               {"link", json::parse(to_json(playback.link()))},
               {"seed", playback.scenario().seed},
               {"lesson", playback.scenario().lesson},
               {"digest", simulation.digest()}};
  for (const char* list : {"actions", "branches", "messages", "trails"}) part[list] = json::array();
  for (const Scenario::Action& action : playback.scenario().actions)
    part["actions"].push_back({{"at", microseconds_of(action.at)}, {"words", in_words(action)}});
  for (const Link& branch : branches) part["branches"].push_back(branch_json(branch));
  for (const Message* message : simulation.wiretap().around(playback.now(), shown))
    part["messages"].push_back(message_json(*message));
  for (const Trail& trail : simulation.wiretap().trails) part["trails"].push_back(trail_json(trail, playback.now()));
  const std::string sim =
      part.dump(-1, ' ', false, json::error_handler_t::replace).insert(1, "\"raft\":" + simulation.raft_json() + ",");
  return to_json(simulation.scene()).insert(1, "\"sim\":" + sim + ",");
}

}  // namespace rift::chaos::lab
