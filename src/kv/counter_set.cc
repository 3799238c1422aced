#include "kv/counter_set.h"

namespace rift {
namespace {

std::string resync_counter_name(NodeId target) { return "resync_percent_" + to_string(target); }
std::string request_counter_name(NodeId owner) { return "asks_for_resync_" + to_string(owner); }

}  // namespace

template <class Id>
void CounterSet<Id>::set(Entries entries) {
  for (const auto& [counter, value] : entries) set(counter, value);
}

template <class Id>
void CounterSet<Id>::add(const CounterSet& other) {
  for (std::size_t i = 0; i < size; ++i) values_[i] += other.values_[i];
  present_ |= other.present_;
  for (const auto& [name, value] : other.unlisted_) unlisted_[name] += value;
}

template <class Id>
void CounterSet<Id>::erase(Id counter) {
  present_[index(counter)] = false;
  values_[index(counter)] = 0;
}

template <class Id>
std::map<std::string, std::uint64_t> CounterSet<Id>::by_name() const {
  std::map<std::string, std::uint64_t> named = unlisted_;
  for (std::size_t i = 0; i < size; ++i) {
    if (present_[i]) named.emplace(name_of(static_cast<Id>(i)), values_[i]);
  }
  return named;
}

template <class Id>
void CounterSet<Id>::set_by_name(const std::string& name, std::uint64_t value) {
  if (const auto counter = counter_named<Id>(name)) return set(*counter, value);
  unlisted_[name] = value;
}

template class CounterSet<Counter>;
template class CounterSet<NodeCounter>;

std::optional<std::uint64_t> ReplicaCounters::resync_percent(NodeId target) const {
  const auto found = unlisted().find(resync_counter_name(target));
  if (found == unlisted().end()) return std::nullopt;
  return found->second;
}

void ReplicaCounters::set_resync_percent(NodeId target, std::uint64_t percent) {
  set_by_name(resync_counter_name(target), percent);
}

bool ReplicaCounters::asks_for_resync(NodeId owner) const { return unlisted().contains(request_counter_name(owner)); }

void ReplicaCounters::set_asks_for_resync(NodeId owner) { set_by_name(request_counter_name(owner), 1); }

}  // namespace rift
