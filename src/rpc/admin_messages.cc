#include "rpc/admin_messages.h"

#include <fmt/format.h>

#include "riftkv/v1/admin.pb.h"
#include "rpc/catalog.h"
#include "rpc/kv_messages.h"

namespace rift::rpc {

namespace v1 = riftkv::v1;

void fill(const topology::KeyspaceSpec& spec, v1::CreateKeyspaceRequest& message) {
  message.set_name(spec.name);
  message.set_mode(static_cast<v1::Mode>(spec.mode));
  message.set_copies(spec.copies);
  message.set_partitions(spec.partitions);
  message.set_read(static_cast<v1::Level>(spec.read));
  message.set_write(static_cast<v1::Level>(spec.write));
  message.set_durability(static_cast<v1::Durability>(spec.durability));
  message.set_atomic(spec.atomic);
  message.set_sloppy(spec.sloppy);
  message.set_wall_clock(spec.wall_clock);
  message.set_merge(static_cast<v1::Merge>(spec.merge));
  message.set_grace(spec.grace);
  message.set_restoring(spec.is_restoring);
  message.set_era_min(spec.era_min);
  message.set_leader_region(spec.leader_region);
  for (const topology::RegionShare& share : spec.region_copies) fill(share, *message.add_region_copies());
  if (spec.redis_db) message.set_redis_db(*spec.redis_db);
}

Result<topology::KeyspaceSpec> to_keyspace_spec(const v1::CreateKeyspaceRequest& message) {
  topology::KeyspaceSpec spec;
  spec.name = message.name();
  spec.mode = TRY(to_mode(message.mode()));
  spec.copies = message.copies();
  spec.partitions = message.partitions();
  spec.read = TRY(to_level(message.read()));
  spec.write = TRY(to_level(message.write()));
  spec.durability = TRY(to_durability(message.durability()));
  spec.atomic = message.atomic();
  spec.sloppy = message.sloppy();
  spec.wall_clock = message.wall_clock();
  spec.merge = TRY(to_merge(message.merge()));
  spec.grace = message.grace();
  spec.is_restoring = message.restoring();
  spec.era_min = message.era_min();
  spec.leader_region = message.leader_region();
  for (const auto& share : message.region_copies()) spec.region_copies.push_back({share.region(), share.copies()});
  if (message.has_redis_db()) spec.redis_db = message.redis_db();
  return spec;
}

void fill(const topology::KeyspaceAlteration& change, v1::AlterKeyspaceRequest& message) {
  message.set_name(change.name);
  message.set_read(static_cast<v1::Level>(change.read.value_or(Level::unspecified)));
  message.set_write(static_cast<v1::Level>(change.write.value_or(Level::unspecified)));
  message.set_copies(change.copies);
  message.set_moves(static_cast<v1::AlterKeyspaceRequest::Moves>(change.moves));
  if (change.redis_db) message.set_redis_db(*change.redis_db);
  message.set_drops_redis_db(change.drops_redis_db);
  message.set_ends_restore(change.ends_restore);
  if (change.leader_region) message.set_leader_region(*change.leader_region);
  for (const topology::RegionShare& share : change.region_copies) fill(share, *message.add_region_copies());
  message.set_drops_region_copies(change.drops_region_copies);
  message.set_first_partition(change.first_partition.value());
}

Result<topology::KeyspaceAlteration> to_alteration(const v1::AlterKeyspaceRequest& message) {
  const Level read = TRY(to_level(message.read()));
  const Level write = TRY(to_level(message.write()));
  topology::KeyspaceAlteration change{.name = message.name(), .read = {}, .write = {}, .copies = message.copies()};
  if (read != Level::unspecified) change.read = read;
  if (write != Level::unspecified) change.write = write;
  if (!v1::AlterKeyspaceRequest::Moves_IsValid(message.moves()))
    return fail(Code::invalid, fmt::format("unknown value {} in the `moves` field", static_cast<int>(message.moves())));
  change.moves = static_cast<topology::KeyspaceAlteration::Moves>(message.moves());
  if (message.has_redis_db()) change.redis_db = message.redis_db();
  change.drops_redis_db = message.drops_redis_db();
  change.ends_restore = message.ends_restore();
  if (message.has_leader_region()) change.leader_region = message.leader_region();
  for (const auto& share : message.region_copies()) change.region_copies.push_back({share.region(), share.copies()});
  change.drops_region_copies = message.drops_region_copies();
  change.first_partition = PartitionId(message.first_partition());
  return change;
}

void fill(const topology::MemberChange& change, v1::MemberChange& message) {
  message.set_kind(static_cast<v1::MemberChange::Kind>(change.kind));
  fill(change.member, *message.mutable_member());
  message.set_node(change.node.value());
  message.set_instead_of(change.instead_of.value());
  message.set_region(change.region);
}

Result<topology::MemberChange> to_change(const v1::MemberChange& message) {
  using Kind = topology::MemberChange::Kind;
  if (message.kind() == v1::MemberChange::KIND_UNSPECIFIED || !v1::MemberChange::Kind_IsValid(message.kind()))
    return fail(Code::invalid, fmt::format("unknown membership change type {}", static_cast<int>(message.kind())));
  topology::MemberChange change;
  change.kind = static_cast<Kind>(message.kind());
  change.node = NodeId(message.node());
  change.instead_of = NodeId(message.instead_of());
  change.region = message.region();
  if (change.kind == Kind::add || change.kind == Kind::replace) change.member = TRY(to_member(message.member()));
  return change;
}

void fill(const topology::UserChange& change, v1::ChangeUsersRequest& message) {
  message.set_kind(static_cast<v1::ChangeUsersRequest::Kind>(change.kind));
  fill(change.user, *message.mutable_user());
}

Result<topology::UserChange> to_user_change(const v1::ChangeUsersRequest& message) {
  if (message.kind() == v1::ChangeUsersRequest::KIND_UNSPECIFIED ||
      !v1::ChangeUsersRequest::Kind_IsValid(message.kind()))
    return fail(Code::invalid, fmt::format("unknown user change type {}", static_cast<int>(message.kind())));
  return topology::UserChange{.kind = static_cast<topology::UserChange::Kind>(message.kind()),
                              .user = TRY(to_user(message.user()))};
}

void fill(const NodeIdentity& identity, v1::IdentityResponse& message) {
  message.set_node(identity.node.value());
  fill(identity.cluster, *message.mutable_cluster());
  fill(identity.disk, *message.mutable_disk());
  message.set_incarnation(identity.incarnation);
  message.set_region(identity.region);
}

NodeIdentity to_identity(const v1::IdentityResponse& message) {
  return {.node = NodeId(message.node()),
          .cluster = to_uuid(message.cluster()),
          .disk = to_uuid(message.disk()),
          .incarnation = message.incarnation(),
          .region = message.region()};
}

namespace {

void fill_repair(const ReplicaStatus& status, v1::ReplicaStatus& message) {
  for (const Comparison& comparison : status.comparisons) {
    v1::Comparison& c = *message.add_comparisons();
    c.set_peer(comparison.peer.value());
    c.set_wall_ms(static_cast<std::uint64_t>(comparison.at.time_since_epoch().count()));
    c.set_keys_differed(comparison.keys_differed);
    c.set_bytes(comparison.bytes);
  }
  for (const Holdup& holdup : status.holdups) {
    v1::Holdup& h = *message.add_holdups();
    h.set_node(holdup.node.value());
    h.set_why(static_cast<v1::Holdup::Why>(holdup.why));
  }
}

void take_repair(const v1::ReplicaStatus& message, ReplicaStatus& status) {
  for (const v1::Comparison& comparison : message.comparisons()) {
    status.comparisons.push_back({.peer = NodeId(comparison.peer()),
                                  .at = WallTime(std::chrono::milliseconds(comparison.wall_ms())),
                                  .keys_differed = comparison.keys_differed(),
                                  .bytes = comparison.bytes()});
  }
  for (const v1::Holdup& holdup : message.holdups()) {
    // Leave out reasons that only newer nodes know.
    if (!v1::Holdup::Why_IsValid(holdup.why()) || holdup.why() == v1::Holdup::WHY_UNSPECIFIED) continue;
    status.holdups.push_back({.node = NodeId(holdup.node()), .why = static_cast<Holdup::Why>(holdup.why())});
  }
}

void fill_progress(const PeerProgress& peer, v1::PeerProgress& message) {
  message.set_node(peer.node.value());
  message.set_match(peer.match.value());
  message.set_lives(peer.lives);
  if (!peer.lag) return;
  message.mutable_lag()->set_time_ms(whole_milliseconds(peer.lag->time));
  message.mutable_lag()->set_bytes(peer.lag->bytes);
  message.mutable_lag()->set_more(peer.lag->is_more);
}

PeerProgress to_progress(const v1::PeerProgress& message) {
  PeerProgress peer{.node = NodeId(message.node()), .match = LogIndex(message.match()), .lives = message.lives()};
  if (const v1::Lag& lag = message.lag(); message.has_lag())
    peer.lag = Lag{.time = to_duration(lag.time_ms()), .bytes = lag.bytes(), .is_more = lag.more()};
  return peer;
}

void fill_probes(const NodeStatus& status, v1::StatusResponse& message) {
  for (const LinkStatus& link : status.links) {
    v1::LinkStatus& made = *message.add_links();
    made.set_peer(link.peer.value());
    made.set_heard(link.is_heard);
    made.set_round_trip_ms(whole_milliseconds(link.round_trip));
  }
  if (!status.sync) return;
  message.mutable_sync()->set_age_ms(whole_milliseconds(status.sync->age));
  message.mutable_sync()->set_wait_ms(whole_milliseconds(status.sync->wait));
}

void take_probes(const v1::StatusResponse& message, NodeStatus& status) {
  for (const v1::LinkStatus& link : message.links()) {
    status.links.push_back(
        {.peer = NodeId(link.peer()), .is_heard = link.heard(), .round_trip = to_duration(link.round_trip_ms())});
  }
  if (const v1::SyncStatus& sync = message.sync(); message.has_sync())
    status.sync = SyncStatus{.age = to_duration(sync.age_ms()), .wait = to_duration(sync.wait_ms())};
}

void fill_replica(const ReplicaStatus& status, v1::ReplicaStatus& message) {
  message.set_partition(status.partition.value());
  message.set_mode(static_cast<v1::Mode>(status.mode));
  message.set_role(std::string(to_string(status.role)));
  message.set_leader(status.leader.value());
  message.set_term(status.term.value());
  message.set_commit(status.commit.value());
  message.set_applied(status.applied.value());
  message.set_last(status.last.value());
  message.set_pending(status.pending);
  message.set_hints(status.hints);
  message.set_last_change(status.last_change);
  message.set_name(status.name);
  for (const NodeId node : status.voters) message.add_voters(node.value());
  for (const NodeId node : status.learners) message.add_learners(node.value());
  message.set_settled(status.settled);
  for (const PeerProgress& peer : status.peers) fill_progress(peer, *message.add_peers());
  for (const RoleEvent& event : status.history) {
    v1::RoleEvent& e = *message.add_history();
    e.set_wall_ms(static_cast<std::uint64_t>(event.at.time_since_epoch().count()));
    e.set_role(std::string(to_string(event.role)));
    e.set_term(event.term.value());
    e.set_leader(event.leader.value());
    e.set_reason(event.reason);
  }
  for (const PendingHints& debt : status.debts) {
    v1::HintDebt& d = *message.add_debts();
    d.set_target(debt.target.value());
    d.set_keys(debt.keys);
    d.set_bytes(debt.bytes);
    d.set_oldest_ms(static_cast<std::uint64_t>(debt.oldest.time_since_epoch().count()));
    d.set_dirty_since_ms(static_cast<std::uint64_t>(debt.dirty_since.time_since_epoch().count()));
  }
  for (const auto& [name, count] : status.counters.by_name()) (*message.mutable_counters())[name] = count;
  fill_repair(status, message);
}

ReplicaStatus to_replica(const v1::ReplicaStatus& message) {
  ReplicaStatus status;
  status.partition = PartitionId(message.partition());
  status.mode = message.mode() == v1::MODE_AP ? Mode::ap : Mode::cp;
  status.role = parse_replica_role(message.role());
  status.leader = NodeId(message.leader());
  status.term = Term(message.term());
  status.commit = LogIndex(message.commit());
  status.applied = LogIndex(message.applied());
  status.last = LogIndex(message.last());
  status.pending = message.pending();
  status.hints = message.hints();
  status.last_change = message.last_change();
  status.name = message.name();
  for (const std::uint32_t node : message.voters()) status.voters.emplace_back(node);
  for (const std::uint32_t node : message.learners()) status.learners.emplace_back(node);
  status.settled = message.settled();
  for (const v1::PeerProgress& peer : message.peers()) status.peers.push_back(to_progress(peer));
  for (const v1::RoleEvent& event : message.history()) {
    status.history.push_back({.at = WallTime(std::chrono::milliseconds(event.wall_ms())),
                              .role = parse_replica_role(event.role()),
                              .term = Term(event.term()),
                              .leader = NodeId(event.leader()),
                              .reason = event.reason()});
  }
  for (const v1::HintDebt& debt : message.debts()) {
    status.debts.push_back({.target = NodeId(debt.target()),
                            .keys = debt.keys(),
                            .bytes = debt.bytes(),
                            .oldest = WallTime(std::chrono::milliseconds(debt.oldest_ms())),
                            .dirty_since = WallTime(std::chrono::milliseconds(debt.dirty_since_ms()))});
  }
  for (const auto& [name, count] : message.counters()) status.counters.set_by_name(name, count);
  take_repair(message, status);
  return status;
}

void fill_latencies(const Latencies& latencies, v1::StatusResponse& message) {
  for (const auto& [kind, latency] : latencies) {
    v1::Latency& made = *message.add_latencies();
    made.set_verb(static_cast<std::uint32_t>(kind.verb));
    made.set_mode(static_cast<v1::Mode>(kind.mode));
    made.set_level(static_cast<v1::Level>(kind.level));
    made.mutable_buckets()->Add(latency.buckets.begin(), latency.buckets.end());
    made.set_sum_ns(static_cast<std::uint64_t>(latency.sum.count()));
    made.mutable_outcomes()->Add(latency.outcomes.begin(), latency.outcomes.end());
  }
}

// Leaves out histograms with other buckets, which a later release may have.
Latencies to_latencies(const v1::StatusResponse& message) {
  Latencies latencies;
  for (const v1::Latency& given : message.latencies()) {
    Latency latency{.sum = Duration(given.sum_ns())};
    if (std::ssize(latency.buckets) != given.buckets_size() || std::ssize(latency.outcomes) != given.outcomes_size())
      continue;
    std::ranges::copy(given.buckets(), latency.buckets.begin());
    std::ranges::copy(given.outcomes(), latency.outcomes.begin());
    latencies[{.verb = static_cast<Verb>(given.verb()),
               .mode = to_mode(given.mode()).value_or(Mode::cp),
               .level = to_level(given.level()).value_or(Level::unspecified)}] = latency;
  }
  return latencies;
}

void fill_process(const ProcessStatus& process, v1::Process& message) {
  message.set_release(process.release);
  message.set_certificate_trouble(process.certificate_trouble);
  message.set_exposure(static_cast<v1::Exposure>(process.exposure));
  message.set_certificate_end_ms(static_cast<std::uint64_t>(process.certificate_end.time_since_epoch().count()));
  message.set_ca_expires_first(process.ca_expires_first);
  message.set_open_files_max(process.open_files_max);
  message.set_resident_bytes(process.resident_bytes);
  message.set_now_ms(static_cast<std::uint64_t>(process.now.time_since_epoch().count()));
}

ProcessStatus to_process(const v1::Process& message) {
  return {.release = message.release(),
          .exposure =
              v1::Exposure_IsValid(message.exposure()) ? static_cast<Exposure>(message.exposure()) : Exposure::unknown,
          .certificate_end = WallTime(std::chrono::milliseconds(message.certificate_end_ms())),
          .ca_expires_first = message.ca_expires_first(),
          .open_files_max = message.open_files_max(),
          .resident_bytes = message.resident_bytes(),
          .now = WallTime(std::chrono::milliseconds(message.now_ms())),
          .certificate_trouble = message.certificate_trouble()};
}

}  // namespace

void fill(const NodeStatus& status, v1::StatusResponse& message) {
  fill(status.identity, *message.mutable_identity());
  message.set_ready(status.ready);
  message.set_not_ready_because(status.not_ready_because);
  message.set_epoch(status.epoch.value());
  for (const NodeId node : status.reachable) message.add_reachable(node.value());
  for (const ReplicaStatus& replica : status.replicas) fill_replica(replica, *message.add_replicas());
  for (const auto& [name, count] : status.counters.by_name()) (*message.mutable_counters())[name] = count;
  if (status.disk) {
    message.mutable_disk()->set_free_bytes(status.disk->free_bytes);
    message.mutable_disk()->set_reserve_bytes(status.disk->reserve_bytes);
  }
  if (status.map_age) message.set_map_age_ms(whole_milliseconds(*status.map_age));
  if (status.reachable_age) message.set_reachable_age_ms(whole_milliseconds(*status.reachable_age));
  fill_latencies(status.latencies, message);
  fill_probes(status, message);
  fill_process(status.process, *message.mutable_process());
  if (!status.clock_skew) return;
  v1::ClockSkew& skew = *message.mutable_clock_skew();
  skew.set_ahead_ms(status.clock_skew->ahead.count());
  for (const NodeId node : status.clock_skew->of) skew.add_of(node.value());
}

NodeStatus to_node_status(const v1::StatusResponse& message) {
  NodeStatus status;
  status.identity = to_identity(message.identity());
  status.ready = message.ready();
  status.not_ready_because = message.not_ready_because();
  status.epoch = MapEpoch(message.epoch());
  for (const std::uint32_t node : message.reachable()) status.reachable.push_back(NodeId(node));
  for (const v1::ReplicaStatus& replica : message.replicas()) status.replicas.push_back(to_replica(replica));
  for (const auto& [name, count] : message.counters()) status.counters.set_by_name(name, count);
  if (message.has_clock_skew()) {
    topology::ClockSkew& skew = status.clock_skew.emplace();
    skew.ahead = std::chrono::milliseconds(message.clock_skew().ahead_ms());
    for (const std::uint32_t node : message.clock_skew().of()) skew.of.emplace_back(node);
  }
  if (message.has_disk()) {
    status.disk =
        env::Space{.free_bytes = message.disk().free_bytes(), .reserve_bytes = message.disk().reserve_bytes()};
  }
  status.latencies = to_latencies(message);
  take_probes(message, status);
  status.process = to_process(message.process());
  if (message.has_map_age_ms()) status.map_age = to_duration(message.map_age_ms());
  if (message.has_reachable_age_ms()) status.reachable_age = to_duration(message.reachable_age_ms());
  return status;
}

}  // namespace rift::rpc
