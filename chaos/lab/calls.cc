#include "chaos/lab/calls.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "base/printable.h"
#include "base/text.h"
#include "chaos/experiment/file.h"
#include "chaos/fault/kind.h"
#include "chaos/lab/cart_story_json.h"
#include "chaos/lab/course/score.h"

namespace rift::chaos::lab {
namespace {

using nlohmann::json;

constexpr Duration fault_amount_max = std::chrono::hours(24);
// Messages in flight stay late after the heal, and hold up those behind them.
constexpr Duration link_delay_max = std::chrono::seconds(5);

std::string body_of(const json& value) { return value.dump(-1, ' ', false, json::error_handler_t::replace); }

json lesson_json(const experiment::Experiment& lesson) {
  return {{"name", lesson.name},
          {"title", lesson.title},
          {"question", lesson.lesson.question},
          {"choices", lesson.lesson.choices},
          {"right", lesson.lesson.right},
          {"answer", lesson.lesson.answer}};
}

// The page names a fault in the words of an experiment file, so the file's rules judge it.
Result<experiment::Step> step_of(const Body& body, const Operator& it) {
  const fault::Kind* kind = fault::find_kind(TRY(body.text("action")), fault::lab_buttons);
  if (kind == nullptr) {
    std::vector<std::string_view> known;
    for (const fault::Kind& one : fault::kinds()) {
      if (one.is_in(fault::lab_buttons)) known.push_back(one.name);
    }
    return fail(Code::invalid, fmt::format("the action must be one of {}", fmt::join(known, ", ")));
  }
  const std::string where = TRY(body.text("where"));
  experiment::Step step;
  static_cast<fault::Details&>(step) = fault::defaults_of(*kind);
  if (body.has("by") && kind->parameters.empty())
    return fail(Code::invalid, fmt::format("'by' does not apply to '{}'", kind->key));
  if (body.has("by")) {
    const std::string by = TRY(body.text("by"));
    step.by = TRY(fault::parse_offset(ascii_lower(by)));
  }
  if (const std::string_view why = fault::why_incomplete(step); !why.empty())
    return fail(Code::invalid, std::string(why));
  experiment::Experiment cluster;
  cluster.keyspaces = it.keyspaces();
  TRY(experiment::aim_step(step, where, static_cast<std::uint32_t>(it.desk().situation.nodes.size()), cluster));
  const Duration amount = std::chrono::abs(step.by);
  if (body.has("by") && (amount < std::chrono::milliseconds(1) || amount > fault_amount_max))
    return fail(Code::invalid, "'by' must be between 1ms and 24h");
  if (kind->is_on_links() && amount > link_delay_max) return fail(Code::invalid, "a delay must be at most 5s");
  return step;
}

Result<Level> level_in(const Body& body, const char* name) {
  const auto level = parse_level(TRY(body.text(name)));
  if (!level || *level == Level::any || *level == Level::unspecified)
    return fail(Code::invalid,
                "the consistency level must be one, majority or all; ap also has local_majority and each_majority");
  return *level;
}

Result<Settings> changed(const Operator& it, const Body& body) {
  Settings settings = it.desk().settings;
  if (body.has("rate")) settings.rate = std::ceil(TRY(body.number("rate", 0, load::traffic_rate_max)));
  if (!body.has("keyspace")) return settings;
  const auto levels = settings.levels.find(TRY(body.text("keyspace")));
  if (levels == settings.levels.end()) return fail(Code::invalid, "the lab has no such keyspace");
  if (body.has("read")) levels->second.read = TRY(level_in(body, "read"));
  if (body.has("write")) levels->second.write = TRY(level_in(body, "write"));
  for (const Level level : {levels->second.read, levels->second.write}) TRY(it.check_level(levels->first, level));
  return settings;
}

}  // namespace

Result<Commands> operate(Operator& it, const std::string& call, const Body& body, Time now) {
  if (call != "strike" && call != "heal" && call != "settings")
    return fail(Code::invalid, "the lab has no such action");
  it.leave_idle_lesson(now);
  if (call == "strike") return it.strike(TRY(step_of(body, it)), now);
  if (call == "heal" && !body.has("troubles")) return it.heal_all(now);
  if (call == "heal") return it.heal(TRY(body.texts("troubles")), now);
  it.set(TRY(changed(it, body)), now);
  return Commands();
}

std::optional<Result<std::string>> answer_course(const std::string& call, const Body& body,
                                                 const std::vector<experiment::Experiment>& lessons,
                                                 const std::vector<std::string>& lacking) {
  if (call == "use-cases") return Result<std::string>(use_cases_json());
  if (call == "score") return score_json(body);
  if (call == "story") return cart_story_json();
  if (call != "lessons") return std::nullopt;
  json list = json::array();
  for (const auto& lesson : lessons) list.push_back(lesson_json(lesson));
  return Result<std::string>(body_of({{"lessons", list}, {"lacking", lacking}}));
}

Result<std::string> answer_why(const Scene& scene, const Body& body) {
  const std::string keyspace = TRY(body.text("keyspace"));
  const NodeId node = TRY(body.node("node", scene.desk.situation.nodes));
  std::optional<std::int64_t> second;
  if (body.has("second")) second = std::llround(TRY(body.number("second", INT32_MIN, INT32_MAX)));
  const auto turn = static_cast<std::size_t>(body.number("turn", 0, INT32_MAX).value_or(0));
  const Why* why = (body.flag("writes") ? scene.writes : scene.reads).example({keyspace, node}, second, turn);
  if (why == nullptr) return fail(Code::invalid, "no request finished at the selected time");
  return to_json(*why);
}

Result<load::SingleRequest> read_single(const Body& body, const fault::Nodes& nodes, const std::string& load_prefix) {
  load::SingleRequest request{};
  request.keyspace = TRY(body.text("keyspace"));
  request.key = TRY(body.text("key"));
  request.node = TRY(body.node("node", nodes));
  request.level = TRY(level_in(body, "level"));
  if (body.has("value")) request.value = TRY(body.text("value"));
  if (request.key.empty()) return fail(Code::invalid, "a key is required");
  if (request.value && (request.key.starts_with(load_prefix) || request.key.starts_with(lesson_key_prefix)))
    return fail(
        Code::invalid,
        "this key is used by the background load or a lesson, and the checker would report your value as a violation; "
        "write another key");
  return request;
}

std::string done_json(const Commands& commands, const std::string& told) {
  return body_of({{"commands", commands}, {"told", told}});
}

// The supervisor may have carried out a request whose answer did not come.
std::string failure_json(const Error& error) {
  const bool is_unknown = outcome_of(error.code) == Outcome::unknown;
  return body_of({{"failed", (is_unknown ? "Unknown: " : "Not done: ") + printable(error.detail)}});
}

}  // namespace rift::chaos::lab
