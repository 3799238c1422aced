#include "chaos/check/sufficiency.h"

#include <algorithm>
#include <deque>
#include <map>
#include <tuple>

#include <fmt/core.h>

#include "chaos/check/model.h"
#include "history/line.h"
#include "history/ranges.h"

namespace rift::chaos::check {
namespace {

constexpr std::size_t unmet_faults_named_max = 3;
constexpr std::size_t error_groups_max = 1000;
constexpr std::size_t error_bytes_max = 200;

struct KindCount {
  std::uint64_t sent = 0;
  std::uint64_t served = 0;
  std::uint64_t mismatches = 0;  // failures without a reason; they do not count as sent
  std::uint64_t refusals = 0;    // the same with a reason, which may still name a mismatch
  bool is_unsupported = false;
};

// What the checkers had to work with, among the operations that ended at `since` or later.
struct EvidenceCount {
  Time since = Time::min();
  std::map<std::pair<Kind, Level>, KindCount> kinds{};
  std::uint64_t reads_sent = 0;
  std::uint64_t reads_served = 0;
  std::uint64_t unchecked = 0;  // served, but no checker understands their keys
  std::uint64_t served = 0;
  std::uint64_t acknowledged = 0;  // writes, at any time
  std::uint64_t tests = 0;         // operations that could have shown a violation
  std::uint64_t read_tests = 0;    // the reads among them
};

std::uint64_t tests_needed(std::uint64_t operations) {
  return std::clamp<std::uint64_t>(operations / tests_one_in, 1, tests_enough);
}

std::string requests_named(Kind kind, std::uint64_t count) {
  const std::string_view plural = count == 1 ? "" : "s";
  if (kind == Kind::read || kind == Kind::write) return fmt::format("{} {}{}", count, to_string(kind), plural);
  return fmt::format("{} '{}' request{}", count, to_string(kind), plural);
}

// Other tools record a condition that did not hold as a plain failure, without a code.
bool may_be_mismatch(const Operation& op) {
  const bool has_condition = op.kind == Kind::cas || op.kind == Kind::buy || op.kind == Kind::lock ||
                             op.kind == Kind::txn || is_of_mutex(op) || op.has_accounts;
  return has_condition && op.outcome == Outcome::not_done && op.code == Code::ok;
}

// Maelstrom gives an error to each condition that did not hold.
bool is_plain_mismatch(const Operation& op) {
  const std::string_view name = history::name_of_error(op.error);
  return op.error.empty() || name == "precondition-failed" || name == "key-does-not-exist" ||
         name == "key-already-exists";
}

bool is_request(const Operation& op) { return op.kind != Kind::run && !history::is_part_of_range(op); }

// Whether the response depends on what the key held.
bool reveals_state(const Operation& op) {
  const bool always = op.kind == Kind::read || op.kind == Kind::cas || op.kind == Kind::buy || op.kind == Kind::lock ||
                      op.kind == Kind::run || (op.kind == Kind::txn && op.outcome == Outcome::done);
  return is_answered(op) && (always || op.has_seen || (op.expected.has_value() && is_request(op)));
}

// From when on the key is known to be written: a write was acknowledged, or a read has shown that
// one with an unknown outcome took effect.
Time known_written_at(std::span<const Operation* const> operations) {
  Time acknowledged = Time::max(), shown = Time::max();
  bool has_unknown_write = false;
  for (const Operation* op : operations) {
    if (is_done_write(*op)) acknowledged = std::min(acknowledged, op->complete);
    if (op->kind == Kind::read && is_answered(*op) && op->value) shown = std::min(shown, op->complete);
    has_unknown_write |= is_write(*op) && op->outcome == Outcome::unknown;
  }
  return has_unknown_write ? std::min(acknowledged, shown) : acknowledged;
}

void count_evidence(std::span<const Operation* const> of_key, bool has_final_state, EvidenceCount& count) {
  const Model model = model_of(of_key);
  if (model == Model::none) {
    for (const Operation* op : of_key)
      count.unchecked += op->complete >= count.since && is_answered(*op) && is_request(*op) ? 1 : 0;
    return;
  }
  const bool is_seen_at_end = has_final_state && info_of(model).stays;
  const Time written = known_written_at(of_key);
  for (const Operation* op : of_key) {
    const bool is_recent = op->complete >= count.since;
    const bool is_test = is_recent && reveals_state(*op) && op->invoke > written;
    count.acknowledged += is_done_write(*op) ? 1 : 0;
    // A fault can also destroy a write that was acknowledged before it.
    count.tests += is_test || (is_seen_at_end && is_done_write(*op)) ? 1 : 0;
    count.read_tests += is_test && op->kind == Kind::read ? 1 : 0;
    if (!is_recent || op->kind == Kind::other || !is_request(*op)) continue;
    KindCount& kind = count.kinds[{op->kind, op->level}];
    if (may_be_mismatch(*op)) {
      ++(is_plain_mismatch(*op) ? kind.mismatches : kind.refusals);
      continue;
    }
    count.reads_sent += op->kind == Kind::read ? 1 : 0;
    count.reads_served += op->kind == Kind::read && is_answered(*op) ? 1 : 0;
    ++kind.sent;
    kind.served += is_answered(*op) ? 1 : 0;
    kind.is_unsupported |= op->code == Code::unsupported;
    count.served += is_answered(*op) ? 1 : 0;
  }
}

bool is_claimed(Kind kind, const Claims& claims) {
  return claims.objects || (kind != Kind::lock && kind != Kind::unlock && kind != Kind::buy && kind != Kind::transfer);
}

// Each level counts by itself: reads at ONE say nothing about those at MAJORITY.
std::vector<std::string> missing_service(const EvidenceCount& count, const Claims& claims) {
  std::vector<std::string> missing;
  for (const auto& [request, seen] : count.kinds) {
    const auto [kind, level] = request;
    // A client stops sending what its store does not support, so a few refusals stand for many.
    const std::uint64_t least = seen.is_unsupported || seen.refusals >= served_one_in ? 1 : 0;
    const std::uint64_t needed = std::clamp(seen.sent / served_one_in, least, served_enough);
    if (!is_claimed(kind, claims) || seen.served + seen.mismatches >= needed) continue;
    const std::string at = level == Level::unspecified ? "" : fmt::format(" at level {}", to_string(level));
    missing.push_back(fmt::format("{} of {}{} {} served; the check needs {}", seen.served,
                                  requests_named(kind, seen.sent + seen.refusals), at,
                                  seen.served == 1 ? "was" : "were", needed));
  }
  return missing;
}

// Empty if enough operations could have shown a violation.
std::string missing_tests(const EvidenceCount& count, const Claims& claims) {
  if (count.tests == 0 && count.served == 0)
    return "nothing was checked: no operation that the checkers understand was served";
  if (count.tests == 0 && count.acknowledged == 0) return "no write was acknowledged, so no response could be wrong";
  const std::uint64_t served = count.served + count.unchecked;
  if (const std::uint64_t needed = tests_needed(served); count.tests < needed)
    return fmt::format("{} of {} served operations looked at a key after an acknowledged write; the check needs {}",
                       count.tests, served, needed);
  const std::uint64_t needed = tests_needed(count.reads_served);
  if (!claims.fresh_reads || count.reads_sent == 0 || count.read_tests >= needed) return {};
  return fmt::format("{} of {} returned a key after an acknowledged write; the check for stale reads needs {}",
                     count.read_tests, requests_named(Kind::read, count.reads_sent), needed);
}

std::vector<std::string> missing_since(Time since, const ByKey& keys, const SufficiencyOptions& options) {
  EvidenceCount count{.since = since};
  for (const OfKey& key : keys) count_evidence(key.operations, options.has_final_state, count);
  std::vector<std::string> missing = missing_service(count, options.claims);
  // Requests that were not served test nothing; that needs no second sentence.
  if (std::string tests = missing_tests(count, options.claims); missing.empty() && !tests.empty())
    missing.push_back(std::move(tests));
  return missing;
}

// If most requests fail without a fault, the run describes its clients or this machine.
std::vector<std::string> missing_baseline(std::span<const Operation* const> requests, Time first_fault) {
  std::uint64_t sent = 0, served = 0;
  for (const Operation* op : requests) {
    if (op->complete >= first_fault || op->code == Code::unsupported || may_be_mismatch(*op)) continue;
    ++sent;
    served += is_answered(*op) ? 1 : 0;
  }
  if (sent < served_one_in || 2 * served >= sent) return {};
  return {fmt::format("only {} of {} requests were served before the first fault; check the clients, or lower the load",
                      served, sent)};
}

// Empty if enough requests met the fault. A client that sends one request at a time may spend the
// fault waiting for a single response.
std::string why_unmet(const FaultSpan& fault, std::span<const Operation* const> requests) {
  const std::uint64_t needed = tests_needed(requests.size());
  const Time end = std::max(fault.end, fault.begin + fault_time_min);
  std::uint64_t sent = 0;
  for (const Operation* op : requests) {
    if (op->invoke > end || op->complete < fault.begin) continue;
    const Duration open = std::min(op->complete, fault.end) - std::max(op->invoke, fault.begin);
    const bool has_waited = op->complete != Time::max() && open >= (fault.end - fault.begin) / 2;
    sent += op->invoke >= fault.begin && op->invoke < end ? 1 : 0;
    if (has_waited || sent == needed) return {};
  }
  const auto tell = [&](Time time) {
    const bool is_timed = requests.empty() || requests.front()->scale == history::Scale::time;
    return is_timed ? fmt::format("{:.1f} s", to_seconds(time.time_since_epoch()))
                    : to_string(time, requests.front()->scale);
  };
  return fmt::format("{} met the fault '{}' from {} to {}; the check needs {}",
                     sent == 0 ? std::string("no request") : fmt::format("only {} of the requests", sent), fault.name,
                     tell(fault.begin), tell(fault.end), needed);
}

std::vector<std::string> unmet_faults(std::span<const FaultSpan> faults, std::span<const Operation* const> requests) {
  std::vector<std::string> missing;
  std::size_t unmet = 0;
  for (const FaultSpan& fault : faults) {
    std::string why = why_unmet(fault, requests);
    if (!why.empty() && ++unmet <= unmet_faults_named_max) missing.push_back(std::move(why));
  }
  if (unmet > missing.size()) missing.push_back(fmt::format("too few requests met {} more", unmet - missing.size()));
  return missing;
}

// The text comes from a client, and goes to a terminal.
std::string error_line(const Operation& op) {
  std::string text;
  for (const char byte : op.error.view().substr(0, error_bytes_max))
    text += byte >= ' ' && byte <= '~' ? byte : (byte == '\n' || byte == '\t' ? ' ' : '?');
  // The client of a recipe has no codes: every unknown outcome is recorded as a timeout.
  if (!text.empty() && (op.code == Code::ok || op.code == Code::timeout)) return text;
  if (op.code != Code::ok) return fmt::format("{}{}{}", to_string(op.code), text.empty() ? "" : ": ", text);
  return op.complete == Time::max() ? "no completion was recorded" : "no reason was recorded";
}

// Errors that differ only in their numbers, such as those of nodes and keys, count as one.
std::vector<std::string> frequent_errors(std::span<const Operation* const> requests) {
  struct Group {
    std::uint64_t count = 0;
    const Operation* first = nullptr;
  };
  std::map<std::tuple<Kind, Code, std::string>, Group> groups;
  for (const Operation* op : requests) {
    if (is_answered(*op)) continue;
    std::string pattern(op->error.view().substr(0, error_bytes_max));
    std::erase_if(pattern, [](char byte) { return byte >= '0' && byte <= '9'; });
    std::tuple key(op->kind, op->code, std::move(pattern));
    if (groups.size() >= error_groups_max && !groups.contains(key)) std::get<std::string>(key).clear();
    ++groups.try_emplace(std::move(key), Group{.first = op}).first->second.count;
  }
  std::vector<Group> sorted;
  sorted.reserve(groups.size());
  for (const auto& [key, group] : groups) sorted.push_back(group);
  std::ranges::stable_sort(sorted, std::greater<>(), &Group::count);
  std::vector<std::string> lines;
  for (const Group& group : std::span(sorted).first(std::min(sorted.size(), client_errors_max)))
    lines.push_back(
        fmt::format("{} failed: {}", requests_named(group.first->kind, group.count), error_line(*group.first)));
  return lines;
}

}  // namespace

std::vector<FaultSpan> find_fault_spans(std::span<const FaultRecord> records) {
  constexpr std::string_view ending = "end_of_";
  std::map<std::string_view, std::deque<Time>> begun;
  std::vector<FaultSpan> spans;
  for (const FaultRecord& record : records) {
    const bool is_end = record.name.starts_with(ending);
    const std::string_view name = std::string_view(record.name).substr(is_end ? ending.size() : 0);
    std::deque<Time>& begins = begun[name];
    if (!is_end) {
      begins.push_back(record.at);
    } else if (!begins.empty()) {
      spans.push_back({.name = std::string(name), .begin = begins.front(), .end = std::max(record.at, begins.front())});
      begins.pop_front();
    }
  }
  std::ranges::stable_sort(spans, {}, &FaultSpan::begin);
  return spans;
}

Sufficiency find_sufficiency(std::span<const Operation> operations, std::string_view keyspace,
                             const SufficiencyOptions& options) {
  std::vector<const Operation*> requests;
  for (const Operation& op : operations) {
    if (op.keyspace == keyspace && is_request(op)) requests.push_back(&op);
  }
  const ByKey keys = by_key(operations, keyspace);
  Sufficiency found{.missing = unmet_faults(options.faults, requests), .errors = {}};
  for (std::string& one : missing_since(Time::min(), keys, options)) found.missing.push_back(std::move(one));
  if (found.is_enough() && !options.faults.empty()) {
    const auto [first, last] = std::ranges::minmax_element(options.faults, {}, &FaultSpan::begin);
    found.missing = missing_baseline(requests, first->begin);
    // What was served before a fault says nothing about the time after it.
    for (const std::string& one : missing_since(last->begin, keys, options))
      found.missing.push_back("since the last fault began, " + one);
  }
  if (!found.is_enough()) found.errors = frequent_errors(requests);
  return found;
}

}  // namespace rift::chaos::check
