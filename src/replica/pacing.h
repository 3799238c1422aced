// Pacing decides when the writes of cp groups move. Waiting serves only to make batches larger, so
// no rule here affects safety. pace() is a pure function of what a node and one of its groups have
// seen. The leader follows it when it proposes, and passes its times on to Raft.
//
// When a leader proposes:
//  1. The window. A group has at most two uncommitted entries, and more with distant voters.
//  2. The gate. While several writes of a node await their commit, all its leaders queue new ones.
//     They then propose in the same round, as one wave that shares frames and syncs.
//  3. After a large wave, its clients are about to send more. The gate stays closed until the next
//     request arrives, for at most half the time of that wave.
//  4. A commit that takes over 10 ms stops closing the gate, and its group leaves the waves.
//  5. A batch that fills an entry has nothing to wait for, and passes both window and gate.
//
// What no client waits for: entries for standbys (raft/standby.cc), a commit index that no append
// carries, and applying entries on followers.
//  6. Such work waits for the next tick of the node, every 10 ms.
//  7. Under load, ticks are 30 ms apart.
//
// copies_due() applies rule 6 to the copies of ap writes at ONE.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>

#include "base/limits.h"
#include "base/time.h"

namespace rift::pacing {

constexpr std::uint64_t window_entries = 2;  // the next entry is prepared while one is on its way
constexpr std::size_t large_wave_writes_min = 4;
constexpr Duration commit_patience = std::chrono::milliseconds(10);
constexpr Duration idle_tick = std::chrono::milliseconds(10);
constexpr Duration loaded_tick = std::chrono::milliseconds(30);

// What the leaders of a node have proposed. A wave ends as soon as any group commits its part.
class Waves {
 public:
  // Call it after each round. `committed` is when the newest of the committed writes was proposed.
  void record(std::size_t proposed_writes, Time committed, Time now) {
    const Time ended = std::max(committed, now - commit_patience);
    for (; !open_.empty() && open_.front().began <= ended; open_.pop_front()) {
      const Wave& wave = open_.front();
      if (wave.writes >= large_wave_writes_min)
        lingers_until_ = std::min(now + (now - wave.began) / 2, wave.began + commit_patience);
    }
    if (proposed_writes > 0) open_.push_back({.began = now, .writes = proposed_writes});
    if (proposed_writes >= large_wave_writes_min) last_large_ = now;
  }
  void note_request() { lingers_until_ = Time::min(); }

  Time gate_opens_at() const {
    std::size_t writes = 0;
    for (auto wave = open_.rbegin(); wave != open_.rend(); ++wave) {
      writes += wave->writes;
      if (writes > 1) return wave->began + commit_patience;
    }
    return lingers_until_;
  }
  bool is_loaded(Time now) const { return last_large_ >= now - loaded_tick; }

 private:
  struct Wave {
    Time began{};
    std::size_t writes = 0;
  };
  std::deque<Wave> open_;  // oldest first
  Time lingers_until_ = Time::min();
  Time last_large_ = Time::min();
};

struct Facts {
  Time now{};
  const Waves* waves = nullptr;  // null: the group is alone on its node
  std::size_t queued_bytes = 0;
  std::uint64_t uncommitted_entries = 0;
  std::uint64_t window = window_entries;
  Duration commit_time{};  // of the last commit, or of the oldest open one so far if that is longer
  Duration disk_time{};    // of the last sync
};

struct Pace {
  // When the queued writes may be proposed. Time::max(): after the group's next commit.
  Time propose_at{};
  bool joins_waves = true;
  Time next_tick{};
  // Until then, even a standby that got nothing since the last tick waits. Time::min(): none.
  Time standbys_rest_until{};
};

inline Time next_multiple(Duration tick, Time now) { return now + tick - now.time_since_epoch() % tick; }

// When the copies that a round has made must leave, if no client waits for them. A node with few
// requests sends them at once, so that its replicas differ as briefly as possible.
inline Time copies_due(Time now, std::size_t requests_in_round) {
  return requests_in_round >= large_wave_writes_min ? next_multiple(idle_tick, now) : now;
}

inline Pace pace(const Facts& facts) {
  // A slow disk or a busy machine delays all groups of the node alike. They still need the gate.
  const Duration patience = commit_patience + 2 * std::min(facts.disk_time, commit_patience);
  const bool joins_waves = facts.waves != nullptr && facts.commit_time < patience;
  const Time propose_at = facts.queued_bytes >= limits::entry_bytes_soft ? facts.now
                          : facts.uncommitted_entries >= facts.window    ? Time::max()
                          : joins_waves                                  ? facts.waves->gate_opens_at()
                                                                         : facts.now;
  const bool is_loaded = facts.waves != nullptr && facts.waves->is_loaded(facts.now);
  const Time next_tick = next_multiple(is_loaded ? loaded_tick : idle_tick, facts.now);
  return {.propose_at = propose_at,
          .joins_waves = joins_waves,
          .next_tick = next_tick,
          .standbys_rest_until = is_loaded ? next_tick : Time::min()};
}

}  // namespace rift::pacing
