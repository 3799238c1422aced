#include "node/txn/split_txn.h"

#include <algorithm>
#include <map>

#include "base/limits.h"
#include "kv/request_id.h"

namespace rift::node {
namespace {

void for_each_key(const Operands& txn, const auto& visit) {
  for (const Compare& compare : txn.compares) visit(compare.key);
  for (const Step& step : txn.then_steps) visit(step.key);
  for (const Step& step : txn.else_steps) visit(step.key);
}

Response failure_of(const wire::TxnTrial& trial) {
  Response response = refuse({}, trial.code, trial.why);
  if (trial.items.empty()) return response;
  response.found = trial.items.front().found;
  response.value = trial.items.front().value;
  response.version = trial.items.front().version;
  return response;
}

}  // namespace

bool needs_two_phases(const Request& request, const topology::Keyspace& keyspace) {
  if (request.verb != Verb::txn || keyspace.mode != Mode::cp) return false;
  const Operands& txn = *request.operands;
  if (!txn.read_at.empty() || (!txn.is_bulk && txn.then_steps.size() > limits::txn_operations_max)) return true;
  if (keyspace.partitions.size() == 1) return false;
  const PartitionId routed = topology::place(keyspace, request.key).id;
  bool spans = false;
  for_each_key(txn, [&](const Bytes& key) { spans = spans || topology::place(keyspace, key).id != routed; });
  return spans;
}

SplitTxn::SplitTxn(const Request& request, const topology::Keyspace& keyspace) {
  const Operands& txn = *request.operands;
  std::map<PartitionId, const topology::Partition*> used;
  const auto use = [&](const Bytes& key) {
    const topology::Partition& partition = topology::place(keyspace, key);
    used.emplace(partition.id, &partition);
  };
  use(request.key);
  for_each_key(txn, use);
  parts_.reserve(used.size());
  for (const auto& [id, partition] : used) {
    const auto read = std::ranges::find(txn.read_at, id, &TxnPart::partition);
    parts_.push_back(
        {.partition = id,
         .name = topology::partition_name(keyspace, *partition),
         .operands = {.revision = read != txn.read_at.end() ? read->revision : Revision(), .is_bulk = txn.is_bulk}});
  }
  const auto part_of = [&](ByteView key) {
    const auto found = std::ranges::lower_bound(parts_, topology::place(keyspace, key).id, {}, &Part::partition);
    return static_cast<std::size_t>(found - parts_.begin());
  };
  for (const Compare& compare : txn.compares) parts_[part_of(compare.key)].operands.compares.push_back(compare);
  for (const Step& step : txn.then_steps)
    parts_[then_parts_.emplace_back(part_of(step.key))].operands.then_steps.push_back(step);
  for (const Step& step : txn.else_steps)
    parts_[else_parts_.emplace_back(part_of(step.key))].operands.else_steps.push_back(step);
  routed_ = part_of(request.key);
  // A retry with a request id may list its steps in another order.
  home_ = request.op && belongs_to_least_key(*request.op) ? part_of(least_key(request)) : routed_;
}

wire::TxnBranch SplitTxn::branch() const {
  const bool holds = std::ranges::all_of(parts_, [](const Part& part) { return part.vote->holds; });
  return holds ? wire::TxnBranch::then_steps : wire::TxnBranch::else_steps;
}

const std::optional<wire::TxnTrial>& SplitTxn::trial_of(const Part& part) const {
  return branch() == wire::TxnBranch::then_steps ? part.vote->then_trial : part.vote->else_trial;
}

Response SplitTxn::answer() const {
  Response response;
  Results& results = response.results.emplace();
  results.succeeded = branch() == wire::TxnBranch::then_steps;
  std::vector<std::size_t> taken(parts_.size());
  std::size_t bytes = 0;
  for (const std::size_t position : results.succeeded ? then_parts_ : else_parts_) {
    const Part& part = parts_[position];
    const wire::TxnTrial& trial = results.succeeded ? *part.vote->then_trial : *part.vote->else_trial;
    const std::size_t step = taken[position]++;
    if (trial.code != Code::ok && step == trial.failed_step) return failure_of(trial);
    if (trial.code != Code::ok || step >= trial.items.size()) continue;  // a bulk txn has no items
    Item& item = results.items.emplace_back(trial.items[step]);
    wire::fill_pending_revision(item.version, part.revision);
    bytes += item.key.size() + item.value.size();
    if (bytes > txn_answer_bytes_max) return refuse({}, Code::too_large, std::string(why_txn_reads_too_much));
  }
  results.parts.reserve(parts_.size());
  for (const Part& part : parts_) {
    if (trial_of(part)->code != Code::ok) return failure_of(*trial_of(part));
    results.parts.push_back({.partition = part.partition, .index = part.vote->index, .revision = part.revision});
  }
  response.version.modify_revision = results.revision = parts_[routed_].revision;
  return response;
}

std::vector<wire::TxnParticipant> SplitTxn::participants(wire::TxnBranch applied) const {
  std::vector<wire::TxnParticipant> all;
  all.reserve(parts_.size());
  for (const Part& part : parts_) {
    const std::vector<Step>& steps = wire::steps_of(part.operands, applied);
    const auto write = std::ranges::find_if(steps, [](const Step& step) { return step.verb != Verb::get; });
    all.push_back({.partition = part.partition,
                   .index = part.vote->index,
                   .key = write != steps.end() ? write->key.slice(0, wire::txn_key_sample_bytes_max) : Bytes()});
  }
  return all;
}

}  // namespace rift::node
