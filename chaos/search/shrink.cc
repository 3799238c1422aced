#include "chaos/search/shrink.h"

#include <algorithm>
#include <set>

namespace rift::chaos::search {
namespace {

constexpr std::uint64_t attempts_max = 3;  // of each candidate
constexpr std::uint32_t nodes_min = 3;
// A period between two events keeps this much, and a smaller gain is not worth a run.
constexpr Duration period_min = std::chrono::seconds(1);
constexpr Duration last_period_min = std::chrono::seconds(3);  // for the store to recover
constexpr const char* timed_tables[] = {"step", "load", "traffic", "request"};

// The starts and ends of the run and of everything in it.
std::vector<Duration> event_times(Draft draft) {
  const Duration length = *duration_at(draft.top(), "length");
  std::set<Duration> times{Duration(), length};
  for (const char* key : timed_tables) {
    for (Node& table : draft.tables(key)) {
      const Duration at = duration_at(table, "at").value_or(Duration());
      times.insert({at, std::min(at + duration_at(table, "for").value_or(Duration()), length)});
    }
  }
  return {times.begin(), times.end()};
}

// Moves everything from `event` on earlier.
Draft without_time_before(Duration event, Duration gain, Draft draft) {
  const auto moved = [&](Duration time) { return time >= event ? time - gain : time; };
  set_duration(draft.top(), "length", moved(*duration_at(draft.top(), "length")));
  for (const char* key : timed_tables) {
    for (Node& table : draft.tables(key)) {
      const Duration at = duration_at(table, "at").value_or(Duration());
      if (const auto lasts = duration_at(table, "for")) set_duration(table, "for", moved(at + *lasts) - moved(at));
      if (at > Duration()) set_duration(table, "at", moved(at));
    }
  }
  return draft;
}

std::string main_cause(const Finding& finding) {
  const auto most = std::ranges::max_element(finding.losses, {}, [](const auto& it) { return it.second; });
  return most == finding.losses.end() || most->second == 0 ? "" : most->first;
}

class Shrinker {
 public:
  Shrinker(Draft original, const ShrinkOptions& options) : options_(options), best_{.draft = std::move(original)} {}

  Result<Shrunk> run() {
    if (!TRY(attempt(best_.draft, "the original"))) return best_;
    for (std::string before; std::exchange(before, best_.draft.text()) != best_.draft.text();) {
      TRY(remove_tables("step", 0));
      TRY(remove_tables("load", 1));  // without any, the default loads would run
      TRY(remove_tables("request", 1));
      TRY(remove_time());
      TRY(remove_clients());
    }
    best_.is_minimal = !is_late_;
    return best_;
  }

 private:
  // Adopts the candidate if it fails. The original needs one failure, which names the check.
  Result<bool> attempt(Draft candidate, const std::string& change) {
    const auto first = candidate.parse();
    if (!first || !tried_.insert(first->source).second) return false;
    std::uint64_t needed = options_.is_deterministic || best_.failure.empty() ? 1 : 2;
    Finding last;
    for (std::uint64_t runs = 0; needed > 0; ++runs) {
      if (runs + needed > attempts_max) return false;
      is_late_ = !best_.failure.empty() && !options_.has_time();
      if (is_late_) return false;
      if (options_.is_deterministic) candidate.set_seed(first->seed + runs);
      const experiment::Experiment parsed = TRY(candidate.parse());
      Trial trial = TRY(options_.run(parsed, change));
      if (best_.failure.empty() && !trial.failures.empty()) {
        best_.failure = trial.failures.front();
        best_.before = trial.findings[best_.failure];
        best_.cause = main_cause(best_.before);
      }
      if (std::ranges::count(trial.failures, best_.failure) == 0) continue;
      last = std::move(trial.findings[best_.failure]);
      if (best_.cause.empty() || last.losses[best_.cause] > 0) --needed;
    }
    best_.after = std::move(last);
    best_.draft = std::move(candidate);
    TRY(options_.keep(best_.draft));
    return true;
  }

