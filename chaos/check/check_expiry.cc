// Keys with a time to live. A key may stay longer than it was asked to, because its time stands
// still while its group has no leader, but never shorter.
#include <algorithm>

#include <fmt/core.h>

#include "chaos/check/objects.h"
#include "chaos/check/states.h"

namespace rift::chaos::check {
namespace {

// A key is deleted a moment after its time has ended.
constexpr Duration late_max = std::chrono::seconds(2);

// The first moment at which the operation explains that the key is absent.
Time explains_from(const Operation& write) {
  if (write.kind == Kind::erase) return write.invoke;
  return write.ttl == Duration::zero() ? Time::max() : end_of_lease(write);
}

// Keeps, for each time, the latest of what was noted up to then.
class LatestUpTo {
 public:
  void note(Time from, Time value) { notes_.emplace_back(from, value); }
  void sort() {
    std::sort(notes_.begin(), notes_.end());
    for (std::size_t i = 1; i < notes_.size(); ++i) notes_[i].second = std::max(notes_[i].second, notes_[i - 1].second);
  }
  Time at(Time time) const {
    const auto behind =
        std::partition_point(notes_.begin(), notes_.end(), [&](const auto& n) { return n.first <= time; });
    return behind == notes_.begin() ? Time::min() : std::prev(behind)->second;
  }

 private:
  std::vector<std::pair<Time, Time>> notes_;
};

const Operation* find_write(const ObjectKey& object, const Operation& read, Time begun) {
  const auto found = std::find_if(object.operations.begin(), object.operations.end(), [&](const Operation* op) {
    return is_done_write(*op) && op->kind != Kind::erase && op->invoke == begun && op->complete < read.invoke;
  });
  return found == object.operations.end() ? nullptr : *found;
}

// Apart from its absences, which time may explain, the key is a register.
KeyFinding check_values(const ObjectKey& object) {
  std::vector<Operation> kept;
  for (const Operation* op : object.operations) {
    const bool saw_absence = op->kind == Kind::read ? !op->value : op->has_seen && !op->seen;
    if (saw_absence) continue;
    Operation& copy = kept.emplace_back(*op);
    if (copy.kind == Kind::cas && !copy.expected && copy.outcome != Outcome::not_done) copy.kind = Kind::write;
  }
  return check_key(joined({}, kept), *object.budget);
}

}  // namespace

KeyFinding check_expiry(const ObjectKey& object) {
  LatestUpTo explained;  // when the last operation that explains an absence had ended
  LatestUpTo written;    // when the last acknowledged write began
  for (const Operation* op : object.operations) {
    if (!is_write(*op) || op->outcome == Outcome::not_done) continue;
    const bool is_done = op->outcome == Outcome::done;
    if (explains_from(*op) != Time::max()) explained.note(explains_from(*op), is_done ? op->complete : Time::max());
    if (is_done && op->kind != Kind::erase) written.note(op->complete, op->invoke);
  }
  explained.sort();
  written.sort();
  const States states(object.operations);
  for (std::size_t i = 0; i < object.operations.size(); ++i) {
    const Operation& read = *object.operations[i];
    if (read.kind != Kind::read || read.outcome != Outcome::done) continue;
    if (!read.value) {
      const Time begun = written.at(read.invoke - Duration(1));
      if (begun <= explained.at(read.complete)) continue;
      const Operation* write = find_write(object, read, begun);
      return violated(
          object.key,
          fmt::format("{} did not find {}, although its TTL had not expired", describe(read), describe(*write)),
          {write, &read});
    }
    const Match shown = states.shown(i);
    if (shown == Match{.id = Match::nowhere})
      return violated(object.key,
                      fmt::format("{} found \"{}\", which no client had written", describe(read), read.value->view()),
                      {&read});
    if (!shown.is_state() || !shown.is_sure()) continue;
    const Operation& write = *states.creator(shown.id);
    const bool is_late = write.ttl != Duration::zero() && write.outcome == Outcome::done &&
                         read.invoke > write.complete + write.ttl + late_max + object.standstill;
    if (is_late && object.expiry == Expiry::prompt)
      return violated(object.key,
                      fmt::format("{} found {} long after its TTL had expired", describe(read), describe(write)),
                      {&write, &read});
  }
  return check_values(object);
}

}  // namespace rift::chaos::check
