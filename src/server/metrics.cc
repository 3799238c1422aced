#include "server/metrics.h"

#include <span>

#include <fmt/format.h>
#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/histogram.h>
#include <prometheus/registry.h>
#include <prometheus/text_serializer.h>

#include "base/node_list.h"
#include "health/symptoms.h"
#include "topology/regions.h"

namespace rift::server {
namespace {

using Labels = std::map<std::string, std::string>;

std::string escape(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == '"' || c == '\\') out.push_back('\\');
    if (static_cast<unsigned char>(c) >= 0x20) out.push_back(c);
  }
  return out;
}

void add_gauge(prometheus::Registry& registry, const std::string& name, const std::string& help, const Labels& labels,
               double value) {
  prometheus::BuildGauge().Name(name).Help(help).Register(registry).Add(labels).Set(value);
}

void add_total(prometheus::Registry& registry, const std::string& name, const std::string& help, const Labels& labels,
               double value) {
  prometheus::BuildCounter().Name(name).Help(help).Register(registry).Add(labels).Increment(value);
}

void add_node_counter(prometheus::Registry& registry, const std::string& name, std::uint64_t value) {
  const auto counter = counter_named<NodeCounter>(name);
  if (counter && is_gauge(*counter))
    return add_gauge(registry, "rift_node_" + name, "Current value of the node gauge " + name, {},
                     static_cast<double>(value));
  add_total(registry, "rift_node_" + name + "_total", "Total of the node counter " + name, {},
            static_cast<double>(value));
}

// `partition` is the internal id. Commands take `partition_name`.
Labels labels_of(const ReplicaStatus& replica) {
  return {{"keyspace", replica.name.substr(0, replica.name.rfind('/'))},
          {"partition", std::to_string(replica.partition.value())},
          {"partition_name", replica.name}};
}

Labels with(Labels labels, const std::string& name, std::string_view value) {
  labels[name] = value;
  return labels;
}

double counter_of(const ReplicaStatus& replica, Counter counter) { return static_cast<double>(replica[counter]); }

// A counter of replicas. The metric is a gauge unless its name ends with _total.
struct ReplicaMetric {
  Counter counter;
  std::string_view name;
  std::string_view help;
};
constexpr ReplicaMetric ap_metrics[] = {
    {Counter::keys, "rift_ap_keys", "Number of keys in this replica."},
    {Counter::tombstones, "rift_ap_tombstones", "Number of tombstones in this replica."},
    {Counter::purged, "rift_ap_purged_total", "Tombstones purged from this replica."},
    {Counter::comparisons, "rift_ap_comparisons_total", "Anti-entropy rounds completed with other replicas."},
    {Counter::compare_bytes, "rift_ap_compare_bytes_total", "Bytes sent and received for anti-entropy."},
    {Counter::keys_fetched, "rift_ap_keys_fetched_total", "Keys fetched by anti-entropy and partition moves."},
    {Counter::scrubs, "rift_ap_scrubs_total", "Completed scrubs (full scans for corrupt records) of this replica."},
    {Counter::damaged_records, "rift_ap_damaged_records_total", "Corrupt records detected in this replica."},
    {Counter::reads_sampled, "rift_ap_reads_sampled_total",
     "Reads at consistency level ONE that were sampled and checked against the other replicas."},
    {Counter::reads_stale, "rift_ap_reads_stale_total", "Sampled reads that returned stale data."},
    {Counter::reads_unchecked, "rift_ap_reads_unchecked",
     "Sampled reads whose staleness check is waiting for a replica or was abandoned."}};
constexpr ReplicaMetric txn_metrics[] = {
    {Counter::intents, "rift_txn_intents", "Transactions across partitions that hold locks in this replica."},
    {Counter::intents_stuck, "rift_txn_intents_stuck",
     "Intents that are overdue, and that recovery has failed to end."},
    {Counter::txn_decisions, "rift_txn_decisions",
     "Decisions that this home partition keeps until every writer has finished."},
    {Counter::txn_waiting, "rift_txn_waiting_writes", "Writes that wait for a locked key. Reported by the leader."},
    {Counter::txn_commits, "rift_txn_commits_total",
     "Transactions across partitions that have written to this partition."},
    {Counter::txn_conflicts, "rift_txn_conflicts_total",
     "Requests and prepares that were refused because a key was locked."}};

