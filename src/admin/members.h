// Members: changes the members of a running cluster, and reports the state of its groups. Each
// command of `rift members` is a function here. Every change is a change of the cluster map, made
// through any node that answers; the groups then reconcile by themselves. An interrupted command is
// completed by repeating it. If it fails after its first step, the outcome of its error is unknown.
// Blocking; any thread.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "admin/calls.h"
#include "base/result.h"
#include "base/time.h"
#include "client/admin.h"
#include "health/survey.h"

namespace rift::admin {

using health::Group;
using health::Survey;

// True if the node has nothing with which it could vote in the group: it is no member any more, or
// it follows the cluster map and has no copy. A log that names it as a voter is outdated, unless
// the node got a new disk.
bool has_lost_vote(const Survey& survey, const Group& group, NodeId node);

// The consequences of accepting that the disks of the `lost` nodes are gone: which groups have lost
// their majority and from which survivor each would continue, and a description of what may be
// lost.
struct LossPlan {
  topology::AcceptedLoss loss;
  std::vector<std::string> consequences;  // one line for each keyspace and outcome
  // Keyspaces with a partition whose owners are all lost, while the group goes on with other nodes.
  // They need new owners.
  std::set<std::string> without_owner{};
  // The addresses of the members that have the map of the plan. Other nodes would refuse it.
  // The order is that of best_informed_first().
  std::vector<std::string> informed{};
};

// Whether a command may give up acknowledged writes of which no copy is known to be left.
enum class OnLoss { refuse, accept };

// All members: first those with the newest map, and among them those that reach the most peers. A
// member that is cut off cannot change the map, and may refuse a change because its own map is old.
std::vector<NodeId> best_informed_first(const Survey& survey);

class Members {
 public:
  // Receives a line for the user.
  using Tell = std::function<void(const std::string&)>;

  // `endpoints` may be any nodes of the cluster. The cluster map names the others. A command gives
  // up after `limit` without progress.
  explicit Members(std::vector<std::string> endpoints, Duration limit = std::chrono::seconds(30),
                   std::shared_ptr<Calls> calls = make_remote_calls());

  // The map of the first endpoint that answers, which may be cut off or removed.
  Result<topology::Catalog> catalog() const;
  Result<topology::Catalog> change(const topology::MemberChange& change) const;
  Result<topology::Catalog> alter(const topology::KeyspaceAlteration& change) const;
  // Asks all members at the same time, and goes by the newest map that one reports. One that does
  // not answer takes up to two seconds (remote_calls.cc), and twice that if it had
  // answered the last time.
  Result<Survey> survey() const;
  // Repeats the survey until its evidence is newer than `question`, a time of the steady clock
  // (health/fresh_survey.h).
  Result<Survey> fresh_survey(Time question) const;
  // For check_keeps_service(). It waits for new pings only if a link seems to be down.
  Result<Survey> survey_of_links() const;

  // Adds the node at `address`, which belongs to no cluster yet. If a member answers there, records
  // its new addresses.
  Result<topology::Catalog> add(const std::string& address) const;
  // Readmits `node`, which has come back with an empty or different disk. An empty `address` means
  // the address in the cluster map. Unless the loss is accepted, check_replacement() comes first.
  Result<topology::Catalog> replace(NodeId node, std::string address, OnLoss on_loss = OnLoss::refuse) const;
  // Moves the node's partitions to other nodes. Forgets the node once no group names it and it has
  // handed over its writes. `show` receives the progress several times a second. `tell` is called
  // only if the node is not a member.
  Result<topology::Catalog> remove(NodeId node, const Tell& tell, const Tell& show = {}) const;
  // Waits until the partitions of these keyspaces have the owners that `changed` gives them. `show`
  // receives the progress. Errors: timeout, also if the moves were aborted or replaced.
  Result<topology::Catalog> await_moves(const topology::Catalog& changed, const std::set<std::string>& keyspaces,
                                        const Tell& show) const;
  // Transfers the leadership of all partitions of a keyspace, or of one partition such as "bank/0",
  // to `to`. Returns when it leads. It hands over to the first owner again ten seconds later, at
  // the earliest.
  Result<topology::Catalog> transfer(const std::string& which, NodeId to) const;
  // Carries out `plan`, names new owners for the keyspaces that need them, then forgets the lost
  // nodes once no group names them. The lost nodes must not run any more: they would still serve
  // clients that reach only them.
  Result<topology::Catalog> recover(const LossPlan& plan, const Tell& tell) const;

 private:
  Result<topology::Catalog> accept(const LossPlan& plan) const;
  Result<Survey> survey_since(const topology::Catalog& changed) const;
  // Does not ask the nodes of `known`.
  Survey survey_of(topology::Catalog map, health::Reports known = {}) const;
  Survey with_newest_map(Survey seen) const;
  // Sends changes to the active members of `seen`, in the order of best_informed_first().
  Members best_informed(const Survey& seen) const;
  Result<Survey> wait_until_free(NodeId node, const topology::Catalog& changed, const Tell& show) const;
  Result<topology::Catalog> forget_when_free(NodeId node, const topology::Catalog& changed, const Tell& show) const;
  Result<topology::Catalog> admit(const topology::MemberChange& request, const std::string& address) const;

  std::vector<std::string> endpoints_;
  Duration limit_;
  std::shared_ptr<Calls> calls_;
};

// Checks that the member itself answers at its address, and not another node that has taken it
// over. Errors: unreachable.
Result<void> check_identity(const NodeIdentity& identity, const topology::Member& member, const ClusterId& cluster);

// Refuses a change after which requests at a default level would fail (health/service.h). `next` is
// the survey's map after the change. Errors: invalid.
Result<void> check_keeps_service(const Survey& survey, const topology::Catalog& next);
// The same for a keyspace, at its new levels. The nodes themselves refuse an invalid change.
Result<void> check_keeps_service(const Survey& survey, const topology::KeyspaceAlteration& change);

// A node that refuses its status because it is overloaded still runs, so it must not count as
// dead. Errors: overloaded.
Result<void> check_not_overloaded(const Survey& survey, NodeId node);

// Returns the groups of the keyspace or partition that `which` names.
// Errors: unknown_keyspace; no_leader; invalid, if `to` has no vote in one of the groups.
Result<std::vector<Group>> groups_to_transfer(const Survey& survey, const std::string& which, NodeId to);

// Errors: invalid, if a lost node is not a member or still answers, or if a node that is not named
// lost does not answer and may hold more than the survivor; not_ready, if a group is changing its
// members, or the disk of its survivor hangs; overloaded, from check_not_overloaded().
Result<LossPlan> plan_loss(const Survey& survey, const std::vector<NodeId>& lost);

// Checks that every write that a majority has acknowledged in the partitions of `node` outlives its
// old disk. In cp another voter must answer, because the owners in the map may have nothing yet. In
// ap an owner may lack writes without knowing it, so one other owner is not enough: with three
// copies, both others must answer and have all that they have acknowledged. Errors: invalid.
Result<void> check_replacement(const Survey& survey, NodeId node);

// Returns the groups for which the removal of `node` must wait: cp groups that may still include
// it, ap groups that are moving away from it, and those for whose owners it may still keep writes.
std::vector<std::string> groups_with(const Survey& survey, NodeId node);

}  // namespace rift::admin
