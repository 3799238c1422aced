#include "chaos/lab/journal.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "topology/durability.h"

namespace rift::chaos::lab {
namespace {

constexpr std::size_t steps_max = 1000;  // of an experiment file
constexpr std::size_t changes_max = 100;
constexpr Duration calm_before = std::chrono::seconds(5);
constexpr Duration calm_after = std::chrono::seconds(10);
constexpr Duration restart_time = std::chrono::seconds(3);
constexpr Duration step_time_min = std::chrono::milliseconds(100);
constexpr double client_rate_min = 0.1;  // of an experiment file

std::string seconds(Duration duration) { return fmt::format("\"{:.1f}s\"", to_seconds(duration)); }
std::string name_of(Level level) { return ascii_lower(to_string(level)); }

std::string keyspace_text(const topology::KeyspaceSpec& spec) {
  std::string text = fmt::format("\n[[keyspace]]\nname = \"{}\"\nmode = \"{}\"\ncopies = {}\npartitions = {}\n",
                                 spec.name, to_string(spec.mode), spec.copies, spec.partitions);
  if (spec.read != Level::unspecified) text += fmt::format("read = \"{}\"\n", name_of(spec.read));
  if (spec.write != Level::unspecified) text += fmt::format("write = \"{}\"\n", name_of(spec.write));
  if (spec.durability != topology::Durability::fsync)
    text += fmt::format("durability = \"{}\"\n", to_string(spec.durability));
  if (spec.atomic) text += "atomic = true\n";
  if (spec.sloppy) text += "sloppy = true\n";
  if (spec.wall_clock) text += "clock = \"wall\"\n";
  if (spec.merge != topology::Merge::lww) text += fmt::format("merge = \"{}\"\n", to_string(spec.merge));
  if (spec.grace) text += "purge = \"grace\"\n";
  return text;
}

std::string details_of(const fault::Fault& fault) {
  if (const auto* delay = std::get_if<fault::Delay>(&fault)) {
    return fmt::format("by = \"{}ms\"\n", to_milliseconds(delay->delay)) +
           (delay->jitter > Duration::zero() ? fmt::format("jitter = \"{}ms\"\n", to_milliseconds(delay->jitter)) : "");
  }
  if (const auto* loss = std::get_if<fault::Loss>(&fault)) return fmt::format("share = {}\n", loss->share);
  if (const auto* limit = std::get_if<fault::Limit>(&fault))
    return fmt::format("to = \"{}kbit\"\n", static_cast<double>(limit->bytes_per_second) * 8 / 1000);
  const auto* clock = std::get_if<fault::StepClock>(&fault);
  return clock != nullptr ? fmt::format("by = \"{:+}s\"\n", to_seconds(clock->by)) : "";
}

}  // namespace

void Journal::note(const Situation& situation, Time now) {
  nodes_ = situation.nodes.size();
  std::vector<Trouble> begun = situation.troubles;
  for (Step& step : steps_) {
    if (!step.end && std::erase(begun, step.trouble) == 0) step.end = now;
  }
  for (Trouble& trouble : begun) add({.trouble = std::move(trouble), .begin = now});
}

void Journal::note(const Settings& settings, Time now) {
  if (!changes_.empty() && changes_.back().settings == settings) return;
  if (changes_.size() == changes_max) changes_.pop_front();
  changes_.push_back({settings, now});
}

void Journal::note_restart(NodeId node, Time now) {
  add({.trouble = {"", fault::Restart{{node}}}, .begin = now, .end = now + restart_time});
}

void Journal::add(Step step) {
  if (steps_.size() == steps_max) steps_.pop_front();
  steps_.push_back(std::move(step));
}

// Long times in which nothing was wrong become short ones.
Journal Journal::without_long_calms(Time now) const {
  Journal shorter = *this;
  Time busy_until = steps_.empty() ? now : steps_.front().begin;
  Duration cut{};  // so far
  auto change = shorter.changes_.begin();
  for (Step& step : shorter.steps_) {
    const Time calm_ends = std::min(step.begin, busy_until + calm_after);
    for (; change != shorter.changes_.end() && change->at <= step.begin; ++change)
      change->at = std::min(change->at, calm_ends) - cut;
    cut += step.begin - calm_ends;
    busy_until = std::max(busy_until, step.end.value_or(now));
    step.begin -= cut;
    step.end = step.end.value_or(now) - cut;
  }
  for (; change != shorter.changes_.end(); ++change) change->at -= cut;
  return shorter;
}

std::string Journal::as_experiment(const std::vector<topology::KeyspaceSpec>& keyspaces, Time now) const {
  return without_long_calms(now).text(keyspaces, now);
}

std::string Journal::text(const std::vector<topology::KeyspaceSpec>& keyspaces, Time now) const {
  const Time zero = (steps_.empty() ? now : steps_.front().begin) - calm_before;
  Time last = zero + calm_before;
  std::string steps;
  for (const Step& step : steps_) {
    const fault::Fault& fault = step.trouble.fault;
    const Duration lasts = std::max(step.end.value_or(now) - step.begin, step_time_min);
    last = std::max(last, step.begin + lasts);
    steps += fmt::format("\n[[step]]\nat = {}\nfor = {}\n{} = \"{}\"\n{}", seconds(step.begin - zero), seconds(lasts),
                         fault::name_of(fault), where_of(fault), details_of(fault));
  }
  std::string text = fmt::format("title = \"Recorded in the lab\"\nnodes = {}\nlength = {}\n", nodes_,
                                 seconds(last + calm_after - zero));
  for (const topology::KeyspaceSpec& keyspace : keyspaces) text += keyspace_text(keyspace);
  return text + loads_text(keyspaces, zero, last + calm_after) + steps;
}

// Each change of the settings begins new loads, with one client for each node.
std::string Journal::loads_text(const std::vector<topology::KeyspaceSpec>& keyspaces, Time zero, Time end) const {
  std::string text;
  for (std::size_t i = 0; i < changes_.size(); ++i) {
    const Time from = i == 0 ? zero : std::max(changes_[i].at, zero);
    const Time to = i + 1 < changes_.size() ? std::min(changes_[i + 1].at, end) : end;
    const Settings& settings = changes_[i].settings;
    if (to - from < step_time_min) continue;
    const std::string span =
        from == zero && to == end ? "" : fmt::format("at = {}\nfor = {}\n", seconds(from - zero), seconds(to - from));
    for (const auto& [keyspace, levels] : settings.levels) {
      const auto spec = std::ranges::find(keyspaces, keyspace, &topology::KeyspaceSpec::name);
      if (spec == keyspaces.end()) continue;
      const std::vector<load::Workload> workloads = workloads_of(*spec);
      // A file without loads would get the default ones, so a stopped load becomes a very slow one.
      const double rate = std::max(settings.rate / static_cast<double>(workloads.size() * nodes_), client_rate_min);
      for (const load::Workload workload : workloads) {
        text += fmt::format(
            "\n[[load]]\nworkload = \"{}\"\nkeyspace = \"{}\"\nclients = 1\nkeys = 8\nrate = {:g}\nlevel = "
            "\"{}\"\nread_level = \"{}\"\n{}",
            to_string(workload), keyspace, rate, name_of(levels.write), name_of(levels.read), span);
      }
    }
  }
  return text;
}

}  // namespace rift::chaos::lab
