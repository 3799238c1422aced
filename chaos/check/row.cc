#include "chaos/check/row.h"

#include <algorithm>

#include "base/plural.h"
#include "base/text.h"
#include "chaos/check/judgement.h"

namespace rift::chaos::check {
namespace {

constexpr std::size_t rules_told_max = 10;

void judge_adequacy(Judgement& judgement, const Evidence& evidence, const RowFacts& facts, const Demands& demands,
                    const Measured& measured) {
  for (const std::string& sentence : unproven_faults(evidence.links, facts.proofs))
    judgement.need(false, "{}", sentence);
  if (const auto& unread = evidence.unread_keys; !unread.empty())
    judgement.need(false,
                   "losses were not checked on {}, such as '{}': the program must print a read of each key after the "
                   "last write and the last fault; 2 s later, if reads may be stale",
                   counted(unread.size(), "key"), unread.front());
  const bool has_sides = !evidence.timeline.majority.empty() && !evidence.timeline.minority.empty();
  judgement.need(!has_sides || measured.contended_keys >= demands.contended_keys_min,
                 "only {} contended across the sides; the check needs {}",
                 counted_ungrouped(measured.contended_keys, "key was", "keys were"), demands.contended_keys_min);
  const bool has_only_reads = !evidence.has_levels && evidence.owners == 0;  // as its recipe asks
  judgement.need(evidence.final_state && (measured.has_digests || has_only_reads),
                 "the final state of the replicas could not be read");
  judgement.need(evidence.mode == Mode::cp || evidence.ledger, "some lost-write logs could not be read at the end");
  judgement.add(Verdict::error, !evidence.trouble.empty(), "{}", evidence.trouble);
}

void judge_times(Judgement& judgement, const Row& run, const Evidence& evidence, const RowFacts& facts,
                 const Demands& demands) {
  const Duration idle = longest_idle(evidence, evidence.timeline.cut, evidence.timeline.heal);
  const SideAvailability& majority = run.measured.majority;
  if (majority.outcomes.total() > 0) {
    judgement.within(demands.first_success_within, majority.first_success, "time to the first success after the cut",
                     idle);
    judgement.within(demands.majority_gap_max, majority.longest_gap, "longest outage on the majority side", idle);
  } else {
    judgement.need(!demands.first_success_within && !demands.majority_gap_max,
                   "cannot measure the outage: no client pinned to the majority side sent a request");
  }
  judgement.within(demands.gap_max, run.gap, "longest outage", idle);
  judgement.within(demands.step_down_within, facts.stepped_down_after, "time for the cut-off leader to step down");
  judgement.within(demands.caught_up_within, facts.caught_up_after, "time for all replicas to catch up after the heal");
  judgement.within(demands.config_equal_within, facts.config_equal_after,
                   "time for all replicas to agree on the voters");
  judgement.need(!demands.p99_factor_max || run.p99_factor,
                 "cannot compare latencies: no requests were sent either before or during the fault");
  judgement.too_little_if(demands.p99_factor_max && run.p99_factor && *run.p99_factor > *demands.p99_factor_max,
                          "p99 latency grew by a factor of {:.1f} (limit: {:.1f})", run.p99_factor.value_or(0),
                          demands.p99_factor_max.value_or(0));
  judgement.need(!demands.refused_within || run.slowest_refusal,
                 "cannot check 'refused_within': no request had to be refused");
  if (run.slowest_refusal) judgement.within(demands.refused_within, run.slowest_refusal, "slowest refusal");
  judgement.fail_if(demands.write_p50_min && run.write_p50 && *run.write_p50 < *demands.write_p50_min,
                    "the median write latency was below the expected minimum of {}", show(demands.write_p50_min));
  judgement.need(!demands.write_p50_min || run.write_p50,
                 "cannot check write latency: no write succeeded during the fault");
  judgement.too_little_if(demands.terms_grow_max && facts.terms_grown > *demands.terms_grow_max,
                          "the Raft term grew by {} (limit: {})", facts.terms_grown,
                          demands.terms_grow_max.value_or(0));
  judgement.too_little_if(demands.same_leader && facts.leader_changed, "the leader changed");
}

void judge_healed(Judgement& judgement, const SideAvailability& healed, const Evidence& evidence,
                  const Demands& demands) {
  const Time heal = evidence.timeline.heal;
  const Duration idle = longest_idle(evidence, heal, heal + healed.first_success.value_or(Duration()));
  if (healed.all.attempts > 0 && demands.answered_within != Duration::max())
    judgement.within(demands.answered_within, healed.first_success, "time to the first success after the heal", idle);
  judgement.need(healed.all.attempts > 0 || demands.healed == Service::any,
                 "no attempts after the grace period that follows the heal; run for longer");
  const bool is_silent = healed.all.attempts > 0 && healed.all.available == 0;
  judgement.add(Verdict::inconclusive, is_silent && evidence.faults.empty(),
                "no request was served at the end of the run");
  judgement.add(Verdict::inconclusive, is_silent && !evidence.faults.empty(),
                "none of the {} requests that were checked after the heal was served; "
                "raise 'length' to allow more time",
                healed.all.attempts);
  judgement.too_little_if(
      demands.healed == Service::high && healed.all.attempts > 0 && healed.all.ratio() < demands.availability_min,
      "after the heal, {} of {} requests were served, expected at least {:.0f} %", healed.all.available,
      healed.all.attempts, demands.availability_min * 100);
}

// The violations come first.
bool has_broken_object(const Measured& measured) {
  const std::vector<ObjectFinding>& found = measured.objects.findings;
  return !found.empty() && found.front().finding.answer == Linearizable::no;
}

// Whether something broke that the demands allow.
bool has_broken(const Row& run, const Demands& demands) {
  const Measured& m = run.measured;
  const bool is_unordered = m.linearizability.answer == Linearizable::no || !run.reads_back.empty();
  return wants_a_violation(demands) || is_unordered || m.staleness.stale > 0 || !m.lost.lost.empty() ||
         !m.vanished.lost.empty() || !m.elements.lost.empty() || m.counters.lost > 0 || !m.zombies.lost.empty() ||
         has_broken_object(m) || run.sessions.broken() > 0 || !m.isolation.anomalies.empty() ||
         count_lost_updates(m.guarded) > 0;
}

// PASS vouches for everything, EXPECTED only for what the demands name.
Claims claims_of(const Row& run, const Demands& demands) {
  if (!has_broken(run, demands)) return {};
  const auto names_any = [](std::initializer_list<Violation> rules) {
    return std::ranges::any_of(rules, [](Violation rule) { return rule != Violation::ignored; });
  };
  return {.fresh_reads = names_any({demands.not_linearizable, demands.stale, demands.sessions}),
          .objects = names_any({demands.objects}) || demands.totals == TotalsRule::anomalies};
}

void judge_sufficiency(Judgement& judgement, const Sufficiency& sufficiency) {
  for (const std::string& sentence : sufficiency.missing) judgement.need(false, "{}", sentence);
  for (const std::string& error : sufficiency.errors) judgement.need(false, "{}", error);
}

void choose_witness(Row& row) {
  const Measured& m = row.measured;
  const auto show = [&](std::vector<std::uint64_t> witness, std::string reason) {
    row.witness = std::move(witness);
    row.witness_reason = std::move(reason);
  };
  if (!m.staleness.phantoms.empty()) {
    show({m.staleness.phantoms.front()}, "this read returned a value that matches no write");
  } else if (!m.foreign.empty() && m.foreign.front().refused) {
    show({*m.foreign.front().refused}, "this write was reported as not done, but its value is in the final state");
  } else if (!m.vanished.lost.empty()) {
    show(m.vanished.lost, "these acknowledged writes are missing, although no newer write replaced them");
  } else if (!row.visibility.missed.empty()) {
    show(row.visibility.witness, row.visibility.reason);
  } else if (!m.zombies.lost.empty()) {
    show(m.zombies.lost, "these deletes were acknowledged, but their keys reappeared");
  } else if (m.linearizability.answer == Linearizable::no) {
    show(m.linearizability.findings.front().witness, m.linearizability.findings.front().reason);
  } else if (has_broken_object(m)) {
    show(m.objects.findings.front().finding.witness, m.objects.findings.front().finding.reason);
  } else if (!m.isolation.anomalies.empty()) {
    show({}, describe(m.isolation.anomalies.front()));
    for (const auto& txn : m.isolation.anomalies.front().transactions) row.witness.push_back(txn.index);
  } else if (count_lost_updates(m.guarded) > 0) {
    show(std::ranges::max(m.guarded, {}, &GuardedReport::lost).witness, "an update under a lock was lost");
  } else if (!m.lost.lost.empty()) {
    show(m.lost.lost, "these acknowledged writes were lost");
  } else if (row.mode == Mode::cp && !m.minority.late_done_witness.empty()) {
    show(m.minority.late_done_witness, "the minority side served these operations while it was cut off");
  }
  if (row.witness.size() > 6) row.witness.resize(6);
}

}  // namespace

std::string_view to_string(Service service) {
  switch (service) {
    case Service::any:
      return "A~";
    case Service::high:
      return "A+";
    case Service::none:
      return "A0";
  }
  return "A~";
}

std::string_view to_string(NetworkKind kind) {
  return kind == NetworkKind::packets ? "packets" : kind == NetworkKind::proxies ? "proxies" : "simulated";
}

std::vector<std::string> unproven_faults(std::span<const LinkProof> links, std::span<const FaultProof> proofs) {
  std::vector<std::string> sentences;
  for (const LinkProof& link : links) {
    if (link.proof() == 0)
      sentences.push_back(fmt::format("the cut from {} to {} blocked no traffic, so it may have had no effect",
                                      to_string(link.from), to_string(link.to)));
  }
  for (const FaultProof& proof : proofs) {
    if (proof.count == 0) sentences.push_back(fmt::format("a fault had no measurable effect ({}: 0)", proof.what));
  }
  return sentences;
}

bool wants_a_violation(const Demands& demands) {
  const auto rules = {demands.not_linearizable, demands.stale,         demands.lost,        demands.sessions,
                      demands.sequential_lost,  demands.elements_lost, demands.objects,     demands.additions_lost,
                      demands.zombies,          demands.anomalies,     demands.lost_updates};
  return std::find(rules.begin(), rules.end(), Violation::must_show) != rules.end();
}

Row judge(const Evidence& evidence, const RowFacts& facts, const Demands& asked) {
  const Demands demands = demands_in_force(asked, evidence, facts);
  Row run;
  run.must_be_linearizable = demands.not_linearizable == Violation::forbidden && demands.raft_assumptions_hold;
  run.must_keep_writes = demands.lost == Violation::forbidden ||
                         (!evidence.merge.empty() && !facts.may_have_forgotten && !facts.disk_replaced_by);
  run.id = evidence.id;
  run.keyspace = evidence.keyspace;
  run.mode = evidence.mode;
  run.links = evidence.links;
  run.proofs = facts.proofs;
  run.terms_grown = facts.terms_grown;
  run.caught_up_after = facts.caught_up_after;
  run.measured = measure(evidence);
  run.measured.isolation.is_demanded = demands.anomalies == Violation::forbidden;
  measure_row(run, evidence, demands);
  run.visibility = check_visibility(evidence, facts, demands);
  const SideAvailability healed = measure_healed(evidence, facts);
  run.healed = healed.all;
  run.measured.sufficiency = find_sufficiency(
      evidence.operations, evidence.keyspace,
      {.claims = claims_of(run, demands), .faults = evidence.faults, .has_final_state = run.measured.has_final_state});
  std::ranges::copy(run.measured.isolation.missing, std::back_inserter(run.measured.sufficiency.missing));

  Judgement judgement(evidence, facts);
  judgement.need(facts.bypass.empty(), "{}", facts.bypass);
  judge_adequacy(judgement, evidence, facts, demands, run.measured);
  const bool do_rules_hold = demands.raft_assumptions_hold && !facts.may_have_forgotten;
  const std::size_t told = std::min(facts.broken.size(), rules_told_max);
  for (const std::string& rule : std::span(facts.broken).first(told)) judgement.fail_if(do_rules_hold, "{}", rule);
  judgement.fail_if(do_rules_hold && told < facts.broken.size(), "and {} more", facts.broken.size() - told);
  judge_answers(judgement, run, evidence, facts, demands);
  if (demands.raft_assumptions_hold) judge_without_weak_reads(judgement, evidence, facts);
  // An interrupted run may answer too little.
  if (evidence.trouble.empty()) {
    judge_sufficiency(judgement, run.measured.sufficiency);
    judge_sides(judgement, run, evidence, facts, demands);
    judge_times(judgement, run, evidence, facts, demands);
    judge_healed(judgement, healed, evidence, demands);
  }
  judgement.conclude(run, has_broken(run, demands) ? Verdict::expected : Verdict::pass);
  run.reasons.insert(run.reasons.end(), facts.notes.begin(), facts.notes.end());
  choose_witness(run);
  return run;
}

int exit_code(const Results& results) {
  const auto has = [&](Verdict verdict) {
    return std::ranges::count(results.rows, verdict, &Row::verdict) > 0 ||
           (results.application && results.application->verdict == verdict);
  };
  if (has(Verdict::fail)) return 4;
  if (has(Verdict::error) || (results.rows.empty() && !results.application)) return 1;
  return has(Verdict::inconclusive) || has(Verdict::not_shown) ? 2 : 0;
}

Verdict judge_seeds(std::span<const Verdict> runs) {
  const auto has = [&](Verdict verdict) { return std::find(runs.begin(), runs.end(), verdict) != runs.end(); };
  for (const Verdict grave : {Verdict::fail, Verdict::error, Verdict::inconclusive, Verdict::skipped}) {
    if (has(grave)) return grave;
  }
  if (has(Verdict::expected)) return Verdict::expected;
  if (has(Verdict::not_shown)) return Verdict::not_shown;
  return runs.empty() ? Verdict::inconclusive : Verdict::pass;
}

}  // namespace rift::chaos::check
