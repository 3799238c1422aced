// The counters that one replica or one node reports. A counter is absent until it is set, and
// users see that: JSON, metrics and the admin protocol list only those that are present.
//
// A node of another release may report counters that this one does not know. They are kept under
// their names, so that `rift status` shows them. Only this file looks a counter up by its name.
#pragma once

#include <array>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "base/assert.h"
#include "base/ids.h"
#include "kv/counter.h"

namespace rift {

// `Id` is Counter or NodeCounter.
template <class Id>
class CounterSet {
 public:
  using Entries = std::initializer_list<std::pair<Id, std::uint64_t>>;

  CounterSet() = default;
  CounterSet(Entries entries) { set(entries); }

  // 0 if the counter is absent.
  std::uint64_t operator[](Id counter) const { return values_[index(counter)]; }
  bool contains(Id counter) const { return present_[index(counter)]; }
  // The counter must be present.
  std::uint64_t at(Id counter) const {
    ASSERT(contains(counter));
    return values_[index(counter)];
  }

  void set(Id counter, std::uint64_t value) {
    present_[index(counter)] = true;
    values_[index(counter)] = value;
  }
  void set(Entries entries);
  void add(Id counter, std::uint64_t amount = 1) { set(counter, (*this)[counter] + amount); }
  void add(const CounterSet& other);
  void erase(Id counter);

  // For output and for the admin protocol only. Users see the counters sorted by name.
  std::map<std::string, std::uint64_t> by_name() const;
  void set_by_name(const std::string& name, std::uint64_t value);

 protected:
  const std::map<std::string, std::uint64_t>& unlisted() const { return unlisted_; }

 private:
  static constexpr std::size_t size = static_cast<std::size_t>(Id::end);
  static constexpr std::size_t index(Id counter) { return static_cast<std::size_t>(counter); }

  std::array<std::uint64_t, size> values_{};
  std::bitset<size> present_;
  std::map<std::string, std::uint64_t> unlisted_;  // those without an enumerator
};

using NodeCounters = CounterSet<NodeCounter>;

// An ap replica also has one counter for each node that it resyncs, or asks for a resync.
class ReplicaCounters : public CounterSet<Counter> {
 public:
  using CounterSet::CounterSet;

  // The share of its records that this replica has sent to `target`. Nothing: it sends none.
  std::optional<std::uint64_t> resync_percent(NodeId target) const;
  void set_resync_percent(NodeId target, std::uint64_t percent);
  // Whether this replica needs a resync from `owner`, and `owner` has yet to confirm the request.
  bool asks_for_resync(NodeId owner) const;
  void set_asks_for_resync(NodeId owner);
};

}  // namespace rift
