// The failover trial: the leader is killed.
#include "bench/trial_run.h"

namespace rift::bench {
namespace {

constexpr Duration failover_calm_time = std::chrono::seconds(1);
constexpr Duration outage_limit = std::chrono::seconds(30);

// The time until the first put that a leader of a later term acknowledged. Acknowledgements of the
// killed leader may still arrive, so they do not count.
Result<Duration> first_in_later_term(const TrialLoad& load, Term before, Time since) {
  for (const Time limit = since + outage_limit; TrialLoad::now() < limit; rest(std::chrono::milliseconds(20))) {
    for (const Sample& sample : load.samples()) {
      if (!sample.is_read && sample.outcome == Outcome::done && sample.term > before && sample.ended > since)
        return sample.ended - since;
    }
  }
  return fail(Code::timeout, "no write was acknowledged after the leader was killed");
}

Result<Duration> kill_the_leader(TrialRun& run) {
  const auto [victim, before] = TRY(run.nodes->leader());
  run.load->pause_pinned(run.nodes->address(victim));
  const Time since = TrialLoad::now();
  TRY(run.nodes->processes().kill(victim));
  const Duration outage = TRY(first_in_later_term(*run.load, before, since));
  tell_progress(run, "killed", victim, outage);
  TRY(run.bring_back(victim));
  return outage;
}

Result<TrialReport> failover(TrialRun& run) {
  Figure outage{.name = "outage", .title = "until a new leader commits a write", .values = {}};
  for (std::uint32_t round = 0; round < run.options.rounds; ++round) {
    rest(failover_calm_time);
    outage.values.push_back(TRY(kill_the_leader(run)));
  }
  TrialReport report{.schema = "rift.bench.failover/1", .title = "failover, kill -9 of the leader", .may_fail = true};
  report.figures.push_back(std::move(outage));
  return report;
}

}  // namespace

TrialResult run_failover_trial(const TrialOptions& options) { return run_trial(options, failover); }

}  // namespace rift::bench