void add_counters(prometheus::Registry& registry, std::span<const ReplicaMetric> metrics, const ReplicaStatus& replica,
                  const Labels& labels) {
  for (const auto& [counter, name, help] : metrics) {
    const auto add = name.ends_with("_total") ? add_total : add_gauge;
    add(registry, std::string(name), std::string(help), labels, counter_of(replica, counter));
  }
}

void add_comparisons(prometheus::Registry& registry, const ReplicaStatus& replica, const Labels& labels) {
  for (const Comparison& comparison : replica.comparisons) {
    const Labels of_peer = with(labels, "peer", to_string(comparison.peer));
    add_gauge(registry, "rift_ap_last_comparison_timestamp_seconds",
              "Unix time of this replica's last anti-entropy round with the peer.", of_peer,
              static_cast<double>(comparison.at.time_since_epoch().count()) / 1000);
    add_gauge(registry, "rift_ap_last_comparison_differing_keys",
              "Keys that were missing or outdated in this replica in its last anti-entropy round with the peer.",
              of_peer, static_cast<double>(comparison.keys_differed));
  }
}

// These are no histograms, because the replicas keep no sum.
void add_staleness(prometheus::Registry& registry, const ReplicaStatus& replica, const Labels& labels) {
  for (const StaleAge& age : stale_ages) {
    const std::string bound = age.most == Duration::max() ? "+Inf" : fmt::format("{:g}", to_seconds(age.most));
    add_total(registry, "rift_ap_reads_stale_by_age_total",
              "Stale reads by staleness in seconds. The up_to buckets are not cumulative.",
              with(labels, "up_to", bound), counter_of(replica, age.counter));
  }
  for (const StaleVersions& versions : stale_versions) {
    const std::string bound = &versions == std::end(stale_versions) - 1 ? "+Inf" : std::to_string(versions.most);
    add_total(registry, "rift_ap_reads_stale_by_versions_total",
              "Stale reads by number of missed versions. The up_to buckets are not cumulative.",
              with(labels, "up_to", bound), counter_of(replica, versions.counter));
  }
}

void add_ap_replica(prometheus::Registry& registry, const ReplicaStatus& replica) {
  const Labels labels = labels_of(replica);
  add_counters(registry, ap_metrics, replica, labels);
  add_gauge(registry, "rift_ap_purged_until_timestamp_seconds",
            "Unix time up to which tombstones are purged, or 0 before the first purge.", labels,
            counter_of(replica, Counter::horizon_ms) / 1000);
  if (replica.role == ReplicaRole::joining) {
    add_gauge(registry, "rift_ap_move_filled_ratio",
              "Fraction of a moving partition that this new replica has fetched.", labels,
              counter_of(replica, Counter::filled_percent) / 100);
  }
  for (const Holdup& holdup : replica.holdups) {
    add_gauge(registry, "rift_ap_purge_held_up", "1 while the node in the 'by' label blocks the purge of tombstones.",
              with(with(labels, "by", to_string(holdup.node)), "why", name_of(holdup.why)), 1);
  }
  add_comparisons(registry, replica, labels);
  if (counter_of(replica, Counter::reads_sampled) > 0) add_staleness(registry, replica, labels);
}

void add_latencies(prometheus::Registry& registry, const Latencies& latencies) {
  prometheus::Histogram::BucketBoundaries bounds;
  for (const std::int64_t bound : latency_bounds_us) bounds.push_back(static_cast<double>(bound) / 1e6);
  for (const auto& [kind, latency] : latencies) {
    const Labels labels = {{"verb", std::string(rift::name_of(kind.verb))},
                           {"mode", std::string(to_string(kind.mode))},
                           {"level", std::string(to_string(kind.level))}};
    prometheus::BuildHistogram()
        .Name("rift_request_duration_seconds")
        .Help("Latency of client requests in seconds, from arrival at this node to the response.")
        .Register(registry)
        .Add(labels, bounds)
        .ObserveMultiple({latency.buckets.begin(), latency.buckets.end()}, to_seconds(latency.sum));
    for (const auto& [outcome, name] :
         {std::pair{Outcome::done, "done"}, {Outcome::not_done, "not_done"}, {Outcome::unknown, "unknown"}}) {
      add_total(registry, "rift_requests_total", "Client requests that this node has responded to, by outcome.",
                with(labels, "outcome", name),
                static_cast<double>(latency.outcomes[static_cast<std::size_t>(outcome)]));
    }
  }
}

