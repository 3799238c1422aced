#include "chaos/check/bare_history.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <set>

#include "base/plural.h"
#include "chaos/check/ap_version.h"
#include "chaos/check/guarded.h"
#include "chaos/check/judgement.h"
#include "chaos/check/nemesis.h"
#include "chaos/check/overlap_notes.h"
#include "chaos/check/own_rules.h"
#include "chaos/check/stale_values.h"
#include "history/ranges.h"
#include "history/record.h"

namespace rift::chaos::check {
namespace {

// Which answers of a keyspace must have one order.
enum class Ordered : std::uint8_t {
  all,
  above_one,     // not the reads that ask for ONE
  if_asked_for,  // nor those that name no level, since ONE is the default
  none,
};
constexpr std::array<std::string_view, 4> promise_names = {"promises_order", "promises_order_above_one",
                                                           "promises_order_if_asked_for", "promises_no_order"};

// Without an experiment's record, only the versions tell an ap keyspace.
Ordered promise_in(const History& history, std::string_view keyspace) {
  bool is_ap = false;
  for (const FaultRecord& record : history.faults) {
    if (record.keyspace != keyspace) continue;
    const auto name = std::ranges::find(promise_names, record.name);
    if (name != promise_names.end()) return static_cast<Ordered>(name - promise_names.begin());
    is_ap = is_ap || record.name == history::ap_keyspace;
  }
  const auto versioned = std::ranges::find_if(
      history.operations, [&](const Operation& op) { return op.keyspace == keyspace && !op.version.empty(); });
  is_ap = is_ap || (versioned != history.operations.end() && parse_ap_version(versioned->version));
  return is_ap ? Ordered::none : Ordered::above_one;
}

constexpr std::string_view isolation_note = "promises_isolation ";

// Returns nothing if the transactions were promised no level.
std::optional<Isolation> isolation_in(const History& history, const KeyspaceVerdict& judged,
                                      const BareOptions& options) {
  if (options.isolation) return options.isolation;
  for (const FaultRecord& record : history.faults) {
    if (options.mode || record.keyspace != judged.keyspace || !record.name.starts_with(isolation_note)) continue;
    const std::string name = record.name.substr(isolation_note.size());
    if (name == "none" || parse_isolation(name)) return parse_isolation(name);
  }
  return judged.mode == Mode::cp ? std::optional(Isolation::strict_serializable) : std::nullopt;
}

// Even without an order, a counter stays between the sum of its negative and of its positive adds.
void find_impossible_counts(const History& history, std::string_view keyspace, std::vector<std::uint64_t>& phantoms) {
  for (const auto& [key, operations] : by_key(history.operations, keyspace, Model::counter)) {
    long double least = 0, most = 0;  // the sums may exceed 64 bits
    bool is_overwritten = false;
    for (const Operation* op : operations) {
      if (!is_write(*op) || op->outcome == Outcome::not_done) continue;
      is_overwritten |= op->kind != Kind::increment;
      (op->amount < 0 ? least : most) += static_cast<long double>(op->amount);
    }
    for (const Operation* op : operations) {
      if (is_overwritten || op->kind != Kind::read || !is_answered(*op) || !op->value) continue;
      const long double count = std::strtold(op->value->str().c_str(), nullptr);
      if (count < least || count > most) phantoms.push_back(op->index);
    }
  }
}

Measured measure_answers(const Evidence& evidence, const std::set<std::string_view>& left_out,
                         const SearchBudget& budget) {
  std::vector<Operation> rest;
  if (!left_out.empty()) {
    std::ranges::copy_if(evidence.operations, std::back_inserter(rest),
                         [&](const Operation& op) { return op.kind == Kind::txn || !left_out.contains(op.key); });
  }
  const std::span<const Operation> operations = left_out.empty() ? evidence.operations : rest;
  Measured measured;
  measured.linearizability = check_linearizable(operations, evidence.keyspace, budget);
  measured.objects = check_objects(operations, evidence.keyspace, nullptr, Expiry::prompt, budget);
  measured.staleness = find_stale_values(operations, evidence.keyspace, evidence.newer_by);
  return measured;
}

// A read of a bank can contradict --total even if nobody sent a transfer.
bool is_audit_only(const Evidence& evidence, const BareOptions& options) {
  return options.bank.total && std::ranges::all_of(evidence.operations, [&](const Operation& op) {
           return op.keyspace != evidence.keyspace || (op.kind == Kind::read && op.has_accounts && is_answered(op));
         });
}

// `judged` holds only what judge_by_own_rules() has found. No mode excuses that.
Verdict with_own_rules(Verdict verdict, const KeyspaceVerdict& judged) {
  const auto is_violation = [](const ObjectFinding& one) { return one.finding.answer == Linearizable::no; };
  if (verdict == Verdict::fail || std::ranges::any_of(judged.findings, is_violation)) return Verdict::fail;
  if (!judged.findings.empty()) return Verdict::inconclusive;
  return verdict == Verdict::pass && judged.staleness.stale > 0 ? Verdict::expected : verdict;
}

bool may_be_stale(const Operation& op, const Evidence& evidence) {
  return op.keyspace == evidence.keyspace && op.kind == Kind::read && needs_one_copy(op, evidence);
}

// A history of an SDK has no notes. But a keyspace that has served a regional level is not sloppy,
// and only one that merges takes increments.
std::optional<OverlapRules> rules_shown_by(const History& history, std::string_view keyspace) {
  if (auto noted = rules_in(history, keyspace)) return noted;
  for (const FaultRecord& record : history.faults) {
    if (record.keyspace == keyspace && record.name == promise_names.back()) return std::nullopt;
  }
  bool has_regional = false, merges = false;
  for (const Operation& op : history.operations) {
    if (op.keyspace != keyspace || op.outcome != Outcome::done) continue;
    has_regional |= is_regional(op.level);
    merges |= op.kind == Kind::increment;
  }
  return has_regional ? std::optional(OverlapRules{.merges = merges}) : std::nullopt;
}

VisibilityReport visibility_in(const History& history, const KeyspaceVerdict& judged) {
  if (judged.mode == Mode::cp) return check_bounded_reads(history.operations, judged.keyspace);
  const auto rules = rules_shown_by(history, judged.keyspace);
  return rules ? check_overlaps(history.operations, judged.keyspace, *rules) : VisibilityReport();
}

// check_isolation() knows the reads that may be stale by their level.
IsolationReport judge_transactions(const History& history, const Evidence& evidence, Ordered ordered,
                                   std::optional<Isolation> level) {
  if (!has_transactions(history.operations, evidence.keyspace)) return {};
  std::vector<Operation> marked;
  if (std::ranges::any_of(history.operations, [&](const Operation& op) { return may_be_stale(op, evidence); }))
    marked = history.operations;
  for (Operation& op : marked)
    op.level = ordered != Ordered::all && may_be_stale(op, evidence) ? Level::one : Level::majority;
  IsolationReport report = check_isolation(marked.empty() ? history.operations : marked, evidence.keyspace,
                                           {.promised = level.value_or(evidence.isolation)});
  report.is_demanded = level.has_value();
  return report;
}

Verdict verdict_on(Row& row, const Evidence& evidence, const Sufficiency& sufficiency, bool has_broken) {
  Demands demands;
  demands.anomalies = row.measured.isolation.is_demanded ? Violation::forbidden : Violation::ignored;
  if (evidence.mode == Mode::ap) demands.not_linearizable = demands.stale = demands.objects = Violation::ignored;
  Judgement judgement(evidence, {});
  judge_answers(judgement, row, evidence, {}, demands);
  for (const std::string& sentence : sufficiency.missing) judgement.need(false, "{}", sentence);
  judgement.conclude(row, has_broken ? Verdict::expected : Verdict::pass);
  return row.verdict;
}

KeyspaceVerdict judge_keyspace(const History& history, std::string_view keyspace, const BareOptions& options,
                               std::span<const FaultSpan> faults) {
  const Ordered asked = options.mode == Mode::cp ? Ordered::all : Ordered::none;
  const Ordered ordered = options.mode ? asked : promise_in(history, keyspace);
  KeyspaceVerdict judged{.keyspace = std::string(keyspace), .mode = ordered == Ordered::none ? Mode::ap : Mode::cp};
  Evidence evidence;
  evidence.keyspace = keyspace;
  evidence.mode = judged.mode;
  evidence.operations = history.operations;
  evidence.read_level = ordered == Ordered::if_asked_for ? Level::one : Level::majority;
  evidence.newer_by = judged.mode == Mode::cp ? NewerBy::time : NewerBy::time_and_version;
  // Reads that may be stale are no evidence either. But they must not return a value from nowhere.
  const auto is_weak = [&](const Operation& op) { return may_be_stale(op, evidence); };
  if (ordered != Ordered::all && ordered != Ordered::none)
    judged.weak_reads = static_cast<std::uint64_t>(std::ranges::count_if(history.operations, is_weak));
  std::vector<Operation> checked;
  if (judged.weak_reads > 0) {
    std::ranges::copy_if(history.operations, std::back_inserter(checked),
                         [&](const Operation& op) { return op.keyspace == keyspace && !is_weak(op); });
    evidence.operations = checked;
  }
  const std::set<std::string_view> own_keys = judge_by_own_rules(history, options, judged);
  Row row;
  Measured& measured = row.measured = measure_answers(evidence, own_keys, options.budget);
  if (judged.weak_reads > 0) measured.staleness.phantoms = find_stale_reads(history.operations, keyspace).phantoms;
  if (judged.mode == Mode::ap || judged.weak_reads > 0)
    find_impossible_counts(history, keyspace, measured.staleness.phantoms);
  row.visibility = judged.visibility = visibility_in(history, judged);
  if (judged.weak_reads > 0 && judged.visibility.judged > 0) {
    // Their own check makes these reads evidence.
    for (const Operation* read : judged_bounded_reads(history.operations, keyspace)) checked.push_back(*read);
    evidence.operations = checked;
  }
  measured.isolation = judge_transactions(history, evidence, ordered, isolation_in(history, judged, options));
  // PASS vouches for everything, EXPECTED only for what a history without an order can show.
  const bool has_broken = measured.order() == Linearizable::no || measured.staleness.stale > 0;
  const Claims claims{.fresh_reads = !has_broken, .objects = !has_broken};
  judged.sufficiency = find_sufficiency(evidence.operations, keyspace, {.claims = claims, .faults = faults});
  if (!own_keys.empty() && is_audit_only(evidence, options)) {
    judged.sufficiency = {};
    judged.not_checked.emplace_back("transfers: the history has none");
  }
  std::ranges::copy(measured.isolation.missing, std::back_inserter(judged.sufficiency.missing));
  judged.verdict = with_own_rules(verdict_on(row, evidence, judged.sufficiency, has_broken), judged);
  if (judged.verdict == Verdict::fail) judged.sufficiency = {};  // a violation is evidence enough

  judged.isolation = std::move(measured.isolation);
  measured.staleness.stale += judged.staleness.stale;
  measured.staleness.worst = std::max(measured.staleness.worst, judged.staleness.worst);
  judged.staleness = std::move(measured.staleness);
  for (KeyFinding& finding : measured.linearizability.findings)
    judged.findings.push_back({Model::reg, std::move(finding)});
  std::ranges::move(measured.objects.findings, std::back_inserter(judged.findings));
  std::stable_partition(judged.findings.begin(), judged.findings.end(),
                        [](const ObjectFinding& one) { return one.finding.answer == Linearizable::no; });
  for (const auto& [key, operations] : by_key(history.operations, keyspace)) {
    ModelCount& count = judged.models[is_bank(operations) ? Model::wallet : model_of(operations)];
    ++count.keys;
    count.operations += operations.size();
  }
  if (judged.isolation.transactions > 0) judged.models[Model::txn].keys = judged.isolation.keys;
  if (judged.verdict == Verdict::fail && !options.is_set_full) suggest_set_full(history, judged);
  return judged;
}

template <class Predicate>
std::uint64_t count_reads(const History& history, const KeyspaceVerdict& judged, Predicate counts) {
  return static_cast<std::uint64_t>(std::ranges::count_if(history.operations, [&](const Operation& op) {
    return op.kind == Kind::read && op.keyspace == judged.keyspace && counts(op);
  }));
}

// Which reads the checks of visibility.h have left out.
std::vector<std::string> find_unjudged_reads(const History& history, const KeyspaceVerdict& judged) {
  std::vector<std::string> list;
  const std::uint64_t bounded = count_reads(
      history, judged, [](const Operation& op) { return is_bounded_read(op) && op.outcome == Outcome::done; });
  if (judged.mode == Mode::cp) {
    if (judged.weak_reads > 0 && bounded > judged.visibility.judged)
      list.push_back(fmt::format("{} with max_staleness: no write was older than that, or revisions are missing",
                                 counted_ungrouped(bounded - judged.visibility.judged, "read")));
    return list;
  }
  if (bounded > 0)
    list.push_back(
        fmt::format("{} with max_staleness, since no order is promised", counted_ungrouped(bounded, "read")));
  const auto rules = rules_shown_by(history, judged.keyspace);
  if (!rules) return list;
  const auto lacks_version = [&](const Operation& op) {
    return op.keyspace == judged.keyspace && op.outcome == Outcome::done &&
           (is_write(op) || (op.kind == Kind::read && op.value)) &&
           parse_ap_version(op.version).value_or(ApVersion()) == ApVersion();
  };
  const auto count = static_cast<std::uint64_t>(std::ranges::count_if(history.operations, lacks_version));
  if (count > 0)
    list.push_back(
        fmt::format("the overlap of levels, for {} without an ap version", counted_ungrouped(count, "operation")));
  const auto is_local_read = [](const Operation& op) { return op.level == Level::local_majority; };
  if (rules->local_counts_as == Level::one && count_reads(history, judged, is_local_read) > 0)
    list.emplace_back("what reads at LOCAL_MAJORITY must see: no note says that each region has two replicas");
  return list;
}

// Which keys the checks of a keyspace have left out, as a whole or in part.
std::vector<std::string> find_unjudged_keys(const History& history, std::string_view keyspace) {
  // A scan or a range delete is recorded under its first key, which need not exist.
  const auto uses_key = [](const Operation* op) { return op->kind != Kind::other || is_unknown_write(op); };
  const auto has_ttl = [](const Operation* op) { return op->ttl != Duration::zero(); };
  const auto may_stay = [](const Operation* op) {
    return history::is_part_of_range(*op) && op->outcome != Outcome::done;
  };
  std::uint64_t unsupported = 0, expiring = 0, in_ranges = 0;
  for (const auto& [key, operations] : by_key(history.operations, keyspace)) {
    const Model model = model_of(operations);
    unsupported += model == Model::none && std::ranges::any_of(operations, uses_key) ? 1 : 0;
    expiring += model == Model::counter && std::ranges::any_of(operations, has_ttl) ? 1 : 0;
    in_ranges += std::ranges::any_of(operations, may_stay) ? 1 : 0;
  }
  std::vector<std::string> list;
  if (unsupported > 0)
    list.push_back(fmt::format("{} that no checker supports, such as sets and siblings",
                               counted_ungrouped(unsupported, "key of a type", "keys of types")));
  if (expiring > 0) list.emplace_back("whether counters outlive their TTL");
  if (!check_guarded(history.operations, keyspace, {}).empty())
    list.emplace_back("whether updates under a lock were lost");
  if (in_ranges > 0) list.emplace_back("whether keys in deleted ranges stay deleted");
  return list;
}

std::vector<std::string> find_unchecked(const History& history, std::span<const KeyspaceVerdict> keyspaces) {
  std::vector<std::string> list = {
      "the cluster's final state: a lost write is detected only if a client reads its key later"};
  std::map<std::string, std::uint64_t> others;
  for (const Operation& op : history.operations) {
    if (op.kind == Kind::other) ++others[op.value ? op.value->str() : "unnamed"];
  }
  others.erase(history::deleted_range);
  for (const auto& [name, count] : others)
    list.push_back(
        fmt::format("{} of kind '{}', which no checker supports", counted_ungrouped(count, "operation"), name));
  std::uint64_t weak_reads = 0;
  for (const KeyspaceVerdict& one : keyspaces) {
    if (one.weak_reads > 0) weak_reads += one.weak_reads - count_reads(history, one, is_bounded_read);
    const std::string where = one.keyspace.empty() ? "" : one.keyspace + ": ";
    for (const std::string& phrase : one.not_checked) list.push_back(where + phrase);
    for (const std::string& phrase : find_unjudged_keys(history, one.keyspace)) list.push_back(where + phrase);
    for (const std::string& phrase : find_unjudged_reads(history, one)) list.push_back(where + phrase);
    // If every key has an order, no read is stale.
    if (one.staleness.unjudged > 0 && !one.findings.empty())
      list.push_back(fmt::format("{}the age of {}, whose result several writes may explain", where,
                                 counted_ungrouped(one.staleness.unjudged, "read")));
  }
  if (weak_reads > 0)
    list.push_back(fmt::format("{} at ONE, which may be stale; use --mode cp to check such reads too",
                               counted_ungrouped(weak_reads, "read")));
  return list;
}

}  // namespace

HistoryVerdict judge_history(const History& history, const BareOptions& options) {
  std::set<std::string_view> keyspaces;
  for (const Operation& op : history.operations) keyspaces.insert(op.keyspace);
  const std::vector<FaultSpan> faults = find_faults_to_meet(history);
  HistoryVerdict verdict;
  for (const std::string_view keyspace : keyspaces)
    verdict.keyspaces.push_back(judge_keyspace(history, keyspace, options, faults));
  verdict.not_checked = find_unchecked(history, verdict.keyspaces);
  return verdict;
}

FaultRecord promise_record(const Evidence& evidence, const RowFacts& facts, const Demands& asked) {
  const Demands demands = demands_in_force(asked, evidence, facts);
  const auto is_weak = [&](const Operation& op) { return may_be_stale(op, evidence); };
  const bool has_order = (evidence.mode == Mode::cp || evidence.atomic) && demands.raft_assumptions_hold &&
                         !facts.may_have_forgotten && std::ranges::any_of(evidence.operations, is_weak);
  Ordered ordered = evidence.read_level == Level::one ? Ordered::if_asked_for : Ordered::above_one;
  if (!has_order) ordered = Ordered::none;
  if (demands.not_linearizable == Violation::forbidden) ordered = Ordered::all;
  return {.at = evidence.timeline.end,
          .name = std::string(promise_names.at(static_cast<std::size_t>(ordered))),
          .keyspace = evidence.keyspace};
}

std::optional<FaultRecord> isolation_record(const Evidence& evidence, const RowFacts& facts, const Demands& asked) {
  if (!has_transactions(evidence.operations, evidence.keyspace)) return std::nullopt;
  const bool is_demanded = demands_in_force(asked, evidence, facts).anomalies == Violation::forbidden;
  return FaultRecord{.at = evidence.timeline.end,
                     .name = fmt::format("{}{}", isolation_note, is_demanded ? to_string(evidence.isolation) : "none"),
                     .keyspace = evidence.keyspace};
}

std::vector<FaultRecord> visibility_records(const Evidence& evidence, const RowFacts& facts) {
  std::vector<FaultRecord> notes = notes_of(regions_by_node(evidence.geography, evidence.operations));
  const auto is_above_one = [&](const Operation& op) {
    return op.keyspace == evidence.keyspace && !needs_one_copy(op, evidence);
  };
  if (const auto rules = overlap_rules(evidence, facts);
      rules && std::ranges::any_of(evidence.operations, is_above_one))
    std::ranges::move(notes_of(*rules), std::back_inserter(notes));
  for (FaultRecord& note : notes) {
    note.at = evidence.timeline.end;
    note.keyspace = evidence.keyspace;
  }
  return notes;
}

}  // namespace rift::chaos::check
