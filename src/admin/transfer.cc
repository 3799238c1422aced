// Moves the leadership of cp groups to one node: `rift members transfer`.
#include <algorithm>
#include <chrono>
#include <set>
#include <thread>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "admin/members.h"
#include "base/node_list.h"

namespace rift::admin {
namespace {

// Limits each call, and the time without progress. A leader gives a transfer up much sooner.
constexpr auto transfer_limit = std::chrono::seconds(5);
constexpr auto transfer_poll_period = std::chrono::milliseconds(100);

// The leaders that have begun to hand a partition over. Each is asked only once per partition,
// because it takes no writes while it tries.
using BegunTransfers = std::set<std::pair<PartitionId, NodeId>>;

// True for the errors of a group whose leadership is changing at this moment.
bool is_changing_leader(Code code) {
  return code == Code::no_leader || code == Code::not_leader || code == Code::overloaded;
}

// Asks the leader of each group for the transfer, and succeeds if `to` leads them all. If `to`
// leads already, it is asked too. It refuses while it hands over to another node. Otherwise it
// restarts its wait before it hands over to the first owner.
Result<void> ask_leaders(const Survey& survey, const std::string& which, NodeId to, BegunTransfers& begun) {
  const auto groups = TRY(groups_to_transfer(survey, which, to));
  Result<void> led;
  for (const Group& group : groups) {
    const std::pair transfer(group.partition, group.leader);
    if (!begun.contains(transfer)) {
      AdminClient leader(survey.catalog.member(group.leader)->client_address, transfer_limit);
      auto asked = leader.transfer(group.partition, to);
      if (!asked && !is_changing_leader(asked.error().code)) return asked;
      if (!asked) {
        led = std::move(asked);
        continue;
      }
    }
    if (group.leader == to) continue;
    begun.insert(transfer);
    led = rift::fail(Code::not_leader, fmt::format("{} does not lead {} yet", to_string(to), group.name));
  }
  return led;
}

}  // namespace

// Leaders also change by themselves at any moment, so each round starts from a new survey.
Result<topology::Catalog> Members::transfer(const std::string& which, NodeId to) const {
  const Duration patience = std::min<Duration>(limit_, transfer_limit);
  auto deadline = std::chrono::steady_clock::now() + patience;
  BegunTransfers begun;
  while (true) {
    const std::size_t begun_before = begun.size();
    auto seen = survey();
    const auto led = seen ? ask_leaders(*seen, which, to, begun) : Failed(seen.error());
    if (led) return std::move(seen->catalog);

    const auto now = std::chrono::steady_clock::now();
    if (begun.size() > begun_before) deadline = now + patience;
    const bool may_pass = seen ? is_changing_leader(led.error().code) : !begun.empty();
    if (may_pass && now < deadline) {
      std::this_thread::sleep_for(transfer_poll_period);
      continue;
    }
    if (begun.empty()) return Failed(led.error());
    return rift::fail(Code::timeout,
                      fmt::format("the transfer has started, but {}; `rift why-leader {}` shows the current leader",
                                  led.error().detail, which));
  }
}

Result<std::vector<Group>> groups_to_transfer(const Survey& survey, const std::string& which, NodeId to) {
  std::vector<Group> named;
  std::vector<std::string> without_vote;
  for (const Group& group : survey.groups) {
    if (group.keyspace != which && group.name != which) continue;
    if (group.mode == Mode::ap) return rift::fail(Code::invalid, "an ap keyspace has no leaders");
    if (group.leader == NodeId()) return rift::fail(Code::no_leader, group.name + " has no leader at the moment");
    if (!holds(group.owners, to) || !holds(group.voters, to)) without_vote.push_back(group.name);
    named.push_back(group);
  }
  if (named.empty()) return rift::fail(Code::unknown_keyspace, "there is no keyspace or partition '" + which + "'");
  if (!without_vote.empty()) {
    return rift::fail(Code::invalid,
                      fmt::format("{} is not a voter in {}, so no transfer was started; specify a partition where it "
                                  "is a voter, in the form {}/0",
                                  to_string(to), fmt::join(without_vote, ", "), which.substr(0, which.find('/'))));
  }
  return named;
}

}  // namespace rift::admin
