#include "chaos/check/jobs.h"

#include <fmt/core.h>

namespace rift::chaos::check {
namespace {

void add_jobs(std::span<const Operation* const> operations, JobsReport& report) {
  std::map<std::string_view, std::uint64_t> runs;
  Time last_empty = Time::min();
  for (const Operation* op : operations) {
    if (op->outcome != Outcome::done) continue;
    if (op->kind == Kind::read && !op->value) last_empty = std::max(last_empty, op->invoke);
    if (op->kind == Kind::run && op->value && ++runs[op->value->view()] == 2)
      report.repeated.push_back(op->value->str());
  }
  for (const Operation* op : operations) {
    if (op->kind != Kind::enqueue || op->outcome != Outcome::done || !op->value) continue;
    ++report.acknowledged;
    if (runs.contains(op->value->view())) continue;
    if (op->complete >= last_empty) {
      ++report.pending;
    } else {
      report.lost.push_back(op->value->str());
      report.lost_enqueues.push_back(op->index);
    }
  }
}

}  // namespace

JobsReport find_jobs(std::span<const Operation> operations, std::string_view keyspace) {
  JobsReport report;
  for (const auto& [key, ops] : by_key(operations, keyspace, Model::queue)) add_jobs(ops, report);
  return report;
}

KeyFinding check_queue(const ObjectKey& object) {
  JobsReport jobs;
  add_jobs(object.operations, jobs);
  KeyFinding finding;
  if (!jobs.lost.empty()) {
    finding.answer = Linearizable::no;
    finding.reason =
        fmt::format("the job {} was acknowledged and never ran, but the queue became empty", jobs.lost.front());
    finding.witness = {jobs.lost_enqueues.front()};
  } else if (jobs.pending > 0) {
    finding.answer = Linearizable::inconclusive;
    finding.reason = fmt::format("{} jobs may still be waiting; give the workers more time", jobs.pending);
  }
  return finding;
}

}  // namespace rift::chaos::check
