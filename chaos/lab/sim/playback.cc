#include "chaos/lab/sim/playback.h"

#include <fmt/format.h>

#include "base/printable.h"

namespace rift::chaos::lab {
namespace {

// Bounds the memory of the simulated disks at high rates.
constexpr std::uint64_t scenario_operations_max = 750'000;
constexpr Duration replay_slice = std::chrono::seconds(3);
constexpr Duration step_length_max = std::chrono::seconds(10);

}  // namespace

Result<Playback> Playback::open(Simulation::Options options, Link link) {
  Playback playback;
  playback.simulation_ = TRY(Simulation::create(options));
  playback.options_ = std::move(options);
  playback.scenario_ = std::move(link.scenario);
  playback.target_ = link.at;
  playback.expected_ = std::move(link.digest);
  return playback;
}

// An action at `time` is still ahead.
void Playback::run_until(Time time) {
  auto& actions = scenario_.actions;
  while (now() < time && !is_over()) {
    quiet_ = {};
    if (done_ == actions.size() || actions[done_].at > now()) {
      const Time whole_second = std::chrono::floor<std::chrono::seconds>(now()) + std::chrono::seconds(1);
      simulation_->run_until(std::min({time, whole_second, done_ < actions.size() ? actions[done_].at : time}));
      continue;
    }
    const Scenario::Action& action = actions[done_++];
    if (const auto acted = simulation_->act(action.call, action.body); !acted)
      warning_ = fmt::format("The action “{}” failed: {}.", in_words(action), printable(acted.error().detail));
  }
  played_ = std::max(played_, now());
  if (is_over()) target_ = now();
}

void Playback::advance(Duration by) {
  if (now() >= target_) return run_until(now() + by);
  run_until(std::min(target_, now() + replay_slice));
  if (now() >= target_ && !expected_.empty() && expected_ != simulation_->digest() && warning_.empty())
    warning_ =
        "This run differs from what the link's author saw. The link was edited, or made with another version of RiftKV "
        "or another experiment file.";
}

void Playback::step(Shown shown) {
  if (now() < target_) return advance({});
  const Time since = now();
  while (!is_over() && now() < since + step_length_max) {
    const Time first = simulation_->wiretap().first_end_after(since, shown);
    if (first <= now()) return;
    run_towards(std::min(first, simulation_->next_event()));
  }
  quiet_ = "Time went on by 10 s, without a visible message. Inject a fault, or show heartbeats or load.";
}

void Playback::advance_to_raft_event(Duration by) {
  if (now() < target_) return advance({});
  const Time limit = now() + by;
  const std::uint64_t before = simulation_->raft_event_count();
  while (!is_over() && now() < limit && simulation_->raft_event_count() == before)
    run_towards(std::min(limit, simulation_->next_event()));
}

void Playback::step_to_raft_event() {
  if (now() < target_) return advance({});
  const std::uint64_t before = simulation_->raft_event_count();
  advance_to_raft_event(step_length_max);
  if (simulation_->raft_event_count() == before)
    quiet_ = "Time went on by 10 s, without a Raft event. Cut off the leader, heal, or split the vote.";
}

// Stops after the next action, if that comes first.
void Playback::run_towards(Time time) {
  if (done_ < scenario_.actions.size())
    time = std::min(time, std::max(scenario_.actions[done_].at, now()) + Instant(1));
  run_until(std::chrono::ceil<Instant>(time));
}

Result<void> Playback::seek(Time target) {
  played_ = end();
  if (target < now()) {
    simulation_ = TRY(Simulation::create(options_));
    done_ = 0;
  }
  target_ = target;
  expected_.clear();
  return {};
}

void Playback::extend(Link whole) {
  ASSERT(whole.scenario.actions.size() >= done_);
  scenario_ = std::move(whole.scenario);
  played_ = whole.at;
  target_ = now();
}

Result<std::string> Playback::act(const std::string& call, const Body& body) {
  if (is_over()) return fail(Code::overloaded, "this scenario has reached its limit; go back, or start again");
  if (now() < target_) return fail(Code::not_ready, "the lab is still replaying; wait until it has finished");
  Scenario longer = scenario_;
  auto& actions = longer.actions;
  actions.erase(actions.begin() + static_cast<std::ptrdiff_t>(done_), actions.end());
  actions.push_back({.at = now(), .call = call, .body = body});
  if (!fits_into_link(longer))
    return fail(
        Code::overloaded,
        fmt::format("the scenario would not fit into a link of {} bytes; go back, or start again", link_bytes_max));
  auto acted = simulation_->act(call, body);
  if (now() == actions.back().at) return acted;
  scenario_ = std::move(longer);
  ++done_;
  played_ = now();
  quiet_ = {};
  warning_.clear();
  return acted;
}

Time Playback::end() const {
  return std::max({played_, target(), scenario_.actions.empty() ? Time() : scenario_.actions.back().at + Instant(1)});
}

bool Playback::is_over() const {
  return now() >= Time(scenario_length_max) || simulation_->operations() >= scenario_operations_max;
}

std::string Playback::notice() const {
  if (is_over()) return "A scenario ends after one simulated hour or 750,000 operations. Go back, or start again.";
  return quiet_.empty() ? warning_ : std::string(quiet_);
}

Link Playback::link() const {
  return {.scenario = scenario_, .at = target(), .digest = now() < target_ ? "" : simulation_->digest()};
}

}  // namespace rift::chaos::lab
