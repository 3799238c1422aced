// Virtual time and all randomness of a simulated run: an event queue ordered by (time, sequence),
// one random generator, and a rolling hash of what happened. Single-threaded. Two runs of the same
// seed must produce the same hash; a test fails if they differ.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string_view>
#include <utility>

#include "base/marks.h"
#include "base/rng.h"
#include "base/task.h"
#include "base/time.h"

namespace rift::chaos::sim {

class World {
 public:
  explicit World(std::uint64_t seed) : random_(seed) {}

  Time now() const { return now_; }
  Rng& random() { return random_; }
  Recorder& recorder() { return recorder_; }  // coverage marks of the run

  void at(Time when, Task task);  // a time in the past means now
  void after(Duration delay, Task task) { at(now_ + delay, std::move(task)); }
  // Runs all events up to and including `end`, then sets the time to `end`.
  void run_until(Time end);
  Time next_event() const { return heap_.empty() ? Time::max() : heap_.begin()->first.first; }
  void run_for(Duration duration) { run_until(now_ + duration); }

  // Receives a text for each notable event, for a person who replays a seed. It is not part of the
  // trace hash.
  using Narrator = std::function<void(Time now, std::string_view text)>;
  void set_narrator(Narrator narrator) { narrator_ = std::move(narrator); }
  bool is_narrated() const { return narrator_ != nullptr; }
  void tell(std::string_view text) {
    if (narrator_) narrator_(now_, text);
  }

  // Adds an event to the trace hash: its kind, its subject, and its bytes.
  void trace(std::string_view what, std::uint64_t who, std::string_view bytes = {});
  std::uint64_t trace_hash() const { return trace_hash_; }
  std::uint64_t events() const { return events_; }

 private:
  Rng random_;
  Narrator narrator_;
  Recorder recorder_;
  Time now_{};
  std::map<std::pair<Time, std::uint64_t>, Task> heap_;
  std::uint64_t sequence_ = 0;
  std::uint64_t trace_hash_ = 0x9e3779b97f4a7c15ULL;
  std::uint64_t events_ = 0;
};

}  // namespace rift::chaos::sim
