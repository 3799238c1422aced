#include "chaos/report/promises.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include "base/text.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

using check::Linearizable;

std::uint64_t broken_keys(const check::Measured& m) {
  std::set<std::string_view> keys;
  const auto note = [&keys](const check::KeyFinding& finding) {
    if (finding.answer == Linearizable::no) keys.insert(finding.key);
  };
  for (const check::KeyFinding& finding : m.linearizability.findings) note(finding);
  for (const check::ObjectFinding& object : m.objects.findings) note(object.finding);
  for (const check::LostElement& lost : m.elements.lost) keys.insert(lost.key);
  return keys.size();
}

Promise judge_order(const check::Measured& m) {
  const std::uint64_t keys = m.linearizability.keys + m.objects.keys + m.isolation.keys, broken = broken_keys(m);
  if (m.order() == Linearizable::no)
    return {.seen = Seen::broken,
            .why = broken == 0 ? "" : fmt::format("{} of {}", grouped(broken), counted(keys, "key", "keys"))};
  if (m.order() == Linearizable::inconclusive) return {.seen = Seen::not_shown, .why = "could not be decided"};
  if (m.coverage.checked == 0) return {.seen = Seen::not_shown, .why = "nothing was checked"};
  return {.seen = Seen::held, .why = counted(keys, "key", "keys")};
}

// A level with real-time order may still allow anomalies, such as write skew.
Promise judge_promised_order(const check::Measured& m) {
  const check::IsolationReport& txns = m.isolation;
  if (txns.anomalies.empty() || !has_real_time(txns.promised) || txns.violation() != nullptr) return judge_order(m);
  check::Measured rest = m;
  rest.isolation.anomalies.clear();
  Promise order = judge_order(rest);
  if (order.seen == Seen::held) order.why = fmt::format("as {}", to_string(txns.promised));
  return order;
}

Promise judge_session(std::uint64_t broken, std::uint64_t judged) {
  if (judged == 0) return {.seen = Seen::not_shown, .why = "no read could be checked"};
  return {.seen = broken == 0 ? Seen::held : Seen::broken,
          .why = broken == 0 ? counted(judged, "read", "reads")
                             : fmt::format("{} of {}", grouped(broken), counted(judged, "read", "reads"))};
}

// `has_plain_increments`: clients read a counter and write it back, without a condition.
Promise judge_durability(const check::Row& row, const Costs& costs, bool has_plain_increments) {
  const check::Measured& m = row.measured;
  if (!costs.toll) return {.seen = Seen::not_shown, .why = "not checked"};
  // A level that promises durability answers only for what it has dropped itself.
  const bool is_durable = std::ranges::count(row.promises, "durable") > 0;
  const std::uint64_t excused = is_durable ? costs.toll->overwritten : 0;
  if (costs.toll->total() > excused)
    return {.seen = Seen::broken, .why = counted(costs.toll->total() - excused, "write", "writes") + " lost"};
  if (m.counters.lost > 0 && is_durable && has_plain_increments)
    return {.seen = Seen::not_shown,
            .why = "clients may have overwritten " + counted(m.counters.lost, "increment", "increments")};
  if (m.counters.lost > 0)
    return {.seen = Seen::broken, .why = counted(m.counters.lost, "increment", "increments") + " lost"};
  // The read that lacked such an item was stale, or the store had dropped the item.
  if (excused > 0) return {.seen = Seen::not_shown, .why = "clients overwrote " + counted(excused, "item", "items")};
  if (m.may_hide_losses) return {.seen = Seen::not_shown, .why = "all writes before a fault were later replaced"};
  return {.seen = Seen::held, .why = "no loss found"};
}

Promise judge_agreement(const check::Measured& m, bool has_faults) {
  if (!m.has_digests) return {.seen = Seen::not_shown, .why = "not every replica could be read"};
  if (!m.digests_equal) return {.seen = Seen::broken, .why = "the replicas differ at the end"};
  return {.seen = Seen::held,
          .why = m.convergence.took && has_faults ? in_seconds(*m.convergence.took) + " after the last fault"
                                                  : "at the end"};
}

}  // namespace

std::string_view name_of(Guarantee guarantee) {
  switch (guarantee) {
    case Guarantee::linearizable:
      return "Linearizable";
    case Guarantee::no_reads_back:
      return "Monotonic reads";
    case Guarantee::own_writes:
      return "Read your writes";
    case Guarantee::eventual:
      return "Eventual consistency";
    case Guarantee::durable:
      return "Durable";
  }
  return "";
}

std::string_view meaning_of(Guarantee guarantee) {
  switch (guarantee) {
    case Guarantee::linearizable:
      return "Operations behave as if they ran one at a time on a single replica, in real-time order.";
    case Guarantee::no_reads_back:
      return "A client never sees an older value than it has seen before.";
    case Guarantee::own_writes:
      return "A client always sees its own earlier writes.";
    case Guarantee::eventual:
      return "All replicas converge after the faults end.";
    case Guarantee::durable:
      return "No acknowledged write is lost.";
  }
  return "";
}

std::string_view to_string(Seen seen) {
  switch (seen) {
    case Seen::held:
      return "held";
    case Seen::broken:
      return "broken";
    case Seen::not_shown:
      return "not shown";
  }
  return "not shown";
}

Promises judge_promises(const check::Row& row, const Costs& costs, const experiment::Experiment& experiment) {
  const topology::KeyspaceSpec* spec = experiment.find(row.keyspace);
  const auto is_made = [&row](std::string_view in_recipe, bool by_rift) {
    return row.store.empty() ? by_rift : std::ranges::count(row.promises, in_recipe) > 0;
  };
  const bool is_ordered =
      is_made("linearizable", (row.mode == Mode::cp || (spec != nullptr && spec->atomic)) && row.must_be_linearizable);

  const Promise order = judge_promised_order(row.measured);
  Promise back{.why = "not checked"}, own = back;
  if (order.seen == Seen::held) {  // it includes both
    back = own = {.seen = Seen::held, .why = "implied by linearizability"};
  } else if (!row.measured.has_versions || row.measured.coverage.checked == 0) {
    back = own = {.why = "not checked"};
  } else if (experiment.protocol == experiment::Protocol::redis) {
    back.why = own.why = "not checked: Redis replies have no versions";
  } else if (row.mode == Mode::cp) {
    back = row.reads_back.empty() ? Promise{.seen = Seen::held} : Promise{.seen = Seen::broken, .why = "some reads"};
  } else {
    // By the bare wall clock, versions do not tell which of two reads was newer.
    if (spec == nullptr || !spec->wall_clock) back = judge_session(row.sessions.reads_back, row.sessions.judged);
    own = judge_session(row.sessions.unread_writes, row.sessions.judged);
  }
  Promises promises{order, back, own, judge_agreement(row.measured, !experiment.steps.empty()),
                    judge_durability(row, costs, spec != nullptr && spec->mode == Mode::ap)};
  for (Promise& promise : promises) {
    if (promise.seen == Seen::held && !row.measured.sufficiency.is_enough()) promise = {.why = "too little evidence"};
  }
  const check::IsolationReport& txns = row.measured.isolation;
  promises[0].is_made = is_ordered && (txns.transactions == 0 || (txns.is_demanded && has_real_time(txns.promised)));
  promises[1].is_made = promises[2].is_made = is_ordered || (row.mode == Mode::ap && experiment.tokens);
  promises[3].is_made = row.store.empty();
  promises[4].is_made = is_made("durable", row.must_keep_writes);
  return promises;
}

}  // namespace rift::chaos::report
