#include "node/map/map_follower.h"

#include <algorithm>
#include <utility>

#include "kv/map_age.h"
#include "node/data_loss.h"
#include "node/map/replica_factory.h"
#include "wire/keys.h"
#include "wire/node_messages.h"
#include "wire/records.h"

namespace rift::node {
namespace {

// How long to wait for the log to bring a map that frames already name, and for the answer to a
// pull.
constexpr Duration map_lag_patience = std::chrono::milliseconds(500);
constexpr Duration map_pull_interval = std::chrono::milliseconds(500);

const std::string& pulled_map_key() {
  static const std::string key = wire::node_meta_key("map");
  return key;
}

}  // namespace

Result<std::optional<topology::Catalog>> MapFollower::load(const ClusterId& cluster) {
  store_key_ = TRY(catalog_store_key(env_.storage));
  std::optional<topology::Catalog> known;
  if (cluster.is_zero()) return known;
  const auto stored = TRY(env_.storage.get(env::Table::state_cp, store_key_));
  const auto founding = TRY(env_.storage.get(env::Table::meta, wire::node_meta_key("founding")));
  if (stored) {
    const auto value = TRY(wire::decode_cp_value(*stored));
    revision_ = value.modify_revision.value();
    known = TRY(wire::decode_catalog(value.value));
  } else if (founding) {
    known = TRY(wire::decode_catalog(*founding));
  }
  if (auto pulled = TRY(load_pulled()); pulled && (!known || pulled->epoch > known->epoch)) known = std::move(pulled);
  if (!known) {
    return fail(Code::corruption, "the data directory belongs to a cluster, but its bootstrap record is missing");
  }
  return known;
}

Result<std::optional<topology::Catalog>> MapFollower::load_pulled() {
  const auto stored = TRY(env_.storage.get(env::Table::meta, pulled_map_key()));
  if (!stored) return std::optional<topology::Catalog>();
  const auto message = TRY(wire::decode<wire::NodeMessage>(*stored));
  const auto* push = std::get_if<wire::MapPush>(&message);
  if (push == nullptr) return fail(Code::corruption, "the stored cluster map has the wrong record type");
  revision_ = std::max(revision_, push->revision);
  return std::optional(TRY(wire::decode_catalog(push->catalog)));
}

// Follows the catalog key through the writes of this node's own `_system` replica, as they become
// visible. A snapshot writes the map under another key, that of the state's next generation. Once a
// batch switches to this generation, the map must be read again.
void MapFollower::on_applied(const env::WriteBatch& batch, std::size_t first) {
  static const std::string generation = wire::partition_meta_key(topology::system_partition, "generation");
  for (std::size_t i = first; i < batch.size(); ++i) {
    const auto entry = batch.at(i);
    if (entry.kind != env::WriteBatch::Kind::put) continue;
    if (entry.table == env::Table::state_cp && entry.key == store_key_) {
      if (auto catalog = decode_map(batch.value_at(i))) offer(std::move(*catalog));
    }
    if (entry.table == env::Table::meta && entry.key == generation) read_in_next_round();
  }
}

void MapFollower::read_in_next_round() {
  loop_.run([this](Turn& turn) { read(turn); });
}

void MapFollower::read(Turn& turn) {
  const auto stored = [&]() -> Result<std::optional<Bytes>> {
    store_key_ = TRY(catalog_store_key(turn));
    return turn.get(env::Table::state_cp, store_key_);
  }();
  if (!stored) {
    LOG_ERROR(env_.log, "node.catalog_unreadable", "{}; keeping the previous cluster map", stored.error().detail);
  }
  auto catalog = stored && *stored ? decode_map(**stored) : std::nullopt;
  if (catalog) offer(std::move(*catalog));
  limit_forgotten(turn);
}

std::optional<topology::Catalog> MapFollower::decode_map(const Bytes& stored) {
  const auto value = wire::decode_cp_value(stored);
  if (!value || value->deleted) return std::nullopt;
  auto decoded = wire::decode_catalog(value->value);
  if (!decoded) {
    LOG_ERROR(env_.log, "node.catalog_malformed", "{}; keeping the last valid cluster map", decoded.error().detail);
    return std::nullopt;
  }
  revision_ = value->modify_revision.value();
  return std::move(*decoded);
}

void MapFollower::limit_forgotten(Turn& turn) {
  const auto recalled = [&]() -> Result<void> {
    if (!TRY(lacks_forgotten_limit(turn)) || TRY(is_recovering(topology::system_partition, turn))) return {};
    const auto stored = TRY(turn.get(env::Table::state_cp, store_key_));
    if (!stored) return {};
    const auto value = TRY(wire::decode_cp_value(*stored));
    MARK(env_.recorder, "node.forgetting_ended");
    set_forgotten_limit(TRY(wire::decode_catalog(value.value)).next_partition, turn);
    return {};
  }();
  if (!recalled) LOG_ERROR(env_.log, "node.forgetting_goes_on", "{}", recalled.error().detail);
}

void MapFollower::offer(topology::Catalog catalog) {
  if (catalog_ && catalog.epoch <= catalog_->epoch) return;
  LOG_INFO(env_.log, "node.map", "epoch={} keyspaces={} members={}", catalog.epoch.value(), catalog.keyspaces.size(),
           catalog.members.size());
  const bool is_first = catalog_ == nullptr;
  adopt(std::move(catalog));
  // Others rely on the epoch that this node names. So it must be durable first: after a power loss
  // the node would otherwise serve by an older map.
  loop_.when_durable([this, epoch = catalog_->epoch] { set_durable(epoch); });
  listener_(is_first);
}

void MapFollower::adopt(topology::Catalog catalog) {
  catalog_ = std::make_shared<const topology::Catalog>(std::move(catalog));
  if (lag_.epoch <= catalog_->epoch) lag_ = Lag{};
  next_pull_ = Time();
}

bool MapFollower::set_view(topology::View next) {
  // A view of an earlier map has other members: there is nothing to compare.
  const topology::View* last = view_ && view_->catalog == next.catalog ? view_.get() : nullptr;
  const bool is_same_clock = last && last->clock_skew == next.clock_skew && last->stamp_lead == next.stamp_lead;
  const bool are_same_peers =
      last && last->reachable == next.reachable && last->full == next.full &&
      last->worse_connected == next.worse_connected && last->is_clock_checked == next.is_clock_checked &&
      last->round_trips == next.round_trips && last->hanging == next.hanging && last->protocol == next.protocol;
  if (is_same_clock && are_same_peers) return false;
  if (last && last->reachable != next.reachable) {
    LOG_INFO(env_.log, "node.reachable", "{} of {} members", next.reachable.size(), catalog_->members.size());
  }
  if (!is_same_clock && next.clock_skew) {
    LOG_WARN(env_.log, "node.clock_skewed", "the clock is {}; this node refuses to coordinate ap writes",
             topology::to_string(*next.clock_skew));
  }
  if (next.stamp_lead && last && !last->stamp_lead) {
    LOG_WARN(env_.log, "node.clocks_set_back",
             "the clocks of most members were set back; the timestamps of ap writes keep increasing, so they are now "
             "ahead of those clocks");
  }
  view_ = std::make_shared<const topology::View>(std::move(next));
  return true;
}

bool MapFollower::knows_leader() const {
  const Replica* system = loop_.replica(topology::system_partition);
  return system != nullptr && system->status().leader != NodeId();
}

// If this process, or its machine, has stood still since the last call, the replica may remember
// the leader of before.
void MapFollower::note_leader(Time now) {
  const Time last = std::exchange(leader_noted_, now);
  if (knows_leader()) leader_seen_ = now - last < map_age_fresh ? now : last;
}

// Before the first ping, no time is noted yet.
Duration MapFollower::age() const {
  if (leader_seen_) return loop_.now().steady - *leader_seen_;
  return knows_leader() ? Duration::zero() : map_age_unknown;
}

void MapFollower::note_epoch(NodeId from, MapEpoch epoch) {
  heard_epochs_[from] = epoch;
  if (!catalog_ || epoch <= catalog_->epoch) return;
  // Without a leader of `_system`, no log will bring the map. Requests may be waiting for it.
  if (lag_.since == Time::max()) lag_.since = knows_leader() ? loop_.now().steady : Time();
  // A cut may leave only an older one of the newer maps in reach.
  const auto rank = [this](NodeId peer, MapEpoch map) { return std::pair(view_ && view_->reaches(peer), map); };
  if (rank(from, epoch) < rank(lag_.from, lag_.epoch)) return;
  lag_.from = from;
  lag_.epoch = epoch;
}

void MapFollower::note_unknown_partition(NodeId from, PartitionId partition) {
  LOG_DEBUG(env_.log, "node.unknown_partition", "{} sent a message for the unknown partition {}", to_string(from),
            partition.value());
  if (catalog_ && lag_.epoch > catalog_->epoch) lag_.since = Time();
}

std::optional<NodeId> MapFollower::next_pull() {
  if (!catalog_ || lag_.epoch <= catalog_->epoch) return std::nullopt;
  const Time now = loop_.now().steady;
  if (now < next_pull_ || now < lag_.since + map_lag_patience) return std::nullopt;
  next_pull_ = now + map_pull_interval;
  return lag_.from;
}

void MapFollower::pull() {
  const auto from = next_pull();
  if (!from) return;
  ++pulls_;
  const wire::MapPull pull{.epoch = catalog_->epoch};
  loop_.outbox().add(*from, env::Lane::control, PartitionId(), wire::encode_message(pull));
  loop_.schedule_round();
}

void MapFollower::on_pull(NodeId from, const wire::MapPull& pull) {
  if (!catalog_ || pull.epoch >= catalog_->epoch) return;
  loop_.outbox().add(from, env::Lane::data, PartitionId(), encode_map());
  loop_.schedule_round();
}

void MapFollower::on_push(NodeId from, const wire::MapPush& push, topology::Catalog catalog) {
  if (catalog.epoch <= catalog_->epoch) return;
  LOG_INFO(env_.log, "node.map_pulled", "epoch={} from={}", catalog.epoch.value(), to_string(from));
  MARK(env_.recorder, "node.map_pulled");
  loop_.run([record = wire::encode_message(push)](Turn& turn) { store_pulled(record, turn); });
  revision_ = std::max(revision_, push.revision);
  offer(std::move(catalog));
}

Bytes MapFollower::encode_map() const {
  return wire::encode_message(wire::MapPush{.revision = revision_, .catalog = wire::encode(*catalog_)});
}

void MapFollower::store_pulled(const Bytes& push, Turn& turn) { turn.put(env::Table::meta, pulled_map_key(), push); }

bool MapFollower::lacks(NodeId node, const topology::Catalog& map) const {
  const topology::Member* member = map.member(node);
  if (member == nullptr || member->state == topology::MemberState::lost) return false;
  if (node == options_.self) return durable_epoch_ < map.epoch;
  const auto heard = heard_epochs_.find(node);
  return heard == heard_epochs_.end() || heard->second < map.epoch;
}

std::set<NodeId> MapFollower::reachable_without(const topology::Catalog& map) const {
  std::set<NodeId> found;
  for (const auto& [id, member] : map.members) {
    if (lacks(id, map) && (id == options_.self || (view_ && view_->reaches(id)))) found.insert(id);
  }
  return found;
}

NodeCounters MapFollower::counters() const {
  if (pulls_ == 0) return {};
  return {{NodeCounter::map_pulls, pulls_}};
}

void MapFollower::check_invariants() const {
  if (!catalog_) return;
  ASSERT(view_ != nullptr);
  ASSERT(view_->catalog == catalog_);
  ASSERT(durable_epoch_ <= catalog_->epoch);
}

}  // namespace rift::node
