#include "chaos/lab/sim/session.h"

#include <sstream>

#include "chaos/experiment/file.h"
#include "chaos/lab/course/lessons.h"
#include "chaos/lab/course/own_course.h"
#include "chaos/lab/regions.h"
#include "chaos/lab/sim/playback_json.h"

namespace rift::chaos::lab {
namespace {

constexpr std::size_t branches_max = 8;
constexpr Duration scene_setting_time = std::chrono::seconds(3);  // for a lesson's first requests
constexpr Duration advance_max = std::chrono::seconds(2);

Result<void> check_is_playable(const experiment::Experiment& file) {
  std::string why = why_not_playable(file, file.founders(), file.keyspaces, file.geography);
  for (const experiment::Step& step : file.steps) {
    if (why.empty()) why = run::SimSystem(0).why_not(step);
  }
  return why.empty() ? Result<void>() : fail(Code::invalid, file.name + " cannot run in the lab: " + why);
}

}  // namespace

class Session::Impl {
 public:
  explicit Impl(Options options) : options_(std::move(options)), lessons_(first_lessons()) {}

  Result<std::string> call(const std::string& name, const std::string& text) {
    const Body body = TRY(Body::parse(text));
    if (const auto answer = answer_course(name, body, lessons_)) return *answer;
    if (name == "add-lesson") return add_lesson(body);
    if (name == "take-course") return take_course(body);
    if (!playback_ && name != "open") TRY(open({.scenario = fresh()}));
    if (name == "advance" || name == "step" || name == "seek" || name == "open") return move_in_time(name, body);
    if (const auto answer = playback_->simulation().inspect(name, body)) return *answer;
    if (name == "start-again" || name == "ask" || name == "play") {
      const Scenario& last = playback_->scenario();
      Link link{.scenario = {.seed = last.seed, .nodes = last.nodes, .has_regions = last.has_regions}};
      if (name != "start-again") link.scenario.lesson = TRY(body.text("name"));
      link.scenario.only_asks = name == "ask";
      if (name == "ask") link.at = Time(scene_setting_time);
      TRY(open(link));
      return done_json({});
    }
    const Link before = whole();
    const Time now = playback_->now();
    auto acted = playback_->act(name, body);
    if (now < before.at && playback_->now() != now) keep_branch(before);
    return acted;
  }

  // One link on each line, the current one last.
  std::string save_scenarios() const {
    std::string lines;
    for (const Link& branch : branches_) lines += to_json(branch) + '\n';
    return lines + to_json(whole());
  }

  Result<void> load_scenarios(const std::string& saved) {
    branches_.clear();
    std::istringstream lines(saved);
    for (std::string line; std::getline(lines, line);) {
      const Body body = TRY(Body::parse(line));
      branches_.push_back(TRY(read_link(body, {})));
    }
    playback_->extend(branches_.back());
    branches_.pop_back();
    return {};
  }

 private:
  std::vector<experiment::Experiment> first_lessons() const {
    std::vector<experiment::Experiment> lessons = options_.course.empty() ? course_lessons() : options_.course;
    if (!options_.file) return lessons;
    std::erase_if(lessons, [this](const auto& lesson) { return lesson.name == options_.file->name; });
    lessons.insert(lessons.begin(), *options_.file);
    return lessons;
  }

  // The page sends a course file by file, because a call is small. A bad file changes no lesson.
  Result<std::string> add_lesson(const Body& body) {
    if (body.flag("first")) incoming_.clear();
    const std::string name = TRY(body.text("name"));
    const std::string text = TRY(body.text("text"));
    experiment::Experiment lesson = TRY(experiment::parse_experiment(text, name));
    TRY(check_is_playable(lesson));
    incoming_.push_back(std::move(lesson));
    if (const auto checked = check_course(incoming_); !checked) {
      incoming_.clear();
      return Failed(checked.error());
    }
    return done_json({});
  }

  // Without "own", it returns to the lessons with which the session began.
  Result<std::string> take_course(const Body& body) {
    if (body.flag("own")) TRY(check_course(incoming_));
    lessons_ = body.flag("own") ? std::exchange(incoming_, {}) : first_lessons();
    playback_.reset();
    branches_.clear();  // they may name lessons that are gone
    return done_json({});
  }

