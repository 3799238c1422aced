#include "chaos/check/objects.h"

#include <algorithm>

#include <fmt/core.h>

#include "chaos/check/mutex.h"
#include "chaos/check/search_mixed.h"

namespace rift::chaos::check {
namespace {

// Finds the write that gave a set, list or counter its first value. Returns false if the key was
// written as a whole at another time, or has a TTL: then its checker cannot tell the order.
bool find_opening(Model model, ObjectKey& object) {
  if (model != Model::set && model != Model::list && model != Model::counter) return true;
  Time first = Time::max();
  for (const Operation* op : object.operations) {
    const bool is_whole = op->kind == Kind::write || op->kind == Kind::cas || op->kind == Kind::erase;
    if (op->outcome == Outcome::not_done || op->kind == Kind::other) continue;
    if (op->ttl != Duration::zero()) return false;  // it begins again after its time
    if (!is_whole) {
      first = std::min(first, op->invoke);
    } else if (object.opening != nullptr || op->kind != Kind::write || !op->value || op->outcome != Outcome::done) {
      return false;
    } else {
      object.opening = op;
    }
  }
  return object.opening == nullptr || object.opening->complete < first;
}

KeyFinding check_written_whole(Model model, const ObjectKey& object) {
  if (model == Model::counter && is_mixed_counter(object.operations)) return search_mixed_counter(object);
  KeyFinding finding;
  finding.answer = Linearizable::inconclusive;
  finding.reason = "the key was also overwritten by a plain write, or has a TTL";
  return finding;
}

// The time in which no write of the keyspace was acknowledged, without pauses of a moment.
Duration find_standstill(std::span<const Operation> operations, std::string_view keyspace) {
  constexpr Duration moment = std::chrono::milliseconds(500);
  std::vector<Time> ends;
  for (const Operation& op : operations) {
    if (op.keyspace == keyspace && is_done_write(op)) ends.push_back(op.complete);
  }
  std::sort(ends.begin(), ends.end());
  Duration sum{};
  for (std::size_t i = 1; i < ends.size(); ++i)
    sum += ends[i] - ends[i - 1] > moment ? ends[i] - ends[i - 1] : Duration();
  return sum;
}

}  // namespace

KeyFinding check_set(const ObjectKey& object) { return check_elements(object, false); }
KeyFinding check_list(const ObjectKey& object) { return check_elements(object, true); }

KeyFinding check_lock_or_mutex(const ObjectKey& object) {
  return is_mutex(object.operations) ? check_mutex(object) : check_lock(object);
}

Time end_of_lease(const Operation& op) {
  return op.invoke + op.ttl / 50 * 49;  // clocks run at slightly different speeds
}

std::string describe(const Operation& op) {
  if (op.index == final_read_index) return "the final read";
  const std::string_view value = op.kind == Kind::read || !op.value ? std::string_view() : op.value->view();
  return fmt::format("{}'s {}{}{} ({})", sender_of(op), to_string(op.kind), value.empty() ? "" : " of ", value,
                     to_string(op.kind == Kind::read ? op.invoke : op.complete, op.scale));
}

ObjectsReport check_objects(std::span<const Operation> operations, std::string_view keyspace,
                            const FinalState* final_state, Expiry expiry, SearchBudget budget) {
  ObjectsReport report;
  std::optional<Duration> standstill;
  for (const auto& [key, ops] : by_key(operations, keyspace)) {
    const Model model = model_of(ops);
    const auto check = info_of(model).check;
    if (check == nullptr) continue;
    ++report.keys;
    report.operations += ops.size();
    ObjectKey object{.key = std::string(key), .operations = ops, .reads = {}, .expiry = expiry, .budget = &budget};
    std::copy_if(ops.begin(), ops.end(), std::back_inserter(object.reads),
                 [](const Operation* op) { return op->kind == Kind::read && op->outcome == Outcome::done; });
    // A lock is gone when its holder lets go, and a key with a time to live by itself.
    const bool has_end = final_state != nullptr && model != Model::lock && model != Model::expiring;
    const std::vector<Operation> last = has_end ? final_reads(ops, *final_state) : std::vector<Operation>();
    for (const Operation& read : last) object.reads.push_back(&read);
    if (model == Model::expiring && !standstill) standstill = find_standstill(operations, keyspace);
    object.standstill = standstill.value_or(Duration());
    KeyFinding finding = find_opening(model, object) ? check(object) : check_written_whole(model, object);
    finding.key = object.key;
    forbid_different_ends(last, finding);
    if (finding.answer != Linearizable::yes) report.findings.push_back({model, std::move(finding)});
  }
  std::sort(report.findings.begin(), report.findings.end(),
            [](const ObjectFinding& a, const ObjectFinding& b) { return comes_first(a.finding, b.finding); });
  return report;
}

}  // namespace rift::chaos::check
