#include "chaos/check/isolation.h"

#include <algorithm>
#include <deque>
#include <unordered_map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text.h"
#include "chaos/check/appended_list.h"
#include "chaos/check/elements.h"
#include "chaos/check/model.h"
#include "chaos/check/sufficiency.h"
#include "history/txn.h"

namespace rift::chaos::check {
namespace {

using history::MicroOp;

std::vector<std::string> list_in(const Value& value) {
  const auto elements = elements_of(value ? value->view() : "");
  return {elements.begin(), elements.end()};
}

// A plain read or append is a transaction of one step.
std::vector<MicroOp> micro_ops_of(const Operation& op) {
  if (op.kind == Kind::read) return {{.key = op.key.str(), .list = list_in(op.value)}};
  if (op.kind == Kind::append && op.value) return {{.kind = op.kind, .key = op.key.str(), .element = op.value->str()}};
  return history::steps_of(op);
}

// Shows the end of each list, since that decides the dependencies.
Anomaly::Transaction tell_transaction(const Operation& op) {
  constexpr std::size_t shown_max = 3;
  std::vector<std::string> parts;
  for (const MicroOp& step : micro_ops_of(op)) {
    const auto shown = std::span(step.list).last(std::min(step.list.size(), shown_max));
    const std::string list = fmt::format(" [{}{}]", step.list.size() > shown_max ? "... " : "", fmt::join(shown, " "));
    parts.push_back(step.kind == Kind::append ? fmt::format("append {} to {}", step.element, step.key)
                                              : "read " + step.key + (op.outcome == Outcome::done ? list : ""));
  }
  return {.index = op.index, .steps = fmt::to_string(fmt::join(parts, ", "))};
}

std::string tell_arc(const Arc& arc, const TxnFindings& findings) {
  const std::string from = findings.name(arc.from), to = findings.name(arc.to);
  switch (arc.dependency) {
    case Dependency::ww:
      return fmt::format("{} appended to {} before {} appended {}", from, *arc.key, to, *arc.element);
    case Dependency::wr:
      return fmt::format("{} appended {} to {}, and {} saw it", from, *arc.element, *arc.key, to);
    case Dependency::rw:
      return fmt::format("{} read {} without {}, which {} appended", from, *arc.key, *arc.element, to);
    case Dependency::realtime:
      break;
  }
  return fmt::format("{} had ended before {} began", from, to);
}

class IsolationCheck {
 public:
  IsolationCheck(std::span<const Operation* const> operations, const IsolationOptions& options)
      : options_(options), report_{.promised = options.promised, .transactions = operations.size()} {
    findings_.graph.transactions.assign(operations.begin(), operations.end());
    std::ranges::stable_sort(findings_.graph.transactions, {}, &Operation::invoke);
  }

  IsolationReport run() {
    for (std::uint32_t txn = 0; txn < report_.transactions; ++txn) add(txn);
    std::vector<AppendedList*> judged;
    for (Key& key : keys_) {
      if (options_.final_state != nullptr) add_end(key);
      if (key.is_read_as_text && !key.has_only_words)
        key.list.exclude(fmt::format("an element of {} is no single word, so only a txn can read it", key.name));
      if (key.list.why_excluded().empty()) judged.push_back(&key.list);
    }
    for (AppendedList* list : judged) list->judge_elements();
    for (AppendedList* list : judged) list->add_dependencies();
    report_.keys = keys_.size();
    report_.committed = static_cast<std::uint64_t>(std::ranges::count(findings_.is_committed, true));
    std::ranges::sort(findings_.lost);
    std::ranges::unique_copy(findings_.lost, std::back_inserter(report_.lost));
    add_anomalies();
    weigh_evidence(keys_.size() - judged.size());
    return std::move(report_);
  }

 private:
  struct Key {
    Key(const std::string& key, TxnFindings& findings) : name(key), list(key, findings) {}
    std::string name;
    AppendedList list;
    bool is_read_as_text = false;  // not by a transaction
    bool has_only_words = true;
    Time used_until = Time::min();  // by the done transactions so far
    Time written_until = Time::min();
  };

  Key& key_of(const std::string& name) {
    Key*& key = by_name_[name];
    if (key == nullptr) key = &keys_.emplace_back(name, findings_);
    return *key;
  }

