// Which version of the protocol between nodes has which feature. A receiver drops a whole message
// if it has an unknown field or kind. So anything new needs a row here, with a new version, and
// must not reach older nodes. node::Peers knows the members' versions, and the simulator checks the
// messages against this table (chaos/storm/faults/mixed_versions.h).
#pragma once

#include <cstdint>

namespace rift::wire {

constexpr std::uint32_t protocol_oldest = 1;  // every node speaks it
constexpr std::uint32_t protocol_newest = 10;

// The value of a feature is the first version that has it.
enum class Feature : std::uint8_t {
  ping_times = 2,        // PingAck::reached, settled and full
  eras = 2,              // topology::Partition::era in the map
  ping_reach = 3,        // PingAck::unreached
  merges = 4,            // merge policies, Redis databases and moves of ap partitions in the map
  anti_entropy = 4,      // its messages; other new ap fields are zero until all members take part
  redis = 4,             // Publication, and the transactions of the Redis port
  users = 5,             // users and Keyspace::is_restoring in the map
  copy_batches = 6,      // Stores and StoreAcks
  queued_moves = 6,      // Partition::is_move_queued in the map
  bulk = 7,              // bulk requests, rows, and TTLs above 366 days, also in Raft entries
  regions = 8,           // regions in the map, regional levels, Request::max_staleness
  two_phase = 9,         // Verb::two_phase and Results::parts, also in Raft entries and snapshots
  bounded_commits = 10,  // TxnMessage::writers and the phases for commit records, likewise
  // Partition::lost and resynced_copies in the map; what replicas and pings tell of resyncs.
  resync_reports = 10,
  farewell = 10,           // Farewell
  region_copies = 10,      // Keyspace::region_copies in the map
  number_conditions = 10,  // Condition::number and its kinds, also in Raft entries and snapshots
};

constexpr std::uint32_t first_protocol_with(Feature feature) { return static_cast<std::uint32_t>(feature); }
constexpr bool has_feature(std::uint32_t protocol, Feature feature) { return protocol >= first_protocol_with(feature); }

}  // namespace rift::wire
