// The part of Audit that compares the health checks with what requests got.
#include <algorithm>

#include <fmt/format.h>

#include "admin/diagnosis.h"
#include "base/node_list.h"
#include "chaos/storm/availability/audit.h"
#include "health/readiness.h"
#include "health/tolerance.h"
#include "topology/owners.h"
#include "topology/regions.h"

namespace rift::chaos::storm {

// Health speaks of gets and deletes, because a full disk must still let those through. In a partial
// partition, they may work in one moment and fail in the next.
Audit::Observed Audit::observe(const std::function<bool(const Probe&)>& is_meant) const {
  Observed all;
  for (const Probe& probe : probes_) {
    const bool is_plain = probe.operation.verb == Verb::del ||
                          (probe.operation.verb == Verb::get && probe.operation.level != Level::unspecified);
    if (!is_plain || !is_meant(probe)) continue;
    if (probe.duty == model::Duty::may && situation_.is_partial()) return std::nullopt;
    all = all.value_or(true) && probe.is_served;
  }
  return all;
}

Audit::Observed Audit::observe_defaults(NodeId id, const topology::Keyspace& keyspace) const {
  return observe([&](const Probe& it) {
    return it.ask.through == id && it.operation.keyspace == keyspace.name &&
           it.ask.level == (it.operation.verb == Verb::get ? keyspace.read : keyspace.write);
  });
}

// Whether each partition serves the level through one of the nodes.
Audit::Observed Audit::observe_anywhere(const topology::Keyspace& keyspace, Level level,
                                        const std::vector<NodeId>& nodes) const {
  bool serves_all = true;
  for (const topology::Partition& partition : keyspace.partitions) {
    bool is_served = false;
    for (const NodeId id : nodes) {
      if (!maps_.contains(id) || (unsampled_.contains(id) && !holds(partition.owners, id))) continue;
      // A node that has missed a change of the map serves by other replicas than status shows.
      const topology::Partition* known = maps_.at(id).partition(partition.id);
      if (known == nullptr || *known != partition) return std::nullopt;
      const Observed here = observe([&](const Probe& it) {
        return it.ask.through == id && it.partitions.front() == partition.id && it.ask.level == level;
      });
      if (!here) return std::nullopt;
      is_served = is_served || *here;
    }
    serves_all = serves_all && is_served;
  }
  return serves_all;
}

// A node that is leaving, or whose own disk hangs, is not ready whatever it still serves. One that
// only forwards may be too careful in a partial partition, or while the voters differ from the map.
Audit::Service Audit::check_readiness() {
  Service service;
  for (const auto& [id, map] : maps_) {
    if (unsampled_.contains(id)) continue;
    const NodeStatus status = cluster_.status(id);
    const bool is_excused = !topology::is_active(map, id) || situation_.faults(map).hanging.contains(id);
    for (const auto& [name, keyspace] : map.keyspaces) {
      const Observed is_served = observe_defaults(id, keyspace);
      if (!is_served) continue;
      if (*is_served && !is_excused) service.emplace(id, name);
      const auto ready = health::check_serves(status, map, name);
      if (ready.has_value() == (*is_served && !is_excused)) continue;
      const auto may_underrate = [&, id = id, &keyspace = keyspace](const topology::Partition& it) {
        const model::Replicas replicas = situation_.replicas(keyspace, it);
        const bool has_other_voters = !replicas.others.empty() || !replicas.refilling.empty();
        return !holds(it.owners, id) && (situation_.is_partial() || (keyspace.mode == Mode::cp && has_other_voters));
      };
      if (!ready && (std::ranges::any_of(keyspace.partitions, may_underrate) || may_read_from_hanging_disks(keyspace)))
        continue;
      fail(ready ? fmt::format("/readyz of {} says that it serves {}, but requests fail there", to_string(id), name)
                 : fmt::format("{} serves {}, but its /readyz says: {}", to_string(id), name, ready.error().detail));
    }
  }
  return service;
}

// Lost and refilling replicas hinder only reads. A replica whose disk hangs may still answer a read
// in their place, but health checks rightly do not count on that.
bool Audit::may_read_from_hanging_disks(const topology::Keyspace& keyspace) const {
  const model::Faults faults = situation_.faults(situation_.map());
  return std::ranges::any_of(keyspace.partitions, [&](const topology::Partition& partition) {
    const model::Replicas replicas = situation_.replicas(keyspace, partition);
    return keyspace.mode == Mode::ap && !(replicas.lost.empty() && replicas.refilling.empty()) &&
           std::ranges::any_of(replicas.present, [&](NodeId id) { return faults.hanging.contains(id); });
  });
}

void Audit::check_status(const health::Survey& survey) {
  const topology::Catalog& map = survey.catalog;
  const std::vector<NodeId> members = situation_.running_members();
  bool is_quorum_lost = false;
  for (const auto& [name, keyspace] : map.keyspaces) {
    if (keyspace.id == topology::system_keyspace) continue;
    const auto compare = [&, &keyspace = keyspace](Observed is_served, std::ptrdiff_t margin,
                                                   const std::string& level) {
      if (!is_served || situation_.is_partial() || *is_served == (margin >= 0)) return;
      if (*is_served && may_read_from_hanging_disks(keyspace)) return;
      fail(fmt::format("{} {} {}, but status says: {}", keyspace.name, *is_served ? "serves" : "fails at", level,
                       what_can_fail(survey, keyspace)));
    };
    const Observed has_majority = observe_anywhere(keyspace, Level::majority, members);
    compare(has_majority, margins_of(survey, keyspace).majority, "MAJORITY");
    is_quorum_lost = is_quorum_lost || has_majority == false;
    if (keyspace.mode == Mode::cp || !topology::has_regions(map) || keyspace.read != Level::local_majority) continue;
    auto regions = topology::by_region(map, members);
    for (const auto& [region, margin] : regional_margins_of(survey, keyspace))
      compare(observe_anywhere(keyspace, Level::local_majority, regions[region]), margin,
              "LOCAL_MAJORITY in " + region);
  }
  check_doctor(survey, is_quorum_lost && !situation_.is_partial());
}

void Audit::check_doctor(const health::Survey& survey, bool is_quorum_lost) {
  std::vector<admin::Diagnosis> problems = admin::diagnose(survey);
  std::erase_if(problems, [](const auto& found) { return found.severity != admin::Diagnosis::Severity::problem; });
  if (is_quorum_lost && std::ranges::count(problems, "data", &admin::Diagnosis::topic) == 0)
    fail("requests fail at MAJORITY, but doctor finds no problem with the data");
  const bool is_at_rest =
      situation_.is_healthy() && topology::active_members(survey.catalog).size() == survey.nodes.size();
  if (is_at_rest && !problems.empty())
    fail("every node, disk and link works, but doctor says: " + problems.front().cause);
}

}  // namespace rift::chaos::storm
