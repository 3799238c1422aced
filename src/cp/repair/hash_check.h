// HashCheck: compares this replica's state with that of the other voters, by hashes at the same
// log index. The leader writes its hash into the log. A replica that has another one there asks all
// voters, and reports a finding. CpReplica owns this class, on the shard's thread, and acts on the
// finding: it stops serving, or gets a new state. An open dispute is stored and survives a restart.
#pragma once

#include "cp/core.h"
#include "cp/repair/state_checks.h"

namespace rift::cp {

class HashCheck {
 public:
  enum class Finding : std::uint8_t {
    none,
    // Two copies differ, and the voters that could decide are unreachable or have no hash to
    // compare. Nobody knows which copy is wrong, so neither may be served.
    new_dispute,
    diverged,  // a majority has another state
  };

  explicit HashCheck(Core& core) : core_(core), checks_(core.options.verify_every) {}
  // Continues a dispute that was open at the last stop.
  Result<void> resume(Turn& turn);

  // Call this before the entry is applied. It may hold the leader's state hash at an earlier
  // index.
  void compare(const raft::Entry& entry, Round& round);
  void applied(LogIndex index);  // call this after each applied entry
  // On a leader: writes a new state hash into the log. Returns true if it tried: the core may then
  // have new effects.
  Result<bool> propose(Round& round);
  void on_report(NodeId from, const wire::StateReport& report, Round& round);
  // Code::io: the voters' states differ, and none is that of a majority.
  Result<Finding> judge(Round& round);
  // Asks the voters whose answers the verdict needs. Call this after judge().
  void ask_voters(Round& round);
  // The role has changed: a hash that was due is no longer proposed.
  void drop_proposal() { is_due_ = false; }
  void forget(Turn& turn);  // the state was replaced, or is no longer trusted

  // Open: the voters' hashes are being compared. This replica still serves, because a voter may
  // only be slow to answer. Disputed: nobody knows yet which state is right, so it serves nothing.
  bool is_open() const { return checks_.is_open(); }
  bool is_disputed() const { return checks_.is_disputed(); }
  std::string why_disputed() const;
  Time next_wake() const { return core_.health == Health::good && checks_.is_open() ? next_ask_ : Time::max(); }

 private:
  std::optional<std::uint64_t> hash_at(LogIndex index) const;
  void begin(const StateHash& own, Time now) { checks_.begin(own, core_.options.self, now); }
  void begin_dispute(Turn& turn);
  void end_dispute(Turn& turn);
  StateHash current() const { return {.index = core_.applier.index(), .hash = core_.applier.applied().hash}; }

  Core& core_;
  StateChecks checks_;
  bool is_due_ = false;  // this leader has yet to propose its newest state hash
  Time next_ask_{};
  LogIndex last_asked_{};  // the index that the voters were last asked about
  int questions_ = 0;      // how often in a row
};

}  // namespace rift::cp