  void add(std::uint32_t txn) {
    const Operation& op = findings_.op(txn);
    const bool is_done = op.outcome == Outcome::done;
    findings_.is_committed.push_back(is_done);
    const bool may_write = is_write(op) ? op.outcome != Outcome::not_done : is_unknown_write(&op);
    if (may_write && op.kind != Kind::txn && op.kind != Kind::append)
      key_of(op.key.str())
          .list.exclude(fmt::format("operation {} changed {}, but is no append", op.index, op.key.view()));
    std::vector<MicroOp> steps = micro_ops_of(op);
    for (MicroOp& step : steps) {
      Key& key = key_of(step.key);
      if (step.kind == Kind::append) {
        key.list.append(txn, step.element);
        key.has_only_words &=
            !step.element.empty() && step.element.find_first_of(element_separators) == std::string::npos;
      }
      if (!is_done) continue;
      key.is_read_as_text |= op.kind == Kind::read;
      if (op.kind == Kind::read && op.level == Level::one) return key.list.read_unordered(txn, step.list);
      if (step.kind == Kind::read) key.list.read(txn, std::move(step.list));
      if (op.invoke < (step.kind == Kind::read ? key.written_until : key.used_until)) overlaps_.emplace_back(txn, &key);
    }
    if (!is_done) return;
    for (const MicroOp& step : steps) {
      Key& key = key_of(step.key);
      key.used_until = std::max(key.used_until, op.complete);
      if (step.kind == Kind::append) key.written_until = std::max(key.written_until, op.complete);
      quiet_ = std::max(quiet_, key.written_until);
    }
  }

  void add_end(Key& key) const {
    const auto held = options_.final_state->find(key.name);
    if (held != options_.final_state->end() && held->second.size() == 1) {
      key.is_read_as_text = true;
      key.list.end_with(list_in(held->second.front().value));
    } else if (has_real_time(options_.promised)) {  // else the read may be stale
      key.list.end_with_last_read(quiet_);
    }
  }

  void add_anomalies() {
    for (const auto& [kind, example] : findings_.examples) {
      Anomaly& anomaly = report_.anomalies.emplace_back(Anomaly{.kind = kind, .sentences = {example.sentence}});
      for (const std::uint32_t txn : example.transactions)
        anomaly.transactions.push_back(tell_transaction(findings_.op(txn)));
    }
    TxnGraph& graph = findings_.graph;
    for (auto& [kind, cycle] :
         find_cycles({graph.transactions, graph.hubs, std::move(graph.arcs)}, options_.promised)) {
      Anomaly& anomaly = report_.anomalies.emplace_back(Anomaly{.kind = kind});
      std::rotate(cycle.begin(), std::ranges::min_element(cycle, {}, &Arc::from), cycle.end());
      for (const Arc& arc : cycle) {
        anomaly.transactions.push_back(tell_transaction(findings_.op(arc.from)));
        anomaly.cycle.push_back({arc.dependency, arc.key == nullptr ? "" : *arc.key});
        anomaly.sentences.push_back(tell_arc(arc, findings_));
      }
    }
    std::ranges::sort(report_.anomalies, {},
                      [this](const Anomaly& one) { return std::pair(!forbids(options_.promised, one), one.kind); });
  }

  void weigh_evidence(std::size_t excluded) {
    std::optional<std::uint32_t> last;
    for (const auto& [txn, key] : overlaps_)
      report_.overlapping += key->list.is_read() && std::exchange(last, txn) != txn;
    const auto needed = std::clamp<std::uint64_t>(report_.transactions / tests_one_in, 1, tests_enough);
    if (excluded > 0) {
      const auto first = std::ranges::find_if(keys_, [](const Key& key) { return !key.list.why_excluded().empty(); });
      report_.missing.push_back(
          fmt::format("{} could not be checked: {}", counted(excluded, "list"), first->list.why_excluded()));
    } else if (findings_.informed_reads < needed) {
      report_.missing.push_back(fmt::format("{} returned an append of another transaction; the check needs {}",
                                            counted(findings_.informed_reads, "read"), needed));
    } else if (report_.overlapping < needed) {
      report_.missing.push_back(
          fmt::format("{} of {} overlapped with another on a key; the check needs {}: use more clients or fewer keys",
                      report_.overlapping, counted(report_.committed, "committed transaction"), needed));
    }
  }

  const IsolationOptions& options_;
  IsolationReport report_;
  TxnFindings findings_;
  std::deque<Key> keys_;  // in the order of their first use
  std::unordered_map<std::string, Key*> by_name_;
  std::vector<std::pair<std::uint32_t, const Key*>> overlaps_;
  Time quiet_ = Time::min();  // when the last append was acknowledged
};

}  // namespace

IsolationReport check_isolation(std::span<const Operation> operations, std::string_view keyspace,
                                const IsolationOptions& options) {
  if (!has_transactions(operations, keyspace)) return {.promised = options.promised};
  return IsolationCheck(by_key(operations, keyspace, Model::txn).begin()->operations, options).run();
}

}  // namespace rift::chaos::check