  // Tries halves, then quarters, and so on, from the end: a late step is the less likely cause.
  Result<void> remove_tables(const std::string& key, std::ptrdiff_t kept_min) {
    const auto count = [&] { return std::ssize(best_.draft.tables(key)); };
    for (std::ptrdiff_t size = (count() + 1) / 2; size > 0; size /= 2) {
      for (std::ptrdiff_t end = count(); end >= size && count() - size >= kept_min && !is_late_; end -= size) {
        if (size > 1 && size == count()) break;
        Draft candidate = best_.draft;
        Node::List& tables = candidate.tables(key);
        // A check that misses the files of a program would fail for that reason.
        const auto is_program = [](Node& table) { return find(table, "command") != nullptr; };
        if (find(candidate.top(), "check") != nullptr &&
            std::any_of(tables.begin() + end - size, tables.begin() + end, is_program))
          continue;
        tables.erase(tables.begin() + end - size, tables.begin() + end);
        const std::string which = size == 1 ? fmt::format(" {}", end) : fmt::format("s {} to {}", end - size + 1, end);
        TRY(attempt(std::move(candidate), fmt::format("without {}{} of {}", key, which, count())));
      }
    }
    return {};
  }

  Result<void> remove_time() {
    std::vector<Duration> times = event_times(best_.draft);
    std::multimap<Duration, std::size_t, std::greater<>> periods;  // the longest first
    for (std::size_t i = 1; i < times.size(); ++i) periods.emplace(times[i] - times[i - 1], i);
    for (const auto& [length, i] : periods) {
      times = event_times(best_.draft);
      if (is_late_ || i >= times.size()) break;
      const Duration spare = times[i] - times[i - 1] - (i + 1 == times.size() ? last_period_min : period_min);
      for (const Duration gain : {spare, Duration(std::chrono::floor<std::chrono::seconds>(spare / 2))}) {
        if (gain < period_min) break;
        const std::string change =
            fmt::format("without the time from {} to {}", duration_text(times[i] - gain), duration_text(times[i]));
        if (TRY(attempt(without_time_before(times[i], gain, best_.draft), change))) break;
      }
    }
    return {};
  }

  Result<void> remove_clients() {
    const experiment::Experiment parsed = TRY(best_.draft.parse());
    for (std::size_t i = 0; i < best_.draft.tables("load").size(); ++i) {
      const experiment::LoadPlan& load = parsed.loads[i];
      if (!load.has_workload) continue;
      for (const auto& [key, count] : {std::pair<std::string, std::uint32_t>("clients", load.clients),
                                       {load.is_unpinned ? "unpinned" : "roaming", load.roaming}}) {
        for (const std::uint32_t fewer : {0U, 1U, count / 2}) {
          if (fewer >= count) break;
          Draft candidate = best_.draft;
          set(candidate.tables("load")[i], key, {.value = static_cast<double>(fewer)});
          const std::string change = fmt::format("{} = {} in load {}", key, fewer, i + 1);
          if (TRY(attempt(std::move(candidate), change))) break;
        }
      }
    }
    if (parsed.nodes <= nodes_min) return {};
    if (!parsed.geography.empty()) return thin_regions();
    Draft candidate = best_.draft;  // each node has its clients and programs
    set(candidate.top(), "nodes", {.value = static_cast<double>(nodes_min)});
    TRY(attempt(std::move(candidate), fmt::format("with {} nodes", nodes_min)));
    return {};
  }

  Result<void> thin_regions() {
    Draft candidate = best_.draft;
    erase(candidate.top(), "nodes");
    for (Node& region : candidate.tables("region")) set(region, "nodes", {.value = 1.0});
    for (Node& keyspace : candidate.tables("keyspace")) erase(keyspace, "copies");
    TRY(attempt(std::move(candidate), "with one node in each region"));
    return {};
  }

  const ShrinkOptions& options_;
  Shrunk best_;
  std::set<std::string> tried_;
  bool is_late_ = false;
};

}  // namespace

Result<Shrunk> shrink(Draft original, const ShrinkOptions& options) {
  TRY(original.parse());
  return Shrinker(std::move(original), options).run();
}

}  // namespace rift::chaos::search
