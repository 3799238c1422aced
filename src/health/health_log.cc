#include "health/health_log.h"

#include <fmt/format.h>

#include "base/node_list.h"
#include "base/text.h"
#include "health/symptoms.h"
#include "health/wording.h"
#include "kv/full_disk.h"
#include "kv/health_limits.h"

namespace rift::health {
namespace {

constexpr Duration reminder_interval = std::chrono::minutes(1);
constexpr Duration quiet_time = std::chrono::seconds(10);  // after which a logged fault has ended
constexpr Duration first_election_time = std::chrono::seconds(2);

using Faults = std::map<std::string_view, std::string>;  // the text for each event

void find_network_faults(const NodeStatus& status, const topology::Catalog& map, Faults& faults) {
  std::vector<NodeId> silent;
  std::vector<NodeId> one_way;
  std::vector<std::string> slow;
  for (const LinkStatus& link : status.links) {
    if (!holds(status.reachable, link.peer)) {
      (link.is_heard ? one_way : silent).push_back(link.peer);
    } else if (link.round_trip >= slow_round_trip(map, status.identity.node, link.peer)) {
      slow.push_back(fmt::format("{} to {}", short_time(link.round_trip), to_string(link.peer)));
    }
  }
  if (silent.size() > 1 && silent.size() == status.links.size()) {
    faults["health.isolated"] = "this node hears no other member";
  } else if (!silent.empty()) {
    faults["health.peer_unreachable"] = "this node hears nothing from " + names_of(silent);
  }
  if (!one_way.empty())
    faults["health.one_way_cut"] =
        fmt::format("this node hears {}, but its own pings get no answer", names_of(one_way));
  if (has_flapping_link(status)) faults["health.link_flaps"] = "the connection from a running peer keeps breaking";
  if (!slow.empty()) faults["health.link_slow"] = "a round trip takes " + short_list(slow);
}

void find_machine_faults(const NodeStatus& status, Faults& faults) {
  if (status.sync && status.sync->wait >= limits::sync_slow_from)
    faults[disk_hangs(status) ? "health.disk_hangs" : "health.disk_slow"] = describe_sync(*status.sync);
  if (status.disk && status.disk->is_full())
    faults["health.disk_full"] = describe_full_disk(status.identity.node, *status.disk);
  if (status.clock_skew) faults["health.clock_skew"] = "the clock is " + topology::to_string(*status.clock_skew);
}

void find_replica_faults(const NodeStatus& status, Faults& faults) {
  const auto find = [&](std::string_view event, const char* text, bool (*test)(const ReplicaStatus&)) {
    std::vector<std::string> names;
    for (const ReplicaStatus& replica : status.replicas) {
      const bool is_new = !replica.history.empty() &&
                          std::chrono::abs(status.process.now - replica.history.front().at) < first_election_time;
      if (!is_new && test(replica)) names.push_back(replica.name);
    }
    if (!names.empty()) faults[event] = text + short_list(names);
  };
  find("health.no_leader", "this node knows no leader of ",
       [](const ReplicaStatus& it) { return it.mode == Mode::cp && takes_part(it.role) && it.leader == NodeId(); });
  find("health.damaged", "this node has corrupt or incomplete data in ",
       [](const ReplicaStatus& it) { return is_damaged(it.role) || has_unreadable(it); });
  find("health.catching_up", "this node is catching up in ",
       [](const ReplicaStatus& it) { return it.role == ReplicaRole::catching_up || it[Counter::lags] > 0; });
}

void find_hints(const NodeStatus& status, Faults& faults) {
  std::map<NodeId, std::uint64_t> keys;
  for (const ReplicaStatus& replica : status.replicas) {
    for (const PendingHints& debt : replica.debts) keys[debt.target] += std::max<std::uint64_t>(debt.keys, 1);
  }
  std::vector<std::string> each;
  each.reserve(keys.size());
  for (const auto& [target, count] : keys) each.push_back(counted(count, "hint") + " for " + to_string(target));
  if (!each.empty()) faults["health.hints_pending"] = "this node holds " + short_list(each);
}

}  // namespace

void HealthLog::note(const NodeStatus& status, Time now, Log& log) {
  Faults faults;
  // The members no longer answer a node that was removed.
  if (status.ready || disk_hangs(status)) find_network_faults(status, map_, faults);
  find_machine_faults(status, faults);
  find_replica_faults(status, faults);
  find_hints(status, faults);
  std::erase_if(open_, [&](const auto& it) {
    const auto& [event, open] = it;
    if (faults.contains(event) || (open.logged && now - open.seen < quiet_time)) return false;
    if (open.logged)
      LOG_INFO(log, "health.ended", "{} after {}", event.substr(event.find('.') + 1),
               short_time(open.seen - open.since));
    return true;
  });
  for (const auto& [event, text] : faults) {
    const auto [open, is_new] = open_.try_emplace(event, Open{.since = now});
    open->second.seen = now;
    if (is_new || (open->second.logged && now - *open->second.logged < reminder_interval)) continue;
    open->second.logged = now;
    LOG_WARN(log, event, "{}", text);
  }
}

}  // namespace rift::health
