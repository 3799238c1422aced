#include "caller/watch.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/limits.h"
#include "base/slow_line.h"
#include "caller/policy.h"
#include "kv/map_age.h"
#include "kv/retry.h"

namespace rift::caller {
namespace {

constexpr Duration watch_map_retry = std::chrono::milliseconds(500);

bool has(const topology::Keyspace& keyspace, PartitionId id) {
  return std::any_of(keyspace.partitions.begin(), keyspace.partitions.end(),
                     [id](const topology::Partition& partition) { return partition.id == id; });
}

// Returns a partition that the position names and the keyspace lacks. Such a position belongs to an
// earlier keyspace, and the changes since then are unknown.
std::optional<PartitionId> stranger_of(const WatchRange& range, const topology::Keyspace& keyspace) {
  for (const auto& [partition, revision] : range.resume) {
    if (!has(keyspace, partition)) return partition;
  }
  return std::nullopt;
}

Response refuse_stranger(PartitionId stranger, const topology::Keyspace& keyspace) {
  std::string known;
  for (const topology::Partition& partition : keyspace.partitions)
    known += fmt::format("{}{}", known.empty() ? "" : ", ", partition.id.value());
  return refuse({}, Code::invalid,
                fmt::format("the watch position refers to partition {}, but {} has only partition(s) {}: the position "
                            "is from another keyspace, or this one was dropped and created again",
                            stranger.value(), keyspace.name, known),
                "read the current state, then start a new watch");
}

}  // namespace

std::optional<Revision> known_of(const WatchRange& range, PartitionId partition) {
  const auto named = range.resume.find(partition);
  if (named != range.resume.end()) return named->second;
  if (range.from != Revision()) return Revision(range.from.value() - 1);
  return range.resume.empty() ? std::nullopt : std::optional(Revision());
}

Watch::Watch(WatchOptions options, WatchRange range, Rng rng)
    : options_(options),
      range_(std::move(range)),
      rng_(rng),
      first_owner_(rng_.below(limits::members_max)),
      next_id_(options.first_id) {}

const topology::Keyspace* Watch::keyspace() const {
  const topology::Keyspace* found = catalog_ ? catalog_->find(range_.keyspace) : nullptr;
  return found != nullptr && !found->partitions.empty() ? found : nullptr;
}

void Watch::observe(const std::shared_ptr<const topology::Catalog>& catalog, Time now, Duration map_age,
                    Time fetch_begun) {
  if (ended_ || catalog == nullptr) return;
  if (catalog_ && catalog_->cluster != catalog->cluster) {
    return end(refuse({}, Code::unknown_keyspace, "the client's endpoints now belong to a different cluster",
                      "read the current state, then start a new watch"));
  }
  const bool is_older = catalog_ && catalog->epoch < catalog_->epoch;
  if (!is_older) catalog_ = catalog;
  const topology::Keyspace* found = keyspace();
  const auto stranger = found != nullptr && streams_.empty() ? stranger_of(range_, *found) : std::nullopt;
  if (found == nullptr || stranger) {
    const bool has_looked_again = missed_at_ && fetch_begun >= *missed_at_;
    if (has_looked_again || !streams_.empty()) {
      return end(stranger ? refuse_stranger(*stranger, *found) : refuse_unknown_keyspace({}, range_.keyspace, map_age));
    }
    if (!missed_at_) missed_at_ = now;  // this map may be older than the keyspace
    needs_map_ = true;
    map_due_ = now + watch_map_retry;
    return;
  }
  map_due_.reset();
  // A keyspace that was created again has other partitions.
  for (const auto& [partition, stream] : streams_) {
    if (!has(*found, partition)) {
      return end(refuse({}, Code::unknown_keyspace, "the keyspace was dropped and created again",
                        "read the current state, then start a new watch"));
    }
  }
  for (const topology::Partition& partition : found->partitions) {
    if (streams_.contains(partition.id)) continue;
    if (range_.single_key && topology::place(*found, range_.first.view()).id != partition.id) continue;
    Stream& stream = streams_[partition.id];
    stream.delivered = known_of(range_, partition.id);
    open(partition.id, stream, now);
  }
}

// Asks the owners in turn. The first is chosen at random, so that watches spread over all replicas.
NodeId Watch::choose(PartitionId partition, const Stream& stream) const {
  if (options_.pinned) return NodeId();
  for (const topology::Partition& placed : keyspace()->partitions) {
    if (placed.id == partition && !placed.owners.empty())
      return placed.owners[(first_owner_ + stream.opened) % placed.owners.size()];
  }
  return NodeId();
}

void Watch::open(PartitionId partition, Stream& stream, Time now) {
  Request request;
  request.id = stream.id = RequestId(next_id_++);
  request.keyspace = range_.keyspace;
  request.partition = partition;
  request.epoch = catalog_->epoch;
  request.verb = Verb::watch;
  request.key = range_.first;
  request.budget = options_.silence_max;
  Operands& operands = request.operands.ensure();
  operands.range_end = range_.end;
  operands.single_key = range_.single_key;
  if (stream.delivered) operands.revision = next(*stream.delivered);
  stream.node = choose(partition, stream);
  stream.wake = now + options_.silence_max;
  if (stream.opened++ > 0) ++resumes_;
  sends_.push_back({.node = stream.node, .request = std::move(request)});
}

void Watch::receive(Response response, Time now) {
  if (ended_ || response.id == RequestId()) return;
  const auto it =
      std::find_if(streams_.begin(), streams_.end(), [&](const auto& pair) { return pair.second.id == response.id; });
  if (it == streams_.end()) return;
  Stream& stream = it->second;
  if (response.results && response.outcome == Outcome::done)
    return deliver(it->first, stream, std::move(response), now);
  const bool has_nowhere_else = options_.pinned && response.code == Code::wrong_node;
  if (is_permanent(response.code) || has_nowhere_else) {
    if (response.results) response.results->partition = it->first;
    return end(std::move(response));
  }
  if (response.code == Code::wrong_node || response.code == Code::unknown_keyspace || is_absent(response.code))
    needs_map_ = true;
  stream.id = RequestId();
  resume_later(stream, now);
}

void Watch::expect(NodeId from, std::size_t bytes, Time now) {
  for (auto& [partition, stream] : streams_) {
    if (stream.id != RequestId() && stream.node == from)
      stream.wake = std::max(stream.wake, now + time_on_slow_line(bytes) + options_.silence_max);
  }
}

// A node that is behind waits until it reaches the requested revision, so no event should come
// twice. Drop any that does.
void Watch::deliver(PartitionId partition, Stream& stream, Response response, Time now) {
  Results& results = *response.results;
  stream.failures = 0;
  stream.wake = now + options_.silence_max;
  const bool is_last = !response.more;
  if (stream.delivered) {
    std::erase_if(results.events, [&](const Event& event) { return event.revision <= *stream.delivered; });
  }
  const bool moves = !stream.delivered || results.revision > *stream.delivered;
  if (moves) stream.delivered = results.revision;
  if (moves || !results.events.empty())
    batches_.push_back({.partition = partition, .events = std::move(results.events), .revision = *stream.delivered});
  if (!is_last) return;
  needs_map_ = needs_map_ || !options_.pinned;  // the node has forwarded it, so it is no owner
  stream.id = RequestId();
  resume_later(stream, now);
}

void Watch::resume_later(Stream& stream, Time now) {
  const std::uint32_t doublings = std::min<std::uint32_t>(stream.failures++, 8);
  const Duration ceiling = std::min<Duration>(options_.back_off_min * (1 << doublings), options_.back_off_max);
  stream.wake = now + rng_.between(ceiling / 2, ceiling);
}

void Watch::tick(Time now) {
  if (ended_) return;
  if (map_due_ && *map_due_ <= now) {
    map_due_ = now + watch_map_retry;
    needs_map_ = true;
  }
  for (auto& [partition, stream] : streams_) {
    if (stream.wake > now || keyspace() == nullptr) continue;
    if (stream.id != RequestId()) {  // silent for too long
      cancels_.push_back({.node = stream.node, .id = stream.id});
      stream.id = RequestId();
      ++stream.failures;
    }
    open(partition, stream, now);
  }
}

void Watch::stop() {
  range_.resume = position();
  for (auto& [partition, stream] : streams_) {
    if (stream.id != RequestId()) cancels_.push_back({.node = stream.node, .id = stream.id});
  }
  streams_.clear();
  sends_.clear();
  map_due_.reset();
}

void Watch::end(Response response) {
  response.id = RequestId();
  response.outcome = Outcome::not_done;
  ended_ = std::move(response);
  stop();
}

std::map<PartitionId, Revision> Watch::position() const {
  std::map<PartitionId, Revision> position = range_.resume;
  for (const auto& [partition, stream] : streams_) {
    if (stream.delivered) position[partition] = *stream.delivered;
  }
  return position;
}

std::optional<Time> Watch::wake_at() const {
  std::optional<Time> wake = map_due_;
  for (const auto& [partition, stream] : streams_) {
    if (!wake || stream.wake < *wake) wake = stream.wake;
  }
  return wake;
}

}  // namespace rift::caller
