#include "ap/read/staleness.h"

#include <algorithm>
#include <numeric>

namespace rift::ap {
namespace {

constexpr Duration sample_gap_min = std::chrono::milliseconds(50);
constexpr Duration sample_gap_max = std::chrono::milliseconds(150);
constexpr Duration retry_every = std::chrono::seconds(2);
constexpr std::size_t samples_max = 32;  // that wait; beyond, a random one is given up

}  // namespace

// The gap is random, so that samples do not fall into step with a client.
void Staleness::on_read(const Bytes& key, const causal::Stamp& returned, Turn& turn) {
  const Time now = turn.now().steady;
  if (now < sample_at_ || core_.options.tuning.compare_every == Duration::zero() || !core_.placement.owner()) return;
  sample_at_ = now + turn.random().between(sample_gap_min, sample_gap_max);
  if (samples_.size() >= samples_max) {
    samples_.erase(std::next(samples_.begin(), static_cast<std::ptrdiff_t>(turn.random().below(samples_max))));
    ++given_up_;
  }
  // A tombstone that this copy has purged is no version that the read has missed.
  Sample sample{.probe = {.token = core_.new_call_id(),
                          .key = Bytes(key.view()),
                          .returned = std::max(returned.hlc, core_.horizon.settled()),
                          .read_at = causal::Hlc::from_wall(core_.placement.time(turn.now()))},
                .silent = *core_.placement.owners()};
  std::erase(sample.silent, core_.self());
  if (sample.silent.empty()) return count(sample);
  if (samples_.empty()) retry_at_ = now + retry_every;
  ask(sample, turn);
  samples_.emplace(sample.probe.token, sample);
}

void Staleness::ask(const Sample& sample, Turn& turn) {
  const Bytes message = wire::encode_message(sample.probe);
  for (const NodeId owner : sample.silent) {
    if (core_.can_ask(owner)) turn.send(owner, env::Lane::data, message);
  }
}

void Staleness::tick(Turn& turn) {
  if (turn.now().steady < next()) return;
  retry_at_ = turn.now().steady + retry_every;
  given_up_ += std::erase_if(samples_, [this](const auto& entry) {
    const auto& silent = entry.second.silent;
    return std::any_of(silent.begin(), silent.end(), [this](NodeId node) { return !core_.placement.owns(node); });
  });
  for (const auto& [call_id, sample] : samples_) ask(sample, turn);
}

Result<void> Staleness::on_probe(NodeId from, const wire::Probe& probe, Turn& turn) {
  if (!is_valid_key(probe.key)) {
    ++core_.counters.messages_dropped;
    return {};
  }
  wire::ProbeReply reply{.token = probe.token};
  const auto note = [&](causal::Hlc hlc) {
    if (hlc <= probe.returned || hlc >= probe.read_at) return;
    reply.oldest = reply.missed++ == 0 ? hlc : std::min(reply.oldest, hlc);
  };
  const RecentWrites& recent = core_.records.recent();
  const std::uint64_t hash = xxh3_64(probe.key);
  for (const RecentWrites::Write& write : recent.all()) {
    if (write.key_hash == hash) note(write.hlc);
  }
  if (reply.missed == 0) {
    const causal::Hlc held = TRY(core_.records.load(turn, probe.key)).stamp().hlc;
    note(held);
    reply.has_forgotten = held >= probe.read_at && recent.forgotten() >= probe.read_at;
  }
  turn.send(from, env::Lane::data, wire::encode_message(reply));
  return {};
}

void Staleness::on_reply(NodeId from, const wire::ProbeReply& reply) {
  const auto found = samples_.find(reply.token);
  if (found == samples_.end() || std::erase(found->second.silent, from) == 0) return;
  wire::ProbeReply& worst = found->second.worst;
  if (reply.missed > 0) worst.oldest = worst.missed == 0 ? reply.oldest : std::min(worst.oldest, reply.oldest);
  worst.missed = std::max(worst.missed, reply.missed);
  worst.has_forgotten = worst.has_forgotten || reply.has_forgotten;
  if (!found->second.silent.empty()) return;
  count(found->second);
  samples_.erase(found);
}

void Staleness::count(const Sample& sample) {
  const wire::ProbeReply& worst = sample.worst;
  ++(worst.missed == 0 && worst.has_forgotten ? given_up_ : sampled_);
  if (worst.missed == 0) return;
  const WallTime::duration age = sample.probe.read_at.wall() - worst.oldest.wall();
  std::size_t i = 0;
  while (i + 1 < by_age_.size() && age > std::chrono::floor<WallTime::duration>(stale_ages[i].most)) ++i;
  ++by_age_[i];
  for (i = 0; worst.missed > stale_versions[i].most;) ++i;
  ++by_versions_[i];
}

void Staleness::report(ReplicaCounters& counters) const {
  counters.set(Counter::reads_sampled, sampled_);
  counters.set(Counter::reads_unchecked, given_up_ + samples_.size());
  counters.set(Counter::reads_stale, std::accumulate(by_age_.begin(), by_age_.end(), std::uint64_t{0}));
  // A status lists many replicas, so it leaves empty buckets out.
  for (std::size_t i = 0; i < by_age_.size(); ++i) {
    if (by_age_[i] > 0) counters.set(stale_ages[i].counter, by_age_[i]);
  }
  for (std::size_t i = 0; i < by_versions_.size(); ++i) {
    if (by_versions_[i] > 0) counters.set(stale_versions[i].counter, by_versions_[i]);
  }
}

}  // namespace rift::ap
