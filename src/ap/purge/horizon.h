// The purge horizon of one partition: a time up to which every owner holds every write, and below
// which no node will ever make another. A tombstone below it has nothing left to suppress. It is
// proved in four steps. Each is a time that is on disk before a peer hears of it:
//
// - promised: this node stamps nothing at or below it. A node that is no owner promises only while
//   it keeps no record for the owners.
// - sealed: every member has promised this much to this owner. Their earlier copies were ahead of
//   the promise in the same lane, so new writes up to here can come from other owners only.
// - complete: this owner has also fetched what each other owner held after that one was sealed. Or
//   it has fetched what one complete owner held.
// - horizon: all owners were complete up to here. It is a fact, so everybody adopts the highest.
//
// A new or damaged copy is behind: it is less complete than the horizon. It may lack live values
// and hold deleted ones, until it has compared with a complete copy. Part of Core.
#pragma once

#include <map>

#include "ap/options.h"
#include "ap/placement.h"
#include "kv/status.h"
#include "wire/ap_repair_messages.h"
#include "wire/records.h"

namespace rift::ap {

class Horizon {
 public:
  Horizon(const Options& options, const Placement& placement) : options_(options), placement_(placement) {}

  Result<void> open(Turn& turn);
  void observe(Turn& turn);  // call when the map may have changed

  causal::Hlc known() const { return record_.horizon; }
  // Up to here this copy holds every write, and may purge.
  causal::Hlc settled() const { return std::min(record_.horizon, record_.complete); }
  bool is_behind() const { return placement_.owner() && record_.complete < record_.horizon; }
  // Records may be purged up to here. With a grace period, nothing proves that this is safe.
  causal::Hlc purge_limit(const Now& now) const;

  // The others may have proved a horizon without this disk. Until its first promise, only a right
  // clock keeps its stamps above that horizon. So it stamps nothing while this returns true.
  bool awaits_clock_check() const { return !placement_.is_clock_checked() && lacks_first_promise(); }
  // Promises `wanted`, or as much of it as is Tuning::purge_after old.
  void promise(causal::Hlc wanted, Turn& turn);
  // The same for the writes that this owner knows, and for `due`, when the first record can go.
  void promise_own(causal::Hlc due, Turn& turn);
  bool awaits_promise(NodeId member) const;
  // The times and the placement. The caller fills in the rest.
  wire::Standing standing() const;
  void hear(NodeId from, const wire::Standing& standing, Turn& turn);
  void adopt(causal::Hlc horizon, Turn& turn);
  // This copy holds everything that `peer` held when it had this standing.
  void fetched_all(NodeId peer, const wire::Standing& standing, Turn& turn);
  void lose_records(Turn& turn);  // this copy is no longer complete

  // A next owner is filled once it has fetched from so many owners that they meet every majority
  // which a coordinator with an older map can have counted. Each of them must know of the move.
  bool is_filled() const { return placement_.is_moving() && record_.filled_at == placement_.number(); }
  bool was_filled() const { return record_.filled_at != 0; }
  bool are_all_filled() const;
  bool have_others_resynced() const;  // by their standings, since the last loss of owners
  void check_filled(Turn& turn);      // call only while this copy is not catching up

  // The members that keep the horizon below `due`, if that is old enough to be purged.
  std::vector<Holdup> holdups(causal::Hlc due) const;
  void check_invariants() const;

 private:
  struct Peer {
    wire::Standing standing;  // the latest
    causal::Hlc fetched;      // the peer was sealed up to here when this copy fetched from it
    bool was_source = false;  // this copy has fetched from it, and it was not catching up
  };
  const Peer* peer(NodeId node) const;  // null unless it was heard with this node's placement
  bool lacks_first_promise() const;
  causal::Hlc sealed() const;
  void advance(Turn& turn);
  void save(const wire::HorizonRecord& record, Turn& turn);
  std::optional<Holdup::Why> why_held(NodeId member) const;

  const Options& options_;
  const Placement& placement_;
  wire::HorizonRecord record_;
  std::map<NodeId, Peer> peers_;
  std::uint32_t placement_seen_ = 0;
  Time expired_since_ = Time::max();  // since when a record has been due by the clock
  causal::Hlc old_enough_;            // at the last promise_own()
};

}  // namespace rift::ap
