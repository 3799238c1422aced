#include "chaos/lab/routes.h"

#include <charconv>
#include <fstream>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "base/node_list.h"
#include "base/text.h"
#include "base/units.h"
#include "chaos/experiment/file.h"
#include "chaos/lab/page.h"
#include "chaos/live/network.h"
#include "chaos/report/words.h"

namespace rift::chaos::lab {

using nlohmann::json;

// A JSON object. Reading a field that is missing or of another type throws.
struct Routes::Body {
  json fields;
  std::string text(const char* name) const { return fields.at(name).get<std::string>(); }
};

namespace {

constexpr std::size_t streams_max = web_threads / 2;  // each holds a thread
constexpr int json_depth_max = 4;

std::string body_of(const json& value) { return value.dump(-1, ' ', false, json::error_handler_t::replace); }

Result<std::string> did(const Result<Commands>& commands) { return body_of({{"commands", TRY(commands)}}); }

std::string type_of(std::string_view file) {
  if (file.ends_with(".svg")) return "image/svg+xml";
  return fmt::format("text/{}; charset=utf-8", file.ends_with(".js") ? "javascript" : file.substr(file.rfind('.') + 1));
}

json lesson_json(const experiment::Experiment& lesson) {
  return {{"name", lesson.name},
          {"title", lesson.title},
          {"question", lesson.lesson.question},
          {"choices", lesson.lesson.choices},
          {"right", lesson.lesson.right},
          {"answer", lesson.lesson.answer}};
}

// The page names a fault in the words of an experiment file, so the file's rules judge it.
Result<experiment::Step> step_of(const json& fields, std::size_t nodes) {
  const std::string action = fields.at("action");
  constexpr std::array known = {"cut", "delay", "kill", "pause", "restart", "clock"};
  if (std::ranges::count(known, action) == 0)
    return fail(Code::invalid, fmt::format("the action must be one of {}", fmt::join(known, ", ")));
  std::string file = fmt::format("nodes = {}\n[[step]]\nat = \"1s\"\n{} = {}\n", nodes, action,
                                 json(fields.at("where").get<std::string>()).dump());
  if (fields.contains("by")) file += "by = " + json(fields.at("by").get<std::string>()).dump();
  auto parsed = experiment::parse_experiment(file, "the step");
  if (!parsed) return fail(Code::invalid, parsed.error().detail.substr(parsed.error().detail.find(": ") + 2));
  return parsed->steps.front();
}

Result<Level> level_named(const std::string& name) {
  const auto level = parse_level(name);
  if (!level || *level == Level::any || *level == Level::unspecified)
    return fail(Code::invalid, "the consistency level must be one, majority or all");
  return *level;
}

Result<Settings> changed(Settings settings, const json& fields) {
  settings.rate = fields.value("rate", settings.rate);
  if (fields.contains("rate") && settings.rate != 0 && !(settings.rate >= 1 && settings.rate <= rate_max))
    return fail(Code::invalid, fmt::format("the rate must be 0, or between 1 and {}", rate_max));
  if (!fields.contains("keyspace")) return settings;
  const auto levels = settings.levels.find(fields.at("keyspace"));
  if (levels == settings.levels.end()) return fail(Code::invalid, "the lab has no such keyspace");
  if (fields.contains("read")) levels->second.read = TRY(level_named(fields.at("read")));
  if (fields.contains("write")) levels->second.write = TRY(level_named(fields.at("write")));
  return settings;
}

// A request at the levels that changed() has accepted.
Commands commands_for(const json& fields, const std::string& flag) {
  Commands commands;
  for (const auto& [field, words] : {std::pair("read", "get KEY"), std::pair("write", "put KEY VALUE")}) {
    if (!fields.contains("keyspace") || !fields.contains(field)) continue;
    commands.push_back(fmt::format("rift {} --ks {} --level {}{}", words, fields.value("keyspace", ""),
                                   fields.value(field, ""), flag));
  }
  return commands;
}

// The supervisor may have carried out a request whose answer did not come.
std::string failure_of(const Error& error) {
  return (outcome_of(error.code) == Outcome::unknown ? "Unknown: " : "Not done: ") + report::printable(error.detail);
}

// Catches what the JSON library throws, on whichever thread a field is read.
Result<std::string> guarded(const std::function<Result<std::string>()>& call) {
  try {
    return call();
  } catch (const json::exception& error) {
    return fail(Code::invalid, std::string("a field is missing or has the wrong type: ") + error.what());
  }
}

}  // namespace

WebAnswer Routes::answer(const WebRequest& request) {
  if (request.method == "GET" || request.method == "HEAD") return get(request);
  if (request.method != "POST")
    return {.status = 405, .body = "only GET, HEAD and POST are allowed\n", .headers = {{"Allow", "GET, HEAD, POST"}}};
  const auto is_shallow = [](int depth, json::parse_event_t, const json&) { return depth <= json_depth_max; };
  const Body body{json::parse(request.body, is_shallow, false)};
  if (!body.fields.is_object()) return {.status = 400, .body = "the request body is not a JSON object\n"};
  // A refusal is an ordinary answer: the page shows it, and the browser logs no error.
  const auto done = guarded([&] { return post(request.path, body); });
  return {.type = "application/json", .body = done ? *done : body_of({{"failed", failure_of(done.error())}})};
}

WebAnswer Routes::get(const WebRequest& request) {
  if (request.path == "/events") return stream(request);
  if (request.path == "/lessons") {
    json lessons = json::array();
    for (const auto& lesson : options_.lessons) lessons.push_back(lesson_json(lesson));
    return {.type = "application/json", .body = body_of(lessons)};
  }
  if (request.path == "/by-hand.toml") {
    const auto text = options_.with_operator([](Operator& it, Time now) { return it.journal_text(now); });
    return {.status = text ? 200 : 503, .body = text ? *text : text.error().detail};
  }
  if (std::ifstream report(request.path == "/report" ? options_.report_path : ""); report) {
    return {.type = "text/html; charset=utf-8",
            .body = std::string(std::istreambuf_iterator<char>(report), {}),
            .headers = {{"Content-Security-Policy",
                         "sandbox allow-downloads; default-src 'none'; style-src 'unsafe-inline'; img-src data:"}}};
  }
  const auto file = page_files().find(
      request.path == "/" ? "index.html" : std::string_view(request.path).substr(request.path.empty() ? 0 : 1));
  if (file == page_files().end()) return {.status = 404, .body = "the lab has no such page\n"};
  return {.type = type_of(file->first), .body = std::string(file->second)};
}

WebAnswer Routes::stream(const WebRequest& request) {
  const bool is_one_too_many = ++streams_ > streams_max;
  const std::shared_ptr<void> place(nullptr, [this](void*) { --streams_; });
  if (is_one_too_many)
    return {.status = 503, .body = fmt::format("at most {} browser tabs can be connected to the lab\n", streams_max)};
  Feed::Cursor cursor;
  const std::string last = request.header("last-event-id");
  if (std::uint64_t id = 0; std::from_chars(last.data(), last.data() + last.size(), id).ec == std::errc())
    cursor.event = id;
  return {.type = "text/event-stream", .body = "retry: 1000\n\n", .more = [this, place, cursor]() mutable {
            return options_.feed.next(cursor);
          }};
}

Result<std::string> Routes::post(const std::string& path, const Body& body) {
  if (path == "/key") return use_key(body);
  if (path == "/copies") return options_.keys.copies(body.text("keyspace"), body.text("key"));
  if (path == "/play") return play(body.text("name"));
  if (path == "/why") {
    const Lanes::Row row{body.text("keyspace"), TRY(live::parse_node(body.text("node")))};
    const auto second =
        body.fields.contains("second") ? std::optional(body.fields.at("second").get<std::int64_t>()) : std::nullopt;
    return options_.with_scene(
        [row, second, turn = body.fields.value("turn", std::size_t{0})](const Scene& scene) -> Result<std::string> {
          const Why* why = scene.lanes.example(row, second, turn);
          if (why == nullptr) return fail(Code::invalid, "no request finished at the selected time");
          return to_json(*why);
        });
  }
  return options_.with_operator([path, fields = body.fields, flag = options_.flag](Operator& it, Time now) {
    return guarded([&]() -> Result<std::string> {
      if (path == "/strike") return did(it.strike(TRY(step_of(fields, it.desk().situation.nodes.size())), now));
      if (path == "/heal")
        return did(fields.contains("troubles") ? it.heal(fields.at("troubles"), now) : it.heal_all(now));
      if (path == "/start-again") return did(it.start_again(now));
      if (path == "/save") return did(it.save(now));
      if (path == "/run-again") return did(it.run_again(now));
      if (path != "/settings") return fail(Code::invalid, "the lab has no such action");
      it.set(TRY(changed(it.desk().settings, fields)), now);
      return did(commands_for(fields, flag));
    });
  });
}

// Without a name, it plays what was done by hand.
Result<std::string> Routes::play(const std::string& name) {
  const auto lesson = std::ranges::find(options_.lessons, name, &experiment::Experiment::name);
  if (!name.empty() && lesson == options_.lessons.end()) return fail(Code::invalid, "there is no such lesson");
  const auto chosen = name.empty() ? std::nullopt : std::optional(*lesson);
  return options_.with_operator([chosen](Operator& it, Time now) -> Result<std::string> {
    return did(it.play(chosen ? *chosen : TRY(experiment::parse_experiment(it.journal_text(now), "by-hand")), now));
  });
}

Result<std::string> Routes::use_key(const Body& body) const {
  Keys::Wish wish{
      .keyspace = body.text("keyspace"), .key = body.text("key"), .node = TRY(live::parse_node(body.text("node")))};
  wish.level = TRY(level_named(body.text("level")));
  if (body.fields.contains("value")) wish.value = body.text("value");
  if (wish.value && wish.key.starts_with(options_.key_prefix))
    return fail(Code::invalid,
                "this key is used by the background load, and the checker would report your value as a violation; "
                "write another key");
  const Answer answer = TRY(options_.keys.ask(wish));
  std::string told =
      fmt::format("{}: {}", answer.outcome == Outcome::unknown ? "Unknown" : "Not done", report::printable(answer.why));
  if (answer.is_done() && wish.value)
    told = "Done: acknowledged by " + report::listed(answer.receipt.acknowledged_by) + ".";
  if (answer.is_done() && !wish.value)
    told = fmt::format("{} returned: {}", to_string(wish.node),
                       answer.found ? quoted_values(answer) : "there is no such key.");
  const std::string command =
      fmt::format("rift {} --ks {} --via {} --level {}{} -- {}{}", wish.value ? "put" : "get",
                  options_.quote(wish.keyspace), to_string(wish.node), ascii_lower(to_string(wish.level)),
                  options_.flag, options_.quote(wish.key), wish.value ? " " + options_.quote(*wish.value) : "");
  return body_of({{"told", told}, {"commands", Commands{command}}});
}

}  // namespace rift::chaos::lab