  Scenario fresh() const {
    return {.seed = options_.file ? static_cast<std::uint32_t>(options_.file->seed) : 1,
            .nodes = options_.nodes,
            .has_regions = options_.has_regions};
  }
  Link whole() const { return {.scenario = playback_->scenario(), .at = playback_->end()}; }

  Result<std::string> move_in_time(const std::string& name, const Body& body) {
    const Shown shown{.load = body.flag("load"), .heartbeats = body.flag("heartbeats")};
    Duration by{};
    if (name == "advance") by = std::min(TRY(time_in(body, "by")).time_since_epoch(), advance_max);
    if (name == "seek") {
      const Time target = TRY(time_in(body, "to"));
      TRY(playback_->seek(target));
    }
    if (name == "open") {
      if (const auto opened = open_link(body); !opened)
        return fail(Code::invalid, "this link is not valid: " + opened.error().detail);
    }
    if (body.flag("raft")) {
      name == "step" ? playback_->step_to_raft_event() : playback_->advance_to_raft_event(by);
    } else {
      name == "step" ? playback_->step(shown) : playback_->advance(by);
    }
    return to_json(*playback_, shown, branches_).insert(1, options_.file ? R"("has_file":true,)" : "");
  }

  Result<void> open_link(const Body& body) {
    const Body fields = TRY(body.object("link"));
    return open(TRY(read_link(fields, fresh())));
  }

  Result<Simulation::Options> options_for(const Scenario& scenario) const {
    Simulation::Options wanted;
    wanted.seed = scenario.seed;
    wanted.plays_file = !scenario.lesson.empty();
    wanted.only_asks = scenario.only_asks;
    if (wanted.plays_file) {
      const auto lesson = std::ranges::find(lessons_, scenario.lesson, &experiment::Experiment::name);
      if (lesson == lessons_.end()) return fail(Code::invalid, "there is no such lesson");
      wanted.file = *lesson;
    } else if (options_.file) {
      wanted.file = *options_.file;
      wanted.settings = settings_at(wanted.file, {});
      return wanted;
    } else {
      wanted.file =
          TRY(default_cluster(scenario.nodes, scenario.has_regions ? lab_world(scenario.nodes) : fault::Geography()));
      if (scenario.is_sharded) {
        wanted.file.keyspaces.front().partitions = 2;
        wanted.file.keyspaces.front().copies = 3;
      }
    }
    wanted.settings = load::default_traffic(wanted.file.keyspaces);
    return wanted;
  }

  Result<void> open(const Link& link) {
    Simulation::Options wanted = TRY(options_for(link.scenario));
    Playback opened = TRY(Playback::open(std::move(wanted), link));
    if (playback_ && !playback_->scenario().actions.empty()) keep_branch(whole());
    forget_branch(link);
    playback_ = std::move(opened);
    return {};
  }

  void forget_branch(const Link& link) {
    const std::string same = to_json(Link{.scenario = link.scenario});
    std::erase_if(branches_, [&](const Link& it) { return to_json(Link{.scenario = it.scenario}) == same; });
  }

  void keep_branch(const Link& link) {
    forget_branch(link);
    if (branches_.size() == branches_max) branches_.erase(branches_.begin());
    branches_.push_back(link);
  }

  Options options_;
  std::vector<experiment::Experiment> lessons_;
  std::vector<experiment::Experiment> incoming_;  // of a course that the page is sending
  std::optional<Playback> playback_;
  std::vector<Link> branches_;  // scenarios that were left
};

Result<void> Session::Options::validate() const {
  for (const experiment::Experiment& lesson : course) TRY(check_is_playable(lesson));
  return file ? check_is_playable(*file) : Result<void>();
}

Session::Session(const Options& options) : impl_(std::make_unique<Impl>(options)) {}
Session::~Session() = default;

std::string Session::save_scenarios() const { return impl_->save_scenarios(); }

void Session::load_scenarios(const std::string& saved) {
  const Result<void> loaded = impl_->load_scenarios(saved);
  ASSERT(loaded.has_value());
}

std::string Session::call(const std::string& name, const std::string& body) {
  const auto answer = impl_->call(name, body);
  return answer ? *answer : failure_json(answer.error());
}

}  // namespace rift::chaos::lab
