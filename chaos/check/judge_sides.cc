// What each side served during the fault, against the demands.
#include <algorithm>

#include "base/plural.h"
#include "chaos/check/judgement.h"

namespace rift::chaos::check {
namespace {

void judge_service(Judgement& judgement, Service demanded, const SideAvailability& seen, const Demands& demands,
                   std::string_view who) {
  switch (demanded) {
    case Service::any:
      return;
    case Service::high:
      judgement.need(seen.all.attempts > 0, "no {} were scheduled after the grace period", who);
      judgement.too_little_if(seen.all.attempts > 0 && seen.all.ratio() < demands.availability_min,
                              "{}: {} of {} served, expected at least {:.0f} %", who, seen.all.available,
                              seen.all.attempts, demands.availability_min * 100);
      return;
    case Service::none:
      // What began in the first moments after the cut does not count (last_words).
      judgement.answered_if(seen.late_done > 0, "{}: {} served although they began after the cut, expected none", who,
                            seen.late_done);
      return;
  }
}

// The service is to blame for a missing answer only if the client's whole timeout had passed before
// the next change: a heal, a kill, or another disturbance.
bool had_its_time(const Operation& op, const Timeline& timeline, Duration timeout) {
  const auto cuts_short = [&](Time change) { return op.scheduled < change && change <= op.scheduled + timeout; };
  return !cuts_short(timeline.heal) && std::none_of(timeline.changes.begin(), timeline.changes.end(), cuts_short);
}

bool was_hindered(const Operation& op, const Evidence& evidence, const RowFacts& facts) {
  const auto meets = [&](const std::vector<NodeSpan>& spans) {
    return std::any_of(spans.begin(), spans.end(), [&](const NodeSpan& span) {
      return span.node == op.node && op.scheduled < span.to && op.scheduled + facts.timeout > span.from;
    });
  };
  const bool is_majority = evidence.timeline.side_of(op.node) == Side::majority;
  const bool needs_quorum = is_bounded_read(op) || (!needs_one_copy(op, evidence) && !is_local(op, evidence));
  return meets(facts.jams) || (is_majority && needs_quorum && meets(facts.without_quorum));
}

// A replica that is cut off may answer alone until the bound of the read has passed.
bool is_within_its_bound(const Operation& op, const Timeline& timeline) {
  const Duration allowed = op.max_staleness + AvailabilityOptions{}.last_words;
  return is_bounded_read(op) && !timeline.is_apart(op.node, op.invoke - allowed, op.invoke);
}

bool has_owner_on(const Operation& op, Side side, const Timeline& timeline, const RowFacts& facts) {
  const auto found = facts.homes.find(op.key);
  return found != facts.homes.end() && std::any_of(found->second.begin(), found->second.end(),
                                                   [&](NodeId owner) { return timeline.side_of(owner) == side; });
}

// Nobody on a side may serve the keys that have no owner there.
void judge_unowned_keys(Judgement& judgement, Row& run, const Evidence& evidence, Side side, const RowFacts& facts,
                        const Demands& demands) {
  if (!demands.owned_keys_only) return;
  const SideAvailability seen = availability_of(
      evidence.operations, evidence.keyspace, side, evidence.timeline,
      {.counts = [&](const Operation& op) { return !has_owner_on(op, side, evidence.timeline, facts); }});
  judge_service(judgement, Service::none, seen, demands,
                fmt::format("operations on keys without a replica on the {} side", to_string(side)));
  const Measured& m = run.measured;
  const double all = static_cast<double>((side == Side::majority ? m.majority : m.minority).all.attempts);
  if (all > 0) run.homes = std::min(run.homes, 1 - static_cast<double>(seen.all.attempts) / all);
}

void judge_side(Judgement& judgement, Row& run, const Evidence& evidence, Side side, const RowFacts& facts,
                const Demands& demands) {
  const auto& timeline = evidence.timeline;
  const SideDemands& demanded = side == Side::majority ? demands.majority : demands.minority;
  // The minority is empty if nothing divides the nodes, the majority if no side has one.
  if ((side == Side::majority ? timeline.majority : timeline.minority).empty()) {
    judgement.need(demanded.reads != Service::none && demanded.writes != Service::none,
                   "the experiment expects refusals on the {} side, but the faults created no such side",
                   to_string(side));
    const auto is_too_short = [&](const FaultSpan& fault) {
      return !fault.minority.empty() && fault.end - fault.begin <= timeline.grace();
    };
    const bool must_serve = demanded.reads == Service::high || demanded.writes == Service::high;
    judgement.need(side != Side::minority || !must_serve || std::ranges::none_of(evidence.faults, is_too_short),
                   "the experiment expects service on the minority side, but the fault ended within the grace period");
    return;
  }
  const SideAvailability& measured = side == Side::majority ? run.measured.majority : run.measured.minority;
  const std::uint64_t attempts = measured.outcomes.total();
  judgement.need(attempts >= demands.attempts_per_side_min, "only {} on the {} side; the check needs {}",
                 counted_ungrouped(attempts, "attempt"), to_string(side), demands.attempts_per_side_min);
  const bool must_refuse = demanded.reads == Service::none || demanded.writes == Service::none;
  judgement.need(attempts > 0 || !must_refuse, "cannot check refusals: no client pinned to the {} side sent a request",
                 to_string(side));
  for (const bool writes : {false, true}) {
    const Service service = writes ? demanded.writes : demanded.reads;
    const auto is_judged = [&](const Operation& op) {
      // A transaction needs what a write needs. It also stands for reads with the same demand.
      if (is_write(op) != writes && (op.kind != Kind::txn || service != demanded.writes)) return false;
      if (demands.owned_keys_only && !has_owner_on(op, side, timeline, facts)) return false;
      if (service == Service::none) return !is_within_its_bound(op, timeline);
      return service != Service::high ||
             (had_its_time(op, timeline, facts.timeout) && !was_hindered(op, evidence, facts));
    };
    const SideAvailability seen =
        availability_of(evidence.operations, evidence.keyspace, side, timeline, {.counts = is_judged});
    if (service == Service::none && !writes && seen.outcomes.total() == 0) {
      const auto bounded =
          availability_of(evidence.operations, evidence.keyspace, side, timeline, {.counts = is_bounded_read});
      judgement.need(bounded.outcomes.total() == 0,
                     "cannot check refusals of reads: the cut is shorter than max_staleness");
    }
    judge_service(judgement, service, seen, demands,
                  fmt::format("{} on the {} side", writes ? "writes" : "reads", to_string(side)));
  }
  judge_unowned_keys(judgement, run, evidence, side, facts, demands);
}

}  // namespace

void judge_sides(Judgement& judgement, Row& run, const Evidence& evidence, const RowFacts& facts,
                 const Demands& demands) {
  judge_side(judgement, run, evidence, Side::majority, facts, demands);
  judge_side(judgement, run, evidence, Side::minority, facts, demands);
}

}  // namespace rift::chaos::check
