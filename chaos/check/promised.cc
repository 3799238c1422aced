// What a keyspace has promised in one run. That depends on the levels that its clients asked for,
// and on the faults.
#include <algorithm>

#include "base/node_list.h"
#include "chaos/check/judgement.h"

namespace rift::chaos::check {
namespace {

bool is_weak_read(const Operation& op, const Evidence& evidence) {
  return op.keyspace == evidence.keyspace && op.kind == Kind::read && needs_one_copy(op, evidence);
}

bool has_weak_reads(const Evidence& evidence) {
  return std::any_of(evidence.operations.begin(), evidence.operations.end(),
                     [&evidence](const Operation& op) { return is_weak_read(op, evidence); });
}

void settle(Violation& rule, bool is_promised) {
  if (rule == Violation::promised) rule = is_promised ? Violation::forbidden : Violation::ignored;
}

// Replicas spread evenly over the regions, as far as these have nodes.
Level promise_of_local(const Evidence& evidence, const RowFacts& facts) {
  const auto& regions = evidence.geography.regions;
  if (regions.empty()) return Level::majority;
  const auto keeps_two = [&](const fault::Region& region) {
    return std::ranges::count_if(region.nodes, [&](NodeId node) { return !holds(facts.removed, node); }) >= 2;
  };
  const bool has_two_each = evidence.owners >= 2 * regions.size() && std::ranges::all_of(regions, keeps_two);
  return has_two_each ? Level::local_majority : Level::one;
}

}  // namespace

Level level_of(const Operation& op, const Evidence& evidence) {
  if (op.level != Level::unspecified) return op.level;
  const Level usual = is_write(op) ? evidence.write_level : evidence.read_level;
  return usual == Level::unspecified ? Level::majority : usual;
}

bool is_local(const Operation& op, const Evidence& evidence) {
  return level_of(op, evidence) == Level::local_majority && !evidence.geography.empty();
}

bool needs_one_copy(const Operation& op, const Evidence& evidence) {
  if (evidence.mode == Mode::cp && is_write(op)) return false;  // it goes through the log
  const Level level = level_of(op, evidence);
  return level == Level::one || level == Level::any;
}

bool may_have_one_copy(const Operation& op, const Evidence& evidence, const RowFacts& facts) {
  return needs_one_copy(op, evidence) || (is_local(op, evidence) && promise_of_local(evidence, facts) == Level::one);
}

std::optional<OverlapRules> overlap_rules(const Evidence& evidence, const RowFacts& facts) {
  if (evidence.mode != Mode::ap || !evidence.quorums_overlap || evidence.grace || facts.may_have_forgotten)
    return std::nullopt;
  return OverlapRules{.read_level = evidence.read_level,
                      .write_level = evidence.write_level,
                      .merges = !evidence.merge.empty(),
                      .are_replicas_fixed = !facts.have_replicas_changed,
                      .local_counts_as = promise_of_local(evidence, facts),
                      .regions = regions_by_node(evidence.geography, evidence.operations)};
}

VisibilityReport check_visibility(const Evidence& evidence, const RowFacts& facts, const Demands& demands) {
  if (!demands.raft_assumptions_hold) return {};
  if (evidence.mode == Mode::cp) return check_bounded_reads(evidence.operations, evidence.keyspace);
  const auto rules = overlap_rules(evidence, facts);
  return rules ? check_overlaps(evidence.operations, evidence.keyspace, *rules) : VisibilityReport();
}

Demands demands_in_force(Demands demands, const Evidence& evidence, const RowFacts& facts) {
  const bool are_reads_fresh = !facts.may_have_forgotten && !has_weak_reads(evidence);
  for (Violation* rule : {&demands.not_linearizable, &demands.stale, &demands.objects, &demands.sessions})
    settle(*rule, are_reads_fresh);
  settle(demands.lost, !facts.may_have_forgotten);
  settle(demands.anomalies, demands.lost == Violation::forbidden);
  if (facts.may_have_forgotten && evidence.mode == Mode::cp) demands.raft_assumptions_hold = false;
  return demands;
}

void judge_without_weak_reads(Judgement& judgement, const Evidence& evidence, const RowFacts& facts) {
  const bool is_ordered = evidence.mode == Mode::cp || evidence.atomic;
  if (!is_ordered || facts.may_have_forgotten || !has_weak_reads(evidence)) return;
  std::vector<Operation> others;
  std::copy_if(evidence.operations.begin(), evidence.operations.end(), std::back_inserter(others),
               [&](const Operation& op) { return op.keyspace == evidence.keyspace && !is_weak_read(op, evidence); });
  const FinalState* end = evidence.final_state && evidence.unread_keys.empty() ? &*evidence.final_state : nullptr;
  std::vector<KeyFinding> findings = end == nullptr ? check_linearizable(others, evidence.keyspace).findings
                                                    : check_linearizable(others, evidence.keyspace, *end).findings;
  if (evidence.mode == Mode::cp) {
    for (ObjectFinding& object : check_objects(others, evidence.keyspace, end).findings)
      findings.push_back(std::move(object.finding));
  }
  if (findings.empty()) return;
  const KeyFinding& worst = *std::min_element(findings.begin(), findings.end(), comes_first);
  const bool is_broken = worst.answer == Linearizable::no;
  judgement.fail_if(is_broken, "not linearizable even without the reads at ONE ({})", worst.reason);
  judgement.need(is_broken, "linearizability could not be decided ({})", worst.reason);
}

}  // namespace rift::chaos::check
