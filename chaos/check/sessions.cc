#include "chaos/check/sessions.h"

#include <algorithm>

#include "chaos/check/ap_version.h"
#include "chaos/check/model.h"

namespace rift::chaos::check {
namespace {

struct DoneOperation {
  const Operation* op = nullptr;
  ApVersion version;
};

void add_offender(std::uint64_t before, std::uint64_t read, SessionReport& report) {
  if (report.offenders.size() < session_offenders_max) report.offenders.push_back({.before = before, .read = read});
}

// Judges the done operations of one client on one key. A read without a version may come after the
// purge of the tombstone `purged`.
void judge(std::vector<DoneOperation> done, const ApVersion& purged, bool by_tokens, SessionReport& report) {
  std::vector<DoneOperation> by_end = done;
  std::stable_sort(done.begin(), done.end(),
                   [](const DoneOperation& a, const DoneOperation& b) { return a.op->invoke < b.op->invoke; });
  std::stable_sort(by_end.begin(), by_end.end(),
                   [](const DoneOperation& a, const DoneOperation& b) { return a.op->complete < b.op->complete; });
  DoneOperation newest;
  std::size_t ended = 0;
  for (const DoneOperation& one : done) {
    for (; ended < by_end.size() && by_end[ended].op->complete < one.op->invoke; ++ended) {
      // A degraded answer promises nothing for later reads.
      if (by_end[ended].op->held != Level::unspecified && !by_tokens) continue;
      if (newest.op == nullptr || by_end[ended].version > newest.version) newest = by_end[ended];
    }
    if (one.op->kind != Kind::read || newest.op == nullptr) continue;
    ++report.judged;
    if ((one.op->version.empty() ? purged : one.version) >= newest.version) continue;
    ++(is_write(*newest.op) ? report.unread_writes : report.reads_back);
    add_offender(newest.op->index, one.op->index, report);
  }
}

// The done writes by key and version.
using Creators = std::map<std::pair<std::string_view, std::string_view>, const Operation*>;

void judge_by_time(std::vector<DoneOperation> done, const Creators& creators, SessionReport& report) {
  std::stable_sort(done.begin(), done.end(),
                   [](const DoneOperation& a, const DoneOperation& b) { return a.op->invoke < b.op->invoke; });
  // The client's last write. Only reads that began after its end are judged.
  const Operation* own = nullptr;
  for (const DoneOperation& one : done) {
    if (is_write(*one.op)) {
      own = one.op;
      continue;
    }
    if (own == nullptr || own->complete >= one.op->invoke) continue;
    ++report.judged;
    const auto creator = creators.find({one.op->key, one.op->version});
    if (creator == creators.end() || creator->second->complete >= own->invoke) continue;
    ++report.unread_writes;
    add_offender(own->index, one.op->index, report);
  }
}

}  // namespace

SessionReport find_broken_sessions(std::span<const Operation> operations, std::string_view keyspace, NewerBy newer_by,
                                   bool by_tokens) {
  std::map<std::pair<std::uint64_t, std::string_view>, std::vector<DoneOperation>> sessions;
  Creators creators;
  for (const Operation& op : operations) {
    if (op.keyspace != keyspace || op.outcome != Outcome::done) continue;
    const auto version = parse_ap_version(op.version);
    if (!version) continue;
    sessions[{op.client, op.key}].push_back({&op, *version});
    if (is_write(op)) creators.emplace(std::pair(std::string_view(op.key), std::string_view(op.version)), &op);
  }
  std::map<std::string_view, ApVersion> ends;
  for (const auto& [key, ops] : by_key(operations, keyspace)) ends.emplace(key, newest_end(ops));
  SessionReport report;
  for (auto& [session, done] : sessions) {
    newer_by == NewerBy::time ? judge_by_time(std::move(done), creators, report)
                              : judge(std::move(done), ends.at(session.second), by_tokens, report);
  }
  return report;
}

}  // namespace rift::chaos::check
