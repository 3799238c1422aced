// `rift members safe-to-stop|caught-up`: the checks before and after the restart of a node. The
// rule is in health/quorum.h.
#include <algorithm>
#include <thread>

#include "admin/moves.h"
#include "base/node_list.h"
#include "base/node_name.h"
#include "base/units.h"
#include "cli/common/fresh_view.h"
#include "cli/common/target.h"
#include "cli/data/data_hints.h"
#include "client/admin.h"
#include "health/quorum.h"
#include "health/replica_state.h"
#include "health/wording.h"

namespace rift::cli {
namespace {

constexpr auto recheck_pause = std::chrono::milliseconds(500);
constexpr auto progress_line_period = std::chrono::seconds(2);
constexpr std::size_t reasons_shown_max = 10;

struct RestartCheck {
  enum class Kind : std::uint8_t { safe_to_stop, caught_up };
  Kind kind = Kind::safe_to_stop;
  Target target;
  std::string node;
  std::vector<std::string> except;
  bool waits = false;
  std::string limit;  // empty: none
};

struct RestartAnswer {
  NodeId node;
  std::vector<health::Obstacle> obstacles{};
  std::vector<std::string> notes{};  // what a yes does not cover
  std::uint64_t keys_left = 0;       // that hints and resyncs have yet to deliver
  bool is_lasting() const { return std::ranges::any_of(obstacles, &health::Obstacle::is_lasting); }
};

Result<NodeId> member_named(const std::string& name, const topology::Catalog& map) {
  const auto stranger = rift::fail(
      Code::invalid, name + " is not a member of this cluster; a node that was removed may stop at any time");
  if (name.find(':') == std::string::npos) {
    const NodeId node = TRY(parse_node(name));
    return map.member(node) != nullptr ? Result<NodeId>(node) : stranger;
  }
  for (const auto& [node, member] : map.members) {
    if (member.client_address == name) return node;
  }
  const auto reply = AdminClient(name).identity();
  if (!reply) return rift::fail(reply.error().code, name + ": " + reply.error().detail);
  const NodeIdentity& identity = reply->identity;
  const bool is_member = identity.cluster == map.cluster && map.member(identity.node) != nullptr;
  return is_member ? Result<NodeId>(identity.node) : stranger;
}

std::vector<std::string> notes_on_stop(const health::Survey& survey, NodeId node) {
  std::vector<NodeId> untested;
  for (const auto& [other, reply] : survey.nodes) {
    if (other != node && reply && !reply->status.sync) untested.push_back(other);
  }
  if (untested.empty()) return {};
  return {fmt::format("the earlier release on {} does not test its disk", names_of(untested))};
}

std::vector<std::string> notes_on_catch_up(const health::Survey& survey, NodeId node) {
  std::vector<std::string> unchecked;
  for (const health::Group& group : survey.groups) {
    if (state_of(survey, group, node) == health::ReplicaState::no_leader) unchecked.push_back(group.name);
  }
  if (unchecked.empty()) return {};
  return {"not checked, for lack of a quorum: " + health::short_list(unchecked)};
}

Result<RestartAnswer> check_once(const RestartCheck& check) {
  const auto endpoints = TRY(endpoints_of(check.target));
  const health::Survey survey = TRY(fresh_survey(endpoints));
  RestartAnswer answer{.node = TRY(member_named(check.node, survey.catalog))};
  for (const auto& [node, reply] : survey.nodes) {
    if (!reply && reply.error().code == Code::denied)
      return rift::fail(Code::denied, to_string(node) + ": " + reply.error().detail);
  }
  const bool is_stop = check.kind == RestartCheck::Kind::safe_to_stop;
  answer.obstacles = is_stop ? obstacles_to_stop(survey, answer.node) : obstacles_to_count(survey, answer.node);
  answer.notes = (is_stop ? notes_on_stop : notes_on_catch_up)(survey, answer.node);
  for (const health::Group& group : survey.groups) {
    for (const NodeId owner : group.owners) {
      if (is_stop != (owner == answer.node)) answer.keys_left += keys_to_deliver(survey, group, owner);
    }
  }
  for (const std::string& name : check.except) {
    if (survey.catalog.find(name) == nullptr)
      return rift::fail(Code::invalid, fmt::format("--except: there is no keyspace '{}'", name));
    if (std::erase_if(answer.obstacles, [&](const health::Obstacle& it) { return it.keyspace == name; }) > 0)
      answer.notes.push_back(name + " will lose its quorum, which --except allows");
  }
  return answer;
}

// One line for each reason, with the partitions that share it.
std::vector<std::string> reasons_of(std::vector<health::Obstacle> obstacles) {
  std::stable_partition(obstacles.begin(), obstacles.end(), [](const health::Obstacle& it) { return it.is_lasting; });
  std::map<std::string, std::vector<std::string>> partitions;
  for (const health::Obstacle& it : obstacles) partitions[it.why].push_back(it.partition);
  std::vector<std::string> lines;
  for (const health::Obstacle& it : obstacles) {
    if (const auto shared = partitions.extract(it.why))
      lines.push_back(health::short_list(shared.mapped()) + ": " + it.why);
  }
  return lines;
}

bool is_worth_waiting(const Result<RestartAnswer>& answer) {
  if (!answer) return answer.error().code != Code::invalid && answer.error().code != Code::denied;
  return !answer->obstacles.empty() && !answer->is_lasting();
}

// Progress comes in whole lines, because most waits end up in the log of a script.
Result<RestartAnswer> check_until_passed(const RestartCheck& check) {
  const Duration limit = check.limit.empty() ? Duration::max() : TRY(parse_duration(check.limit));
  const auto begun = std::chrono::steady_clock::now();
  auto shown_at = begun;
  std::string shown;
  admin::TimeLeft time_left;
  while (true) {
    auto answer = check_once(check);
    const auto now = std::chrono::steady_clock::now();
    if (!check.waits || !is_worth_waiting(answer) || now - begun >= limit) return answer;
    const std::string progress = !answer                                       ? answer.error().detail
                                 : check.kind == RestartCheck::Kind::caught_up ? answer->obstacles.front().why
                                                                               : reasons_of(answer->obstacles).front();
    const std::string left = answer ? time_left.describe(answer->keys_left, Time(now.time_since_epoch())) : "";
    if (now - shown_at >= progress_line_period && std::exchange(shown, progress) != progress) {
      say(stderr, fmt::format("waiting ({}{}): {}\n", health::short_time(now - begun), left, progress));
      shown_at = now;
    }
    std::this_thread::sleep_for(recheck_pause);
  }
}

Json obstacle_json(const health::Obstacle& it) {
  return {{"partition", it.partition}, {"why", it.why}, {"lasting", it.is_lasting}};
}

Output restart_output(const RestartCheck& check, const RestartAnswer& answer) {
  const bool is_stop = check.kind == RestartCheck::Kind::safe_to_stop;
  Output output(Json{{"schema", "rift.restart_check/1"},
                     {"check", is_stop ? "safe-to-stop" : "caught-up"},
                     {"node", answer.node.value()},
                     {"passed", answer.obstacles.empty()},
                     {"obstacles", Json::array_of(answer.obstacles, obstacle_json)},
                     {"notes", answer.notes}});
  if (answer.obstacles.empty()) {
    output.line("{} {}", to_string(answer.node),
                is_stop ? "is safe to stop: its partitions keep a quorum of caught-up replicas" : "has caught up");
    for (const std::string& note : answer.notes) output.line("  note  {}", note);
    return output;
  }
  output.exit = Exit::not_done;
  output.line("{} {}", to_string(answer.node), is_stop ? "is NOT safe to stop" : "has NOT caught up");
  const std::vector<std::string> reasons = reasons_of(answer.obstacles);
  for (std::size_t i = 0; i < std::min(reasons.size(), reasons_shown_max); ++i) output.line("  why   {}", reasons[i]);
  if (reasons.size() > reasons_shown_max)
    output.line("        -o json lists all {} partitions", answer.obstacles.size());
  return output.line("  try   {}",
                     answer.is_lasting()
                         ? "add replicas or lower the default level, or accept the outage with --except KEYSPACE"
                     : check.waits ? "rift doctor"
                                   : "repeat the command with --wait, or see rift doctor");
}

Output run_restart_check(const RestartCheck& check, const Console&) {
  const auto answer = check_until_passed(check);
  if (answer) return restart_output(check, *answer);
  if (answer.error().code != Code::invalid) return connect_refusal(check.target, answer.error());
  return usage_error(answer.error(), "rift status" + check.target.flag() + " lists the nodes and keyspaces");
}

RestartCheck& add_restart_check(Command& command, RestartCheck::Kind kind) {
  auto& check = command.runs(run_restart_check);
  check.kind = kind;
  command.add("node", check.node, "Node, such as n3, or its client address").required().offers(Offer::nodes);
  command.add("--wait", check.waits, "Repeat the check until it passes, and show the progress");
  command.add("--limit", check.limit, "Give up waiting after this time (default: never)").needs("--wait");
  add_survey_target(command, check.target);
  command.add_format();
  return check;
}

}  // namespace

Command members_safe_to_stop_command() {
  Command command({.name = "members safe-to-stop",
                   .position = 20,
                   .summary = "Check that every partition keeps its quorum if a node stops",
                   .example = "rift members safe-to-stop n3 --wait   (exits with 2 if it is not safe)"});
  auto& check = add_restart_check(command, RestartCheck::Kind::safe_to_stop);
  command.add("--except", check.except, "Keyspaces that may lose their quorum, separated by commas")
      .comma_separated()
      .one_word();
  return command;
}

Command members_caught_up_command() {
  Command command({.name = "members caught-up",
                   .position = 30,
                   .summary = "Check that a node's own replicas have caught up",
                   .example = "rift members caught-up n3 --wait   (exits with 2 if they have not)"});
  add_restart_check(command, RestartCheck::Kind::caught_up);
  return command;
}

}  // namespace rift::cli