void add_machine(prometheus::Registry& registry, const NodeStatus& status) {
  const auto add = [&](const char* name, const char* help, auto value) {
    add_gauge(registry, name, help, {}, static_cast<double>(value));
  };
  const ProcessStatus& process = status.process;
  add_gauge(registry, "rift_build_info", "Always 1. The version label is the RiftKV release.",
            {{"version", process.release}}, 1);
  add("rift_insecure", "1 if this node listens on a non-loopback address without TLS and authentication.",
      process.exposure == Exposure::insecure);
  add("process_resident_memory_bytes", "Resident memory size in bytes.", process.resident_bytes);
  add("process_max_fds", "Maximum number of open file descriptors.", process.open_files_max);
  if (process.certificate_end != WallTime())
    add("rift_certificate_expiry_timestamp_seconds",
        "Unix time at which the node certificate or the CA certificate expires, whichever is earlier.",
        process.certificate_end.time_since_epoch().count() / 1000);
  if (status.sync)
    add("rift_disk_sync_seconds", "How long the last test sync took, or the open one has waited if that is longer.",
        to_seconds(status.sync->wait));
  if (!status.disk) return;
  add("rift_disk_free_bytes", "Free bytes on the disk that holds the data directory.", status.disk->free_bytes);
  add("rift_disk_reserve_bytes", "Reserved disk space in bytes. Puts are rejected when less than this is free.",
      status.disk->reserve_bytes);
}

void add_links(prometheus::Registry& registry, const NodeStatus& status, const topology::Catalog& map) {
  for (const LinkStatus& link : status.links) {
    const Labels labels = {{"from", to_string(link.peer)}, {"to", to_string(status.identity.node)}};
    add_gauge(registry, "rift_link_up", "1 if the messages of a peer (from) reach this node (to).", labels,
              link.is_heard ? 1 : 0);
    if (!holds(status.reachable, link.peer)) continue;
    const bool is_far = health::crosses_regions(map, link.peer, status.identity.node);
    add_gauge(registry, "rift_link_round_trip_seconds", "Round trip of the last ping that the peer (from) answered.",
              is_far ? with(labels, "cross_region", "true") : labels, to_seconds(link.round_trip));
  }
}

void add_damage(prometheus::Registry& registry, const ReplicaStatus& replica, const Labels& labels) {
  add_gauge(registry, "rift_replica_damaged", "1 while this replica has corrupt or doubtful data.", labels,
            is_damaged(replica.role) || health::has_unreadable(replica) ? 1 : 0);
  add_total(registry, "rift_replica_damage_total", "Corrupt records found (ap), or states replaced after damage (cp).",
            labels, counter_of(replica, Counter::damaged_records) + counter_of(replica, Counter::healed));
}

void add_lag(prometheus::Registry& registry, const Lag& lag, const Labels& labels) {
  add_gauge(registry, "rift_raft_peer_lag_seconds",
            "Age of the oldest committed entry that the peer lacks. Reported by the leader.", labels,
            to_seconds(lag.time));
  add_gauge(registry, "rift_raft_peer_lag_bytes",
            "Size of the committed entries that the peer lacks. Reported by the leader.", labels,
            static_cast<double>(lag.bytes));
}

void add_cp_replica(prometheus::Registry& registry, const ReplicaStatus& replica, const Labels& labels) {
  const auto behind = [](LogIndex from, LogIndex to) {
    return static_cast<double>(std::max(from, to).value() - from.value());
  };
  add_gauge(registry, "rift_raft_term", "Current Raft term.", labels, static_cast<double>(replica.term.value()));
  add_gauge(registry, "rift_raft_commit_index", "Index of the last committed Raft log entry.", labels,
            static_cast<double>(replica.commit.value()));
  add_gauge(registry, "rift_raft_is_leader", "1 if this replica is the leader of its Raft group.", labels,
            replica.role == ReplicaRole::leader ? 1 : 0);
  add_gauge(registry, "rift_raft_has_leader", "1 if this replica knows the leader of its Raft group.", labels,
            replica.leader == NodeId() ? 0 : 1);
  add_gauge(registry, "rift_raft_apply_lag_entries", "Raft log entries that are committed but not yet applied.", labels,
            behind(replica.applied, replica.commit));
  add_total(registry, "rift_raft_role_changes_total", "Changes of this replica's Raft role or leader.", labels,
            counter_of(replica, Counter::role_changes));
  for (const PeerProgress& peer : replica.peers) {
    add_gauge(registry, "rift_raft_peer_lag_entries",
              "Raft log entries by which the peer lags behind. Reported by the leader.",
              with(labels, "peer", to_string(peer.node)), behind(peer.match, replica.last));
    if (peer.lag) add_lag(registry, *peer.lag, with(labels, "peer", to_string(peer.node)));
  }
  if (!replica.counters.contains(Counter::intents)) return;
  add_counters(registry, txn_metrics, replica, labels);
  add_gauge(registry, "rift_txn_oldest_intent_seconds", "Age of the oldest intent in this replica, or 0.", labels,
            counter_of(replica, Counter::intent_age_ms) / 1000);
}

}  // namespace

