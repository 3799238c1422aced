#include "chaos/check/stale_values.h"

#include <algorithm>

#include "chaos/check/model.h"

namespace rift::chaos::check {
namespace {

bool extends_value(const Operation* op) { return op->kind == Kind::add || op->kind == Kind::append; }

// An addition that does not say what it had read may have gone to a real set.
bool is_written_back(std::span<const Operation* const> operations) {
  const auto is_blind = [](const Operation* op) { return extends_value(op) && is_done_write(*op) && !op->expected; };
  const Model model = model_of(operations);
  return (model == Model::set || model == Model::list) && std::ranges::none_of(operations, is_blind);
}

std::vector<Operation> as_register(std::span<const Operation* const> operations) {
  std::vector<Operation> plain;
  for (const Operation* op : operations) {
    const bool has_written = op->outcome != Outcome::not_done && op->expected && op->value;
    if (extends_value(op) && !has_written) continue;
    Operation& copy = plain.emplace_back(*op);
    if (!extends_value(op)) continue;
    copy.kind = Kind::write;
    if (!op->expected->empty()) copy.value = op->expected->str() + ' ' + op->value->str();
    copy.expected.reset();
  }
  return plain;
}

}  // namespace

StalenessReport find_stale_values(std::span<const Operation> operations, std::string_view keyspace, NewerBy newer_by) {
  StalenessReport report = find_stale_reads(operations, keyspace, newer_by);
  for (const OfKey& key : by_key(operations, keyspace)) {
    if (!is_written_back(key.operations)) continue;
    const StalenessReport one = find_stale_reads(as_register(key.operations), keyspace, newer_by);
    // A program may order the elements in its own way. objects.h judges where they came from.
    if (!one.phantoms.empty()) continue;
    report.reads += one.reads;
    report.stale += one.stale;
    report.worst = std::max(report.worst, one.worst);
    report.indexes.insert(report.indexes.end(), one.indexes.begin(), one.indexes.end());
    report.all.insert(report.all.end(), one.all.begin(), one.all.end());
    report.offenders.insert(report.offenders.end(), one.offenders.begin(), one.offenders.end());
  }
  std::ranges::sort(report.indexes);
  std::ranges::sort(report.all, {}, &StaleRead::read);
  std::ranges::stable_sort(report.offenders, std::greater<>(), &StaleRead::age);
  if (report.offenders.size() > offenders_max) report.offenders.resize(offenders_max);
  return report;
}

}  // namespace rift::chaos::check
