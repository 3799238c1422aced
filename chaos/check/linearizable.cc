#include <algorithm>

#include <fmt/core.h>

#include "chaos/check/model.h"
#include "chaos/check/zone.h"

namespace rift::chaos::check {
namespace {

constexpr std::size_t witness_max = 6;

LinearizabilityReport check_keys(std::span<const Operation> operations, std::string_view keyspace,
                                 const FinalState* final_state, SearchBudget budget) {
  LinearizabilityReport report;
  for (const auto& [key, ops] : by_key(operations, keyspace, Model::reg)) {
    ++report.keys;
    report.operations += ops.size();
    const std::vector<Operation> reads =
        final_state == nullptr ? std::vector<Operation>() : final_reads(ops, *final_state);
    KeyFinding finding = check_key(reads.empty() ? ops : std::span<const Operation* const>(joined(ops, reads)), budget);
    forbid_different_ends(reads, finding);
    if (finding.answer != Linearizable::yes) report.findings.push_back(std::move(finding));
  }
  std::sort(report.findings.begin(), report.findings.end(), comes_first);
  if (!report.findings.empty()) report.answer = report.findings.front().answer;
  return report;
}

}  // namespace

bool comes_first(const KeyFinding& a, const KeyFinding& b) {
  const bool is_violation = a.answer == Linearizable::no;
  return is_violation == (b.answer == Linearizable::no) ? a.key < b.key : is_violation;
}

KeyFinding violated(std::string key, std::string reason, const std::vector<const Operation*>& witness) {
  KeyFinding finding;
  finding.answer = Linearizable::no;
  finding.key = std::move(key);
  finding.reason = std::move(reason);
  for (const Operation* op : witness) {
    if (op == nullptr || op->index == final_read_index || finding.witness.size() == witness_max) continue;
    if (std::find(finding.witness.begin(), finding.witness.end(), op->index) == finding.witness.end())
      finding.witness.push_back(op->index);
  }
  std::sort(finding.witness.begin(), finding.witness.end());
  return finding;
}

std::vector<Operation> final_reads(std::span<const Operation* const> operations, const FinalState& state) {
  static const std::vector<Held> absent(1);
  const Operation& any = *operations.front();
  Time end = any.invoke;
  for (const Operation* op : operations) {
    const bool is_open = op->outcome == Outcome::unknown || op->complete == Time::max();
    end = std::max(end, is_open ? op->invoke : op->complete);
  }
  const auto held = state.find(any.key.view());
  std::vector<Operation> reads;
  for (const Held& version : held == state.end() || held->second.empty() ? absent : held->second) {
    Operation& op = reads.emplace_back();
    op.index = final_read_index;
    op.keyspace = any.keyspace;
    op.key = any.key;
    op.value = version.value;
    op.version = version.version;
    op.invoke = op.complete = end + Duration(1);
    op.outcome = Outcome::done;
  }
  return reads;
}

std::vector<const Operation*> joined(std::span<const Operation* const> operations,
                                     const std::vector<Operation>& final_reads) {
  std::vector<const Operation*> all(operations.begin(), operations.end());
  for (const Operation& read : final_reads) all.push_back(&read);
  return all;
}

void forbid_different_ends(const std::vector<Operation>& final_reads, KeyFinding& finding) {
  if (final_reads.size() < 2 || finding.answer == Linearizable::no) return;
  finding.answer = Linearizable::no;
  const auto show = [](const Value& value) { return value ? fmt::format("\"{}\"", value->view()) : "a delete"; };
  finding.reason = fmt::format("the replicas hold different values at the end, among them {} and {}",
                               show(final_reads[0].value), show(final_reads[1].value));
}

LinearizabilityReport check_linearizable(std::span<const Operation> operations, std::string_view keyspace,
                                         SearchBudget budget) {
  return check_keys(operations, keyspace, nullptr, budget);
}

LinearizabilityReport check_linearizable(std::span<const Operation> operations, std::string_view keyspace,
                                         const FinalState& final_state, SearchBudget budget) {
  return check_keys(operations, keyspace, &final_state, budget);
}

}  // namespace rift::chaos::check
