#include "node/peers/peers.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/limits.h"
#include "topology/regions.h"
#include "wire/keys.h"
#include "wire/records.h"

namespace rift::node {

namespace {

constexpr Duration refusal_pause_min = std::chrono::minutes(1);
constexpr Duration refusal_pause_max = std::chrono::hours(1);

// Whether the disk with these starts has seen the start `known`. A start from before all that the
// list holds counts as seen. After a disk was copied, each copy continues with start numbers of
// its own. The list of the other copy lacks them, however often that one restarts, until it has
// forgotten the time of the copy, after hello_starts_max starts.
bool has_seen_start(const std::vector<std::uint64_t>& starts, std::uint64_t known) {
  return std::find(starts.begin(), starts.end(), known) != starts.end() || (starts.back() >> 32) > (known >> 32);
}

}  // namespace

// Includes the disk, because another disk under the same node id counts its own starts.
std::string Peers::start_name(NodeId peer, const DiskId& disk) {
  return fmt::format("peer_start/{}/{}", peer.value(), to_string(disk));
}

Result<void> Peers::load(env::Reader& reader) {
  if (const auto stored = TRY(reader.get(env::Table::meta, wire::node_meta_key(demand_name)))) {
    demanded_ = static_cast<std::uint32_t>(std::clamp<std::uint64_t>(
        wire::decode_u64(*stored).value_or(0), first_protocol_with(wire::Feature::bulk), wire::protocol_newest));
  }
  const std::string first = wire::node_meta_key("peer_start/");
  const std::size_t prefix = wire::node_meta_key("").size();
  std::string last = first;
  last.back() = '0';  // the character after '/'
  env::Range rest{first, last};
  while (true) {
    const auto pairs = TRY(reader.scan(env::Table::meta, rest, limits::scan_page_keys_max, limits::mebi));
    if (pairs.empty()) return {};
    for (const auto& pair : pairs) starts_[pair.key.substr(prefix)] = TRY(wire::decode_u64(pair.value));
    rest.first = pairs.back().key + std::string(1, '\0');
  }
}

void Peers::set_identity(const NodeIdentity& identity, const std::vector<std::uint64_t>& starts, MapEpoch epoch) {
  identity_ = identity;
  env_.network.set_hello(wire::encode_hello(wire::Hello{.cluster = identity.cluster,
                                                        .node = identity.node,
                                                        .disk = identity.disk,
                                                        .protocol_min = demanded_,
                                                        .protocol_max = options_.protocol,
                                                        .epoch = epoch,
                                                        .starts = starts}));
}

void Peers::follow(const topology::Catalog& catalog) {
  std::map<NodeId, std::string> wanted;
  for (const auto& [node, member] : catalog.members) {
    if (node == identity_.node || member.state == topology::MemberState::lost) continue;
    const auto override = options_.dial.find(node);
    const auto located = located_.find(node);
    const bool is_located = located != located_.end() && located->second.disk == member.disk &&
                            located->second.start == start_of(node, member.disk);
    wanted[node] = override != options_.dial.end() ? override->second
                   : is_located                    ? located->second.address
                                                   : member.peer_address;
  }
  for (const auto& [node, address] : dialled_) {
    if (!wanted.contains(node)) env_.network.forget(node);
  }
  for (const auto& [node, address] : wanted) {
    const auto it = dialled_.find(node);
    if (it == dialled_.end() || it->second != address) env_.network.dial(node, address);
  }
  dialled_ = std::move(wanted);
  std::erase_if(expelled_by_, [this](NodeId node) { return !dialled_.contains(node); });
}

bool Peers::bind(env::ConnectionId connection, env::Lane lane, const wire::Hello& hello) {
  bool replaces = false;
  const std::uint64_t start = start_of(hello.node, hello.disk);
  for (auto& [id, other] : connections_) {
    // The operating system still delivers what a dead process had left to send. The peer's new
    // process asks the others only once for what it missed. If they took a write of the dead
    // process after that, the new one would never get it.
    if (other.peer == hello.node && other.disk == hello.disk && other.start != start) other.is_outlived = true;
    if (other.peer != hello.node || other.lane != lane || other.is_given_up) continue;
    replaces = other.is_given_up = true;
  }
  connections_[connection] = {.peer = hello.node,
                              .disk = hello.disk,
                              .start = start,
                              .lane = lane,
                              .protocol = std::min(hello.protocol_max, options_.protocol)};
  protocols_[hello.node] = connections_[connection].protocol;
  demanded_by_peers_ = std::max(demanded_by_peers_, hello.protocol_min);
  if (lane == env::Lane::control) reconnects_.connected(hello.node, start, env_.clock.now().steady);
  return replaces;
}

std::optional<Peers::Ended> Peers::unbind(env::ConnectionId connection) {
  const auto node = connections_.extract(connection);
  if (node.empty() || node.mapped().is_given_up) return std::nullopt;
  return Ended{.peer = node.mapped().peer, .lane = node.mapped().lane};
}

void Peers::set_refusing(NodeId peer, bool refuses) {
  if (refuses) {
    refusing_.insert(peer);
  } else {
    refusing_.erase(peer);
  }
}

bool Peers::take_death(NodeId peer) {
  const auto is_open = [peer](const auto& entry) { return entry.second.peer == peer && !entry.second.is_given_up; };
  return std::ranges::none_of(connections_, is_open) && refusing_.erase(peer) > 0;
}

bool Peers::set_expelled_by(NodeId peer, bool expels) {
  if (expels) return dialled_.contains(peer) && expelled_by_.insert(peer).second;
  if (!expelled_by_.contains(peer)) return false;
  expelled_by_.clear();  // the others may be down, and repeat it if it still holds
  return true;
}

bool Peers::speaks(env::ConnectionId connection, wire::Feature feature) const {
  const auto it = connections_.find(connection);
  return it != connections_.end() && has_feature(it->second.protocol, feature);
}

std::vector<NodeId> Peers::unheard(const topology::Catalog& catalog) const {
  std::vector<NodeId> nodes;
  for (const auto& [node, member] : catalog.members) {
    if (node != options_.self && member.state != topology::MemberState::lost && !protocols_.contains(node))
      nodes.push_back(node);
  }
  return nodes;
}

std::set<NodeId> Peers::having(wire::Feature feature) const {
  std::set<NodeId> nodes;
  for (const auto& [node, protocol] : protocols_) {
    if (has_feature(protocol, feature)) nodes.insert(node);
  }
  return nodes;
}

bool Peers::raise_demand(const topology::Catalog& catalog) {
  for (const auto feature : {wire::Feature::bounded_commits, wire::Feature::two_phase, wire::Feature::bulk}) {
    if (demands(feature) || !has_feature(options_.protocol, feature) || !lacking(feature, catalog).empty()) continue;
    if (!has_feature(demanded_by_peers_, feature) && !unheard(catalog).empty()) continue;
    demanded_ = first_protocol_with(feature);
    return true;
  }
  return false;
}

std::vector<NodeId> Peers::lacking(wire::Feature feature, const topology::Catalog& catalog) const {
  std::vector<NodeId> older;
  for (const auto& [node, protocol] : protocols_) {
    const topology::Member* member = catalog.member(node);
    if (member != nullptr && member->state != topology::MemberState::lost && !has_feature(protocol, feature))
      older.push_back(node);
  }
  return older;
}

std::optional<NodeId> Peers::peer_of(env::ConnectionId connection, const topology::Catalog* catalog) const {
  const auto it = connections_.find(connection);
  if (it == connections_.end() || it->second.is_outlived || catalog == nullptr) return std::nullopt;
  const topology::Member* member = catalog->member(it->second.peer);
  const bool is_heard =
      member != nullptr && member->disk == it->second.disk && member->state != topology::MemberState::lost;
  if (!is_heard) return std::nullopt;
  return it->second.peer;
}

bool Peers::note_address(env::ConnectionId connection, const std::string& address) {
  const auto it = connections_.find(connection);
  if (it == connections_.end() || it->second.start != start_of(it->second.peer, it->second.disk)) return false;
  located_[it->second.peer] = {.disk = it->second.disk, .start = it->second.start, .address = address};
  return true;
}

std::optional<std::uint64_t> Peers::count_refusal(NodeId peer, const std::string& why, Time now) {
  if (refused_.size() > limits::members_max) refused_.clear();  // anybody can claim any node id
  Refused& refused = refused_[peer];
  if (refused.why != why) refused = {.why = why, .times = 0, .pause = refusal_pause_min, .tell_at = now};
  ++refused.times;
  if (now < refused.tell_at) return std::nullopt;
  refused.tell_at = now + refused.pause;
  refused.pause = std::min(2 * refused.pause, refusal_pause_max);
  return std::exchange(refused.times, 0);
}

std::uint64_t Peers::start_of(NodeId peer, const DiskId& disk) const {
  const auto it = starts_.find(start_name(peer, disk));
  return it == starts_.end() ? 0 : it->second;
}

Peers::Verdict Peers::judge(const wire::Hello& hello, const topology::Catalog* catalog) {
  if (identity_.cluster.is_zero() || catalog == nullptr)
    return {.peer = std::nullopt, .why = "this node is not bootstrapped yet"};
  if (hello.cluster != identity_.cluster)
    return {.peer = std::nullopt, .why = "the peer belongs to cluster " + to_string(hello.cluster)};
  if (hello.protocol_min > options_.protocol || hello.protocol_max < wire::protocol_oldest) {
    return {
        .peer = std::nullopt,
        .why = fmt::format("the peer supports only protocol versions {}-{}", hello.protocol_min, hello.protocol_max)};
  }
  if (!has_feature(hello.protocol_max, wire::Feature::regions) && topology::names_regions(*catalog))
    return {.peer = std::nullopt,
            .why = "this cluster uses regions, which the peer's release does not support; upgrade it"};
  if (hello.node == identity_.node)
    return {.peer = std::nullopt,
            .why = "duplicate node id: the peer and this node are both configured as " + to_string(identity_.node)};
  const topology::Member* member = catalog->member(hello.node);
  // A map older than the peer's may lack it because it has only just joined.
  const bool is_former = catalog->epoch >= hello.epoch;
  if (member == nullptr)
    return {.peer = std::nullopt, .why = to_string(hello.node) + " is not a member", .expels = is_former};
  if (member->state == topology::MemberState::lost) {
    MARK(env_.recorder, "node.lost_disk_refused");
    return {
        .peer = std::nullopt,
        .why = to_string(hello.node) + " was declared lost in a quorum recovery, and must not rejoin with its old data",
        .expels = is_former};
  }
  if (member->disk != hello.disk) {
    return {.peer = std::nullopt,
            .why = fmt::format("{0} has a different data directory than the cluster expects; if its old data is lost, "
                               "run `rift members replace {0}` while it runs with an empty one",
                               to_string(hello.node)),
            .expels = is_former};
  }
  const std::uint64_t known = start_of(hello.node, hello.disk);
  if (!has_seen_start(hello.starts, known)) {
    MARK(env_.recorder, "node.old_disk_refused");
    return {.peer = std::nullopt,
            .why = fmt::format("{0} runs on an outdated or copied data directory: the directory has no record of an "
                               "earlier start of {0} (id {1:x}) that this node has seen. If the newer data is lost, "
                               "start {0} with an empty data directory and run `rift members replace {0}`",
                               to_string(hello.node), known),
            .expels = true};
  }
  const bool raised = hello.starts.front() != known;
  starts_[start_name(hello.node, hello.disk)] = hello.starts.front();
  return {.peer = hello.node, .why = {}, .raised = raised};
}

}  // namespace rift::node
