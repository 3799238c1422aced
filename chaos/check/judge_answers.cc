// Wrong answers, against the demands.
#include <algorithm>

#include "base/plural.h"
#include "chaos/check/judgement.h"

namespace rift::chaos::check {
namespace {

// Whether the only copy of the write may have been on a disk that was replaced.
bool may_have_died_with_disk(const Operation& op, const Evidence& evidence, const RowFacts& facts) {
  return may_have_one_copy(op, evidence, facts) && facts.disk_replaced_by && op.invoke <= *facts.disk_replaced_by;
}

// Counts the vanished writes whose level and durability had promised that they stay.
std::size_t count_broken_promises(const LostReport& vanished, const Evidence& evidence, const RowFacts& facts) {
  if (facts.may_have_forgotten) return 0;
  const auto is_broken_promise = [&](const Operation& op) {
    if (!std::binary_search(vanished.lost.begin(), vanished.lost.end(), op.index)) return false;
    return !may_have_died_with_disk(op, evidence, facts);
  };
  return static_cast<std::size_t>(
      std::count_if(evidence.operations.begin(), evidence.operations.end(), is_broken_promise));
}

// A keyspace of counters promises exact sums, unless a fault took additions with it.
void judge_counters(Judgement& judgement, const Miscounts& counters, const Evidence& evidence, const RowFacts& facts,
                    const Demands& demands) {
  std::uint64_t excused = 0;
  for (const Operation& op : evidence.operations) {
    if (op.keyspace != evidence.keyspace || !is_done_write(op) || demands.lost == Violation::forbidden) continue;
    if (facts.may_have_forgotten || may_have_died_with_disk(op, evidence, facts))
      excused += static_cast<std::uint64_t>(std::max<std::int64_t>(op.amount, 0));
  }
  judgement.fail_if(counters.lost > excused, "the counters are missing {} acknowledged increments", counters.lost);
  judgement.fail_if(counters.surplus > 0, "the counters exceed the sum of all increments by {}", counters.surplus);
}

void judge_healthy_losses(Judgement& judgement, const LostReport& lost, const Evidence& evidence,
                          const RowFacts& facts) {
  const Time until = facts.healthy_until - replication_lag_max;
  const auto count = std::ranges::count_if(evidence.operations, [&](const Operation& op) {
    return op.complete < until && std::ranges::binary_search(lost.lost, op.index);
  });
  // Slow replication explains the loss only if a fault or a failover has followed.
  judgement.add(until < evidence.timeline.end ? Verdict::inconclusive : Verdict::fail, count > 0,
                "acknowledged writes lost while the cluster was healthy: {}", count);
}

// A lease may end before its holder expects it. Then only the fencing tokens protect anything.
std::vector<ObjectFinding> promised_objects(const Measured& measured, const Evidence& evidence,
                                            const Demands& demands) {
  std::vector<ObjectFinding> findings = measured.objects.findings;
  if (demands.totals != TotalsRule::objects)
    std::erase_if(findings, [](const ObjectFinding& one) { return one.model == Model::wallet; });
  if (demands.are_locks_exclusive) return findings;
  std::erase_if(findings, [](const ObjectFinding& one) { return one.model == Model::lock; });
  for (const auto& [key, operations] : by_key(evidence.operations, evidence.keyspace, Model::lock)) {
    KeyFinding finding = check_fencing_tokens(std::string(key), operations);
    if (finding.answer == Linearizable::no) findings.insert(findings.begin(), {Model::lock, std::move(finding)});
  }
  return findings;
}

bool has_locks_without_tokens(const Evidence& evidence) {
  return std::ranges::any_of(evidence.operations, [&](const Operation& op) {
    return op.keyspace == evidence.keyspace && op.kind == Kind::lock && op.outcome == Outcome::done && op.revision == 0;
  });
}

void judge_isolation(Judgement& judgement, const IsolationReport& report, Violation rule) {
  judgement.add(Verdict::not_shown, rule == Violation::must_show && report.anomalies.empty(),
                "anomalies of transactions: expected by the experiment, but not observed");
  const Anomaly* worst = report.violation();
  if (worst == nullptr) return;
  // No setting allows an element from nowhere.
  judgement.fail_if(rule == Violation::forbidden || worst->kind == AnomalyKind::garbage_read,
                    "transactions violate {}: {}", to_string(report.promised), describe(*worst));
}

void judge_totals(Judgement& judgement, const ObjectsReport& objects, const Evidence& evidence,
                  const Demands& demands) {
  if (demands.totals == TotalsRule::objects) return;
  const bool is_forbidden = demands.totals == TotalsRule::anomalies && demands.anomalies == Violation::forbidden;
  for (const ObjectFinding& object : objects.findings) {
    if (object.model != Model::wallet) continue;
    judgement.fail_if(is_forbidden, "transfers violate {}: {}", to_string(evidence.isolation), object.finding.reason);
    judgement.add(Verdict::pass, !is_forbidden, "{}", object.finding.reason);
  }
}

void judge_guarded(Judgement& judgement, const GuardedReport& report, const Evidence& evidence,
                   const Demands& demands) {
  const bool is_promised = report.is_fenced() && demands.objects == Violation::forbidden;
  const bool is_forbidden =
      demands.lost_updates == Violation::forbidden || (demands.lost_updates == Violation::promised && is_promised);
  judgement.add(is_forbidden ? Verdict::fail : Verdict::pass, report.lost > 0,
                "updates under a lock were lost {} fencing: {} of {}", report.is_fenced() ? "despite" : "without",
                report.lost, report.updates);
  judgement.add(Verdict::pass, report.refused > 0, "late writes that fencing refused: {}", report.refused);
  judgement.need(report.updates > 1, "fewer than two updates under a lock were acknowledged, so none could be lost");
  const bool must_be_late = report.wants_fencing || evidence.has_long_pauses;
  judgement.add(must_be_late ? Verdict::inconclusive : Verdict::pass, report.lost + report.refused == 0,
                "no late write met the next holder of its lock, so this run shows nothing about fencing{}",
                must_be_late ? "; raise 'pause', 'pauses' or 'length'" : "");
  judgement.add(Verdict::pass, !report.has_tokens,
                "locks came with no fencing token, or with 0, so their holders cannot fence");
}

void judge_ap_answers(Judgement& judgement, const Row& run, const Demands& demands) {
  const SessionReport& sessions = run.sessions;
  judgement.need(demands.sessions == Violation::ignored || sessions.judged > 0,
                 "the history has no reads on which session guarantees could be checked");
  judgement.violation(demands.sessions, sessions.broken(),
                      fmt::format("violations of read-your-writes ({}) or monotonic reads ({})", sessions.unread_writes,
                                  sessions.reads_back));
  judgement.violation(demands.sequential_lost, run.sequentially_lost.lost.size(),
                      "acknowledged writes overwritten by an earlier write");
  if (!demands.converged_within) return;
  const Convergence& convergence = run.measured.convergence;
  judgement.need(convergence.samples > 0 && convergence.keys > 0,
                 "convergence time is unknown: no keys were sampled after the heal");
  if (convergence.keys > 0)
    judgement.within(demands.converged_within, convergence.took, "time for the replicas to converge after the heal");
}

}  // namespace

void judge_answers(Judgement& judgement, const Row& run, const Evidence& evidence, const RowFacts& facts,
                   const Demands& demands) {
  const Measured& measured = run.measured;
  const LinearizabilityReport& order = measured.linearizability;
  const std::string why = order.findings.empty() ? "" : " (" + order.findings.front().reason + ")";
  judgement.violation(demands.not_linearizable, order.answer == Linearizable::no ? 1 : 0, "not linearizable" + why);
  const bool is_decided = order.answer != Linearizable::inconclusive;
  judgement.need(is_decided || demands.not_linearizable == Violation::ignored, "linearizability could not be decided{}",
                 why);
  const std::vector<ObjectFinding> objects = promised_objects(measured, evidence, demands);
  const auto broken = static_cast<std::uint64_t>(std::count_if(
      objects.begin(), objects.end(), [](const ObjectFinding& f) { return f.finding.answer == Linearizable::no; }));
  judgement.violation(
      demands.objects, broken,
      broken == 0 ? std::string("non-linearizable objects")
                  : fmt::format("non-linearizable objects, such as the {} {} ({})", to_string(objects.front().model),
                                objects.front().finding.key, objects.front().finding.reason));
  judgement.need(broken == objects.size() || demands.objects == Violation::ignored,
                 "{} objects could not be checked: {}", objects.size() - broken,
                 objects.empty() ? "" : objects.back().finding.reason);
  for (const GuardedReport& report : measured.guarded) judge_guarded(judgement, report, evidence, demands);
  judgement.add(Verdict::not_shown,
                demands.lost_updates == Violation::must_show && count_lost_updates(measured.guarded) == 0,
                "lost updates under a lock: expected by the experiment, but not observed");
  judgement.need(!evidence.has_long_pauses || !measured.has_final_state || !measured.guarded.empty(),
                 "no client got a lock, so none could pause with it");
  judgement.add(
      Verdict::pass, !demands.are_locks_exclusive && has_locks_without_tokens(evidence),
      "the locks were not checked: the level promises only that their fencing tokens grow, and they had none");
  judge_isolation(judgement, measured.isolation, demands.anomalies);
  judge_totals(judgement, measured.objects, evidence, demands);
  judgement.violation(demands.elements_lost, measured.elements.lost.size(), "acknowledged elements lost");
  judgement.violation(demands.additions_lost, measured.counters.lost, "acknowledged increments lost");
  judgement.violation(demands.zombies, measured.zombies.lost.size(), "deleted keys that reappeared");
  if (!evidence.merge.empty()) judge_counters(judgement, measured.counters, evidence, facts, demands);
  judgement.violation(demands.stale, measured.staleness.stale, "stale reads");
  judgement.fail_if(!run.visibility.missed.empty(), "reads that missed a write which they had to see: {} ({})",
                    run.visibility.missed.size(), run.visibility.reason);
  if (demands.stale_age_min) {
    judgement.add(Verdict::not_shown, measured.staleness.worst < *demands.stale_age_min,
                  "the worst read was stale by {}, but the experiment expects at least {}",
                  show(measured.staleness.worst), show(demands.stale_age_min));
  }
  const std::uint64_t increments = evidence.has_versions || evidence.has_plain_additions ? 0 : measured.counters.lost;
  judgement.violation(demands.lost, measured.lost.lost.size() + increments, "acknowledged writes lost");
  if (demands.lost_while_healthy == Violation::forbidden)
    judge_healthy_losses(judgement, measured.lost, evidence, facts);
  judgement.fail_if(!measured.staleness.phantoms.empty(), "{} returned a value that matches no write",
                    counted_ungrouped(measured.staleness.phantoms.size(), "read"));
  judgement.fail_if(!measured.foreign.empty(), "{} no write",
                    counted_ungrouped(measured.foreign.size(), "value in the final state matches",
                                      "values in the final state match"));
  const std::size_t gone = demands.lost == Violation::forbidden
                               ? measured.vanished.lost.size()
                               : count_broken_promises(measured.vanished, evidence, facts);
  judgement.fail_if(gone > 0, "{} missing, although no newer write replaced {}",
                    counted_ungrouped(gone, "acknowledged write is", "acknowledged writes are"),
                    gone == 1 ? "it" : "them");
  if (evidence.mode == Mode::cp && demands.raft_assumptions_hold) {
    const std::string first = run.reads_back.empty() ? "" : fmt::format(" (operation {})", run.reads_back.front());
    judgement.violation(demands.sessions, run.reads_back.size(), "violations of monotonic reads" + first);
  }
  // Copies that had too little time to agree are no wrong answer.
  const bool do_differ = measured.has_digests && !measured.digests_equal;
  judgement.too_little_if(demands.raft_assumptions_hold && do_differ, "the replicas differ at the end");
  if (evidence.mode == Mode::ap) judge_ap_answers(judgement, run, demands);
}

}  // namespace rift::chaos::check
