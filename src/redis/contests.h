// Finds the keys for which claims (claims.h) are of no use. Claims pause only the Redis port, so a
// job keeps losing against a writer that uses gRPC. Such a job must not hold up the others: CpQueue
// runs it apart from them, and claims for it only to recheck that verdict.
#pragma once

#include <algorithm>
#include <map>

#include "redis/job.h"
#include "redis/snapshot.h"

namespace rift::redis {

class Contests {
 public:
  // An attempt that had read `snapshot` has lost, although its queue had claimed the partitions.
  void note_loss_despite_claim(const Snapshot& snapshot, Time now) {
    std::erase_if(contested_until_, [now](const auto& it) { return it.second <= now; });
    std::map<Bytes, Seen> earlier = std::exchange(seen_, {});
    for (const auto& [key, item] : snapshot.items()) {
      Seen seen{.revision = item.version.modify_revision};
      if (const auto it = earlier.find(key); it != earlier.end() && it->second.revision != seen.revision)
        seen.changes = it->second.changes + 1;
      if (seen.changes >= changes_to_contest && contested_until_.size() < contested_max)
        contested_until_[key] = now + contest_lifetime;
      seen_.emplace(key, seen);
    }
  }
  void end_turn() { seen_.clear(); }

  // A job also loses to older claims, and to txns that were under way when its claim arrived. So a
  // verdict may be wrong. Returns true if the next attempt may claim, to find that out.
  bool take_recheck(Time now) {
    if (now < next_recheck_at_) return false;
    if (++rechecks_ % rechecks_in_a_row == 0) next_recheck_at_ = now + recheck_pause;
    return true;
  }
  void note_win_with_claim(const Snapshot& snapshot) {
    for (const auto& [key, item] : snapshot.items()) {
      if (contested_until_.erase(key) == 0) continue;
      rechecks_ = 0;
      next_recheck_at_ = {};
    }
  }

  // Jobs without a contested key.
  void note_other_job(Time now) { other_job_at_ = now; }
  bool had_other_job_since(Time time) const { return other_job_at_ > time; }

  bool has_contested_key(const Job& job, Time now) const {
    return job.reads && !contested_until_.empty() && std::ranges::any_of(job.keys, [&](const Bytes& key) {
             const auto it = contested_until_.find(key);
             return it != contested_until_.end() && now < it->second;
           });
  }

 private:
  // In a row. One change may be a write that was under way when the claim arrived.
  static constexpr int changes_to_contest = 2;
  static constexpr Duration contest_lifetime = std::chrono::seconds(30);
  static constexpr std::size_t contested_max = 1024;
  static constexpr std::uint64_t rechecks_in_a_row = 4;
  static constexpr Duration recheck_pause = std::chrono::seconds(1);
  struct Seen {
    Revision revision{};
    int changes = 0;
  };

  std::map<Bytes, Seen> seen_;  // by the last attempt that lost
  std::map<Bytes, Time> contested_until_;
  Time other_job_at_ = Time::min();
  std::uint64_t rechecks_ = 0;
  Time next_recheck_at_{};
};

}  // namespace rift::redis
