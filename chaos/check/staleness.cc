#include "chaos/check/staleness.h"

#include <algorithm>
#include <limits>

#include "chaos/check/ap_version.h"
#include "chaos/check/model.h"
#include "chaos/check/states.h"

namespace rift::chaos::check {
namespace {

// The done writes of a key by their rank, the position of their version in the order of versions. A
// Fenwick tree: adding and asking take O(log n).
class EarliestEnds {
 public:
  using Rank = std::int64_t;
  explicit EarliestEnds(std::size_t ranks) : ranks_(static_cast<Rank>(ranks)), earliest_(ranks + 1, nullptr) {}

  void add(Rank rank, const Operation& write) {
    for (Rank i = ranks_ - rank; i <= ranks_; i += i & -i) keep(earliest_[static_cast<std::size_t>(i)], &write);
  }
  // Returns the write that ended first, of those with a larger rank.
  const Operation* above(Rank rank) const {
    const Operation* found = nullptr;
    for (Rank i = ranks_ - rank - 1; i > 0; i -= i & -i) keep(found, earliest_[static_cast<std::size_t>(i)]);
    return found;
  }

 private:
  static void keep(const Operation*& kept, const Operation* other) {
    if (other != nullptr && (kept == nullptr || other->complete < kept->complete)) kept = other;
  }
  Rank ranks_;
  std::vector<const Operation*> earliest_;  // by ranks_ - rank
};

class KeyReads {
 public:
  KeyReads(std::span<const Operation* const> operations, NewerBy newer_by, StalenessReport& report)
      : operations_(operations), states_(operations), newer_by_(newer_by), report_(report) {}

  void judge() {
    rank_versions();
    std::vector<Judged> reads;
    std::vector<const Operation*> writes;
    for (std::size_t i = 0; i < operations_.size(); ++i) {
      const Operation& op = *operations_[i];
      if (op.kind == Kind::read && op.outcome == Outcome::done) find_creator(i, reads);
      if (op.outcome == Outcome::done && states_.made(i) != Match::none) writes.push_back(&op);
    }
    // Add the writes from the last one down, so that the tree has exactly those that began after
    // the creator of the read had ended.
    std::sort(reads.begin(), reads.end(), [](const Judged& a, const Judged& b) { return a.ended > b.ended; });
    std::sort(writes.begin(), writes.end(),
              [](const Operation* a, const Operation* b) { return a->invoke > b->invoke; });
    EarliestEnds ends(versions_.size() + 1);
    auto next = writes.begin();
    for (const Judged& one : reads) {
      for (; next != writes.end() && (*next)->invoke > one.ended; ++next) ends.add(rank_of_write(**next), **next);
      judge_read(one, ends);
    }
  }

 private:
  struct Judged {
    const Operation* read;
    const Operation* creator;  // of the state that it showed; null for the initial one
    Time ended;                // by then the creator had been acknowledged
  };

  void rank_versions() {
    if (newer_by_ == NewerBy::time) return;
    for (const Operation* op : operations_) {
      if (const auto version = parse_ap_version(op->version)) versions_.push_back(*version);
    }
    std::sort(versions_.begin(), versions_.end());
    versions_.erase(std::unique(versions_.begin(), versions_.end()), versions_.end());
  }

  // A write whose version has no order counts as newer than every read, and a read without one as
  // older than every write. So do all if only times count.
  EarliestEnds::Rank rank_of_write(const Operation& write) const {
    const auto version = parse_ap_version(write.version);
    const bool has_order = version && !write.version.empty() && newer_by_ == NewerBy::time_and_version;
    return has_order ? position_of(*version) : static_cast<EarliestEnds::Rank>(versions_.size());
  }
  EarliestEnds::Rank rank_of_read(const Operation& read) const {
    const auto version = parse_ap_version(read.version);
    return version && newer_by_ == NewerBy::time_and_version ? position_of(*version) : -1;
  }
  EarliestEnds::Rank position_of(const ApVersion& version) const {
    return std::lower_bound(versions_.begin(), versions_.end(), version) - versions_.begin();
  }

  void find_creator(std::size_t position, std::vector<Judged>& reads) {
    const Operation& read = *operations_[position];
    const Match shown = states_.shown(position);
    if (!shown.is_sure()) {
      ++report_.unjudged;
      return;
    }
    ++report_.reads;
    const Operation* creator = shown.is_state() ? states_.creator(shown.id) : nullptr;
    if (shown.id == Match::nowhere || (creator != nullptr && read.complete < creator->invoke)) {
      report_.phantoms.push_back(read.index);
      return;
    }
    // An unknown write may take effect only now.
    if (creator != nullptr && creator->outcome == Outcome::unknown) return;
    reads.push_back({&read, creator, creator == nullptr ? Time::min() : creator->complete});
  }

  // Among the acknowledged writes that are newer, takes the one that ended first.
  void judge_read(const Judged& one, const EarliestEnds& ends) {
    const Operation& read = *one.read;
    const Operation* newer = ends.above(rank_of_read(read));
    if (newer == nullptr || newer->complete >= read.invoke) return;
    ++report_.stale;
    report_.indexes.push_back(read.index);
    report_.offenders.push_back({.read = read.index,
                                 .overwritten = one.creator == nullptr ? 0 : one.creator->index,
                                 .newer = newer->index,
                                 .age = read.invoke - newer->complete});
  }

  std::span<const Operation* const> operations_;
  States states_;
  NewerBy newer_by_;
  StalenessReport& report_;
  std::vector<ApVersion> versions_;  // in order
};

}  // namespace

StalenessReport find_stale_reads(std::span<const Operation> operations, std::string_view keyspace, NewerBy newer_by) {
  StalenessReport report;
  for (const auto& [key, ops] : by_key(operations, keyspace, Model::reg)) KeyReads(ops, newer_by, report).judge();
  std::sort(report.indexes.begin(), report.indexes.end());
  report.all = report.offenders;
  std::ranges::sort(report.all, {}, &StaleRead::read);
  std::stable_sort(report.offenders.begin(), report.offenders.end(),
                   [](const StaleRead& a, const StaleRead& b) { return a.age > b.age; });
  if (!report.offenders.empty()) report.worst = report.offenders.front().age;
  if (report.offenders.size() > offenders_max) report.offenders.resize(offenders_max);
  return report;
}

}  // namespace rift::chaos::check
