#include "admin/diagnosis.h"

#include <algorithm>
#include <map>
#include <tuple>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "access/certificates.h"
#include "admin/damage.h"
#include "admin/network_findings.h"
#include "admin/region_findings.h"
#include "admin/replica_findings.h"
#include "base/node_list.h"
#include "base/text.h"
#include "health/symptoms.h"
#include "kv/health_limits.h"
#include "topology/moves.h"
#include "topology/owners.h"
#include "topology/region_copies.h"
#include "topology/regions.h"

namespace rift::admin {
namespace {

using Severity = Diagnosis::Severity;

constexpr std::uint64_t open_files_advised = 4096;
constexpr std::uint64_t free_bytes_advised = std::uint64_t{1} << 30;  // above the reserve

// Collects the findings of one topic.
class Examination {
 public:
  Examination(const Survey& surveyed, std::string topic, std::vector<Diagnosis>& all)
      : survey(surveyed), topic_(std::move(topic)), all_(all) {
    for (const auto& [node, reply] : survey.nodes) {
      if (reply) nodes.emplace_back(to_string(node), &reply->status);
    }
  }
  void report(Severity severity, std::string cause, std::string remedy) {
    all_.push_back({.topic = topic_, .severity = severity, .cause = std::move(cause), .remedy = std::move(remedy)});
  }
  void report(NodeId node, Severity severity, std::string cause, std::string remedy) {
    report(severity, std::move(cause), std::move(remedy));
    all_.back().node = node;
  }
  void report(const std::vector<Diagnosis>& findings) {
    for (const Diagnosis& found : findings) report(found.node, found.severity, found.cause, found.remedy);
  }
  // A silent node was not examined, so `ok` must not speak for it.
  void otherwise(std::string fine) {
    if (nodes.empty()) return report(Severity::warning, "not checked, because no node answered", "");
    if (nodes.size() < survey.nodes.size())
      fine += fmt::format(" ({} of {} nodes answered)", nodes.size(), survey.nodes.size());
    if (all_.empty() || all_.back().topic != topic_) report(Severity::ok, std::move(fine), "");
  }

  const Survey& survey;
  std::vector<std::pair<std::string, const NodeStatus*>> nodes;  // those that answer, by name

