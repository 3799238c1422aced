#include "chaos/storm/faults/mixed_versions.h"

#include <algorithm>

#include <fmt/format.h>

#include "kv/bulk.h"
#include "topology/region_copies.h"
#include "topology/regions.h"
#include "wire/ap_messages.h"
#include "wire/frame.h"
#include "wire/node_messages.h"

namespace rift::chaos::storm {
namespace {

using wire::Feature;

template <class... Kinds>
bool is_one_of(const auto& message) {
  return (std::holds_alternative<Kinds>(message) || ...);
}

// These return the newest feature that their argument uses.
std::optional<Feature> feature_in(const wire::NodeMessage& message) {
  if (const auto* ack = std::get_if<wire::PingAck>(&message)) {
    if (ack->shortcomings != Shortcomings()) return Feature::resync_reports;
    if (!ack->unreached.empty()) return Feature::ping_reach;
    if (ack->reached != WallTime() || ack->settled || ack->full) return Feature::ping_times;
  }
  const auto* forward = std::get_if<wire::Forward>(&message);
  if (forward != nullptr && compares_numbers(forward->request)) return Feature::number_conditions;
  if (forward != nullptr && forward->request.verb == Verb::two_phase) return Feature::two_phase;
  if (forward != nullptr && (is_regional(forward->request.level) || forward->request.max_staleness != Duration()))
    return Feature::regions;
  if (forward != nullptr && needs_bulk_protocol(forward->request)) return Feature::bulk;
  if (is_one_of<wire::Farewell>(message)) return Feature::farewell;
  return is_one_of<wire::Publication>(message) ? std::optional(Feature::redis) : std::nullopt;
}

std::optional<Feature> feature_in(const wire::FramePart& part) {
  if (part.partition == PartitionId()) return feature_in(MUST(wire::decode<wire::NodeMessage>(part.message)));
  const auto message = wire::decode<wire::ApMessage>(part.message);
  if (!message) return std::nullopt;  // cp
  if (is_one_of<wire::Stores, wire::StoreAcks>(*message)) return Feature::copy_batches;
  if (is_one_of<wire::SumsQuery, wire::SumsReply, wire::Pull, wire::PullReply, wire::Probe, wire::ProbeReply>(*message))
    return Feature::anti_entropy;
  return std::nullopt;
}

std::optional<Feature> feature_in(const topology::Catalog& map) {
  if (topology::names_region_copies(map)) return Feature::region_copies;
  if (topology::names_lost_owners(map)) return Feature::resync_reports;
  if (topology::names_regions(map)) return Feature::regions;
  for (const auto& [name, keyspace] : map.keyspaces) {
    if (std::ranges::any_of(keyspace.partitions, &topology::Partition::is_move_queued)) return Feature::queued_moves;
  }
  if (topology::names_users_or_restores(map)) return Feature::users;
  if (topology::names_merges_or_moves(map)) return Feature::merges;
  return topology::names_eras(map) ? std::optional(Feature::eras) : std::nullopt;
}

std::uint32_t draw_protocol(Rng& random, std::uint32_t oldest) {
  return oldest + static_cast<std::uint32_t>(random.below(wire::protocol_newest - oldest + 1));
}

}  // namespace

MixedVersions::MixedVersions(sim::Cluster& cluster, Rng random, std::uint32_t oldest)
    : cluster_(cluster), random_(random) {
  for (const auto& [id, node] : cluster_.nodes()) node->set_protocol(draw_protocol(random_, oldest));
  cluster_.network().tap([this](NodeId, NodeId to, const Bytes& frame, std::optional<Duration> takes) {
    if (takes) check_frame(to, frame);
  });
}

void MixedVersions::node_down(NodeId id) {
  sim::SimNode& node = cluster_.node(id);
  if (node.protocol() == wire::protocol_newest) return;
  check_map();
  MARK(&cluster_.world().recorder(), "sim.older_node_restarts");
  node.set_protocol(random_.chance(0.5) ? wire::protocol_newest : draw_protocol(random_, node.protocol()));
}

bool MixedVersions::have_all(Feature feature) const {
  return std::ranges::all_of(cluster_.nodes(),
                             [&](const auto& it) { return has_feature(it.second->protocol(), feature); });
}

void MixedVersions::check_frame(NodeId to, const Bytes& frame) {
  const std::uint32_t protocol = cluster_.node(to).protocol();
  if (protocol == wire::protocol_newest) return;
  const wire::Frame decoded = MUST(wire::decode_frame(frame));
  for (const wire::FramePart& part : decoded.parts) {
    if (const auto feature = feature_in(part); feature && !has_feature(protocol, *feature))
      failures_.insert(fmt::format("{} speaks protocol {}, but got a message of protocol {}", to_string(to), protocol,
                                   first_protocol_with(*feature)));
  }
}

void MixedVersions::check_map() {
  const auto map = cluster_.catalog();
  if (const auto feature = map ? feature_in(*map) : std::nullopt; feature && !have_all(*feature))
    failures_.insert(
        fmt::format("the cluster map needs protocol {}, which a member lacks", first_protocol_with(*feature)));
}

void MixedVersions::judge(std::vector<std::string>& failures) {
  check_map();
  failures.insert(failures.end(), failures_.begin(), failures_.end());
}

}  // namespace rift::chaos::storm