std::string_view name_of(Holdup::Why why) {
  switch (why) {
    case Holdup::Why::silent:
      return "silent";
    case Holdup::Why::other_map:
      return "other_map";
    case Holdup::Why::keeps_writes:
      return "keeps_writes";
    case Holdup::Why::clock:
      return "clock";
    case Holdup::Why::comparing:
      return "comparing";
  }
  return "unknown";
}

std::string metrics_text(const NodeStatus& status, const topology::Catalog& map) {
  prometheus::Registry registry;
  add_gauge(registry, "rift_ready", "1 if this node is ready to serve requests.", {}, status.ready ? 1 : 0);
  add_gauge(registry, "rift_map_epoch", "Version of the latest cluster map stored on this node.", {},
            static_cast<double>(status.epoch.value()));
  if (status.map_age) {
    add_gauge(registry, "rift_map_age_seconds",
              "Seconds since this node last knew a leader of the Raft group that stores the cluster map.", {},
              to_seconds(*status.map_age));
  }
  add_gauge(registry, "rift_reachable_nodes", "Number of members that respond to pings, including this node.", {},
            static_cast<double>(status.reachable.size()));
  add_gauge(registry, "rift_clock_skew_seconds",
            "Seconds by which this node's clock is ahead of most members (negative: behind), or 0 if the skew is "
            "within the allowed limit.",
            {}, status.clock_skew ? to_seconds(status.clock_skew->ahead) : 0);
  add_machine(registry, status);
  if (const std::string& region = topology::region_of(map, status.identity.node); !region.empty())
    add_gauge(registry, "rift_region_info", "Always 1. The region label is this node's region in the cluster map.",
              {{"region", region}}, 1);
  add_links(registry, status, map);
  add_latencies(registry, status.latencies);
  for (const auto& [name, value] : status.counters.by_name()) add_node_counter(registry, name, value);
  for (const ReplicaStatus& replica : status.replicas) {
    const auto labels = with(labels_of(replica), "mode", to_string(replica.mode));
    add_damage(registry, replica, labels);
    add_gauge(registry, "rift_replica_pending", "Requests or writes in flight in this replica.", labels,
              static_cast<double>(replica.pending));
    add_gauge(registry, "rift_replica_hints", "Pending hints: keys waiting for hinted handoff to other replicas.",
              labels, static_cast<double>(replica.hints));
    if (replica.mode == Mode::cp) {
      add_cp_replica(registry, replica, labels);
    } else {
      add_ap_replica(registry, replica);
    }
  }
  return prometheus::TextSerializer().Serialize(registry.Collect());
}

std::string status_json(const NodeStatus& status) {
  std::string replicas;
  for (const ReplicaStatus& replica : status.replicas) {
    replicas += fmt::format(
        R"({}{{"partition":{},"mode":"{}","role":"{}","leader":"{}","term":"{}","commit":"{}","applied":"{}","pending":"{}","hints":"{}"}})",
        replicas.empty() ? "" : ",", replica.partition.value(), to_string(replica.mode), to_string(replica.role),
        replica.leader == NodeId() ? "" : to_string(replica.leader), replica.term.value(), replica.commit.value(),
        replica.applied.value(), replica.pending, replica.hints);
  }
  std::string reachable;
  for (const NodeId node : status.reachable)
    reachable += fmt::format(R"({}"{}")", reachable.empty() ? "" : ",", to_string(node));
  const std::string map_age = status.map_age ? fmt::format("{:.0f}", to_milliseconds(*status.map_age)) : "null";
  const std::string skew = status.clock_skew ? topology::to_string(*status.clock_skew) : std::string();
  return fmt::format(
      R"({{"schema":"rift.node_status/1","node":"{}","cluster":"{}","ready":{},"not_ready_because":"{}","epoch":"{}","map_age_ms":{},"reachable":[{}],"clock_skew":"{}","replicas":[{}]}})"
      "\n",
      to_string(status.identity.node), to_string(status.identity.cluster), status.ready,
      escape(status.not_ready_because), status.epoch.value(), map_age, reachable, skew, replicas);
}

}  // namespace rift::server