 private:
  std::string topic_;
  std::vector<Diagnosis>& all_;
};

void report_unreachable(Examination& it, const topology::Member& member, const Error& error) {
  const bool runs =
      std::ranges::any_of(it.nodes, [&](const auto& other) { return holds(other.second->reachable, member.node); });
  it.report(member.node, Severity::problem,
            fmt::format("{} is unreachable at {}: {}", to_string(member.node), member.client_address, error.detail),
            runs ? "its peers reach it, so check the way from this machine to that port"
                 : "start the node, or check its network; if its data is lost, see docs/guides/operate.md");
}

std::string remedy_for_unready(const topology::Member& member, const NodeStatus& status) {
  if (member.state == topology::MemberState::leaving)
    return "its removal has not finished; to continue it: rift members remove " + to_string(member.node);
  if (member.state == topology::MemberState::lost || status.identity.disk == member.disk) return "check the node's log";
  return fmt::format(
      "it runs on another data directory. If its own is lost: rift members replace {}; for a whole region, see "
      "docs/guides/regions.md",
      to_string(member.node));
}

void examine_ports(Examination it) {
  for (const auto& [node, reply] : it.survey.nodes) {
    const topology::Member& member = *it.survey.catalog.member(node);
    if (!reply) {
      report_unreachable(it, member, reply.error());
    } else if (!reply->status.ready && !health::disk_hangs(reply->status)) {
      it.report(node, Severity::problem,
                fmt::format("{} is not ready: {}", to_string(node), reply->status.not_ready_because),
                remedy_for_unready(member, reply->status));
    }
  }
  it.otherwise(it.nodes.size() == 1 ? "the node responds" : fmt::format("all {} nodes respond", it.nodes.size()));
}

void examine_network(Examination it) {
  it.report(diagnose_network(it.survey));
  std::vector<NodeId> flapping;
  for (const auto& [name, status] : it.nodes) {
    if (health::has_flapping_link(*status)) flapping.push_back(status->identity.node);
  }
  if (!flapping.empty())
    it.report(Severity::warning, "connections kept breaking in the last minute, on " + names_of(flapping),
              "check the network, and any proxy or firewall between the nodes");
  it.otherwise(it.nodes.size() == 1 ? "there is no link to check" : "the nodes reach each other");
}

void examine_clocks(Examination it) {
  for (const auto& [name, status] : it.nodes) {
    if (status->clock_skew)
      it.report(
          status->identity.node, Severity::problem,
          fmt::format("the clock of {} is {}, so it refuses ap writes", name, topology::to_string(*status->clock_skew)),
          "run chrony or systemd-timesyncd on that machine");
  }
  it.otherwise("no node reports clock skew");
}

void examine_sync(Examination& it, const std::string& name, const NodeStatus& status) {
  if (!status.sync) return;
  const bool hangs = health::disk_hangs(status);
  if (!hangs && status.sync->wait < limits::sync_slow_from) return;
  it.report(
      status.identity.node, hangs ? Severity::problem : Severity::warning,
      fmt::format("the disk of {} {}: {}", name, hangs ? "hangs" : "is slow", health::describe_sync(*status.sync)),
      "check that disk, its other users and the kernel's log");
}

void examine_disks(Examination it) {
  for (const auto& [name, status] : it.nodes) {
    examine_sync(it, name, *status);
    if (status->counters[NodeCounter::corrupt_reads] > 0)
      it.report(status->identity.node, Severity::warning,
                name + " has read a corrupt block from its disk; a compaction of that file can end the node",
                "check that disk; if rift reclaim fails on that node, replace its data directory");
    if (!status->disk || *status->disk == env::Space{}) continue;
    const std::string room =
        fmt::format("{} has {} MiB free, and reserves {} MiB for the storage engine", name,
                    status->disk->free_bytes / limits::mebi, status->disk->reserve_bytes / limits::mebi);
    if (status->disk->is_full()) {
      it.report(status->identity.node, Severity::problem, room + ": it refuses puts", "delete keys, or add disk space");
    } else if (status->disk->free_bytes < status->disk->reserve_bytes + free_bytes_advised) {
      it.report(status->identity.node, Severity::warning, room, "add disk space before the node refuses puts");
    }
  }
  const bool are_tested = std::ranges::all_of(it.nodes, [](const auto& node) { return node.second->sync.has_value(); });
  it.otherwise(are_tested ? "every disk syncs, and has enough free space"
                          : "every disk has enough free space; an earlier release does not test its syncs");
}

void examine_limits(Examination it) {
  for (const auto& [name, status] : it.nodes) {
    const std::uint64_t files = status->process.open_files_max;
    if (files != 0 && files < open_files_advised)
      it.report(status->identity.node, Severity::warning,
                fmt::format("{} may open only {} files, which limits client connections", name, files),
                "raise LimitNOFILE= or ulimit -n to 16384");
    for (const auto& [counter, what, remedy] :
         {std::tuple{NodeCounter::connections_refused, "connections for lack of file descriptors",
                     "raise LimitNOFILE=, or let your application's threads share one client"},
          {NodeCounter::refused_client_connections, "connections over the per-address limit",
           "find that client, or raise node.client_connections"},
          {NodeCounter::refused_client_rate, "requests over the per-client rate limit",
           "slow that client down, or raise node.client_rate"},
          {NodeCounter::refused_overloaded, "requests due to overload", "slow the clients down, or add nodes"}}) {
      const std::uint64_t refused = status->counters[counter];
      if (refused > 0)
        it.report(status->identity.node, Severity::warning,
                  fmt::format("{} has refused {} {} since startup", name, refused, what), remedy);
    }
  }
  it.otherwise("no node has reached a connection or request limit");
}

void examine_versions(Examination it) {
  std::map<std::string, std::vector<NodeId>> releases;
  for (const auto& [name, status] : it.nodes) {
    const std::string& release = status->process.release;
    releases[release.empty() ? "an earlier release" : release].push_back(status->identity.node);
  }
  std::vector<std::string> each;
  each.reserve(releases.size());
  for (const auto& [release, nodes] : releases)
    each.push_back(fmt::format("{} {} {}", names_of(nodes), nodes.size() == 1 ? "runs" : "run", release));
  if (releases.size() > 1)
    it.report(Severity::warning, fmt::format("{}", fmt::join(each, "; ")), "finish the upgrade, one node at a time");
  it.otherwise("all nodes run " + (releases.empty() ? "" : releases.begin()->first));
}

void examine_certificates(Examination it) {
  bool is_closed = false;
  for (const auto& [name, status] : it.nodes) {
    const ProcessStatus& process = status->process;
    is_closed = is_closed || process.exposure == Exposure::closed;
    if (process.exposure == Exposure::insecure)
      it.report(status->identity.node, Severity::warning,
                name + " is INSECURE: anyone who can connect to it can read and delete all data",
                "set node.tls; see docs/reference/security.md");
    // One failure may have met a renewal that was half done.
    if (status->counters[NodeCounter::certificate_failures] > 1)
      it.report(
          status->identity.node, Severity::problem,
          fmt::format("the files in node.tls of {} are invalid: the node would fail to restart{}", name,
                      process.certificate_trouble.empty() ? "" : " (" + process.certificate_trouble + ")"),
          fmt::format("look for server.certificate in its log, or issue new files with rift certs node {}", name));
    if (const std::string warning = access::expiry_warning(process.certificate_end, process.now); !warning.empty())
      it.report(status->identity.node, process.certificate_end <= process.now ? Severity::problem : Severity::warning,
                fmt::format("the {}certificate of {} {}", process.ca_expires_first ? "CA " : "", name, warning),
                process.ca_expires_first
                    ? access::change_authority_hint
                    : fmt::format("rift certs node {}, and copy the files into its node.tls directory", name));
  }
  it.otherwise(is_closed
                   ? fmt::format("all certificates are valid for more than {} days", access::expiry_notice.count())
                   : "no certificates are needed: the nodes listen on loopback only");
}

// A recovery takes the lost nodes out of the partitions, and only a rebalance replaces them in ap.
void examine_replica_count(Examination& it, const topology::Keyspace& keyspace) {
  std::size_t fewest = keyspace.copies;
  for (const topology::Partition& partition : keyspace.partitions)
    fewest = std::min(fewest, std::max(partition.owners.size(), partition.next_owners.size()));
  if (fewest == keyspace.copies) return;
  const topology::RegionCopies possible = topology::reduced_to_members(it.survey.catalog, keyspace.region_copies);
  const std::size_t nodes = possible.empty() ? topology::active_members(it.survey.catalog).size() : total_of(possible);
  it.report(
      Severity::warning,
      fmt::format("a partition of {} has only {} of {} replicas", keyspace.name, fewest, keyspace.copies),
      nodes >= keyspace.copies
          ? "rift keyspace rebalance " + keyspace.name
          : fmt::format("add nodes, or rift keyspace alter {} --replication-factor {}; then rebalance", keyspace.name,
                        possible.empty() ? std::to_string(nodes) : advise_region_copies(it.survey.catalog, possible)));
}

// A recovery may have to keep the data in a region that it was leaving.
void examine_residency(Examination& it, const topology::Keyspace& keyspace) {
  const topology::Catalog& map = it.survey.catalog;
  for (const topology::Partition& partition : keyspace.partitions) {
    for (const NodeId owner : topology::final_owners(partition)) {
      if (topology::may_store(map, keyspace, owner)) continue;
      return it.report(Severity::warning,
                       fmt::format("{} has a replica on {}, but is to stay out of {}", keyspace.name, to_string(owner),
                                   topology::region_of(map, owner)),
                       fmt::format("once the regions have nodes for {}: rift keyspace rebalance {}",
                                   to_string(keyspace.region_copies), keyspace.name));
    }
  }
}

void examine_data(Examination it) {
  for (const Group& group : it.survey.groups) it.report(diagnose_damage(group));
  it.report(diagnose_replicas(it.survey));
  for (const auto& [name, keyspace] : it.survey.catalog.keyspaces) {
    if (keyspace.is_restoring)
      it.report(Severity::warning, name + " is unavailable because its restore has not finished",
                "wait for `rift backup restore`, or run it again");
    if (!name.starts_with('_')) examine_replica_count(it, keyspace);
    examine_residency(it, keyspace);
    if (keyspace.copies == 1 && it.survey.catalog.members.size() >= 3 && !name.starts_with('_'))
      it.report(Severity::warning, name + " has only one replica",
                fmt::format("rift keyspace alter {} --replication-factor {}", name,
                            keyspace.region_copies.empty() ? "3" : "REGION=N,..."));
  }
  it.otherwise(fmt::format("all replicas of {} have caught up", counted(it.survey.groups.size(), "partition")));
}

}  // namespace

std::vector<Diagnosis> diagnose(const Survey& survey) {
  std::vector<Diagnosis> all;
  examine_ports({survey, "ports", all});
  examine_network({survey, "network", all});
  examine_clocks({survey, "clocks", all});
  examine_disks({survey, "disks", all});
  examine_limits({survey, "limits", all});
  examine_versions({survey, "versions", all});
  examine_certificates({survey, "certificates", all});
  examine_data({survey, "data", all});
  Examination(survey, "regions", all).report(diagnose_regions(survey));
  return all;
}

std::vector<Diagnosis> summarize(const std::vector<Diagnosis>& findings) {
  constexpr std::size_t shown_max = 3;
  using Kind = std::tuple<std::string, Severity, std::string>;
  // Different faults have different remedies. Those of one fault differ only in what they name.
  const auto kind_of = [](const Diagnosis& found) {
    std::string remedy = found.remedy;
    std::erase_if(remedy, [](char letter) { return letter >= '0' && letter <= '9'; });
    return Kind(found.topic, found.severity, remedy.substr(0, remedy.find('(')));
  };
  std::map<Kind, std::vector<NodeId>> subjects;
  for (const Diagnosis& found : findings) {
    if (found.node != NodeId()) subjects[kind_of(found)].push_back(found.node);
  }
  std::vector<Diagnosis> shown;
  std::map<Kind, std::size_t> seen;
  for (const Diagnosis& found : findings) {
    const Kind kind = kind_of(found);
    std::vector<NodeId> nodes = subjects[kind];
    const bool is_too_many = found.node != NodeId() && nodes.size() > shown_max + 1;
    const std::size_t position = is_too_many ? seen[kind]++ : 0;
    if (position < shown_max) shown.push_back(found);
    if (position != shown_max) continue;
    nodes.erase(nodes.begin(), nodes.begin() + shown_max);
    const std::size_t hidden = nodes.size();
    nodes.erase(std::unique(nodes.begin(), nodes.end()), nodes.end());
    shown.push_back({.topic = found.topic,
                     .severity = found.severity,
                     .cause = fmt::format("{} more, on {}", hidden, names_of(nodes)),
                     .remedy = "rift doctor --all"});
  }
  return shown;
}

}  // namespace rift::admin
