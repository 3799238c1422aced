// A few keys as they were read from the store, with the changes of the commands that have run on
// them since. Commands see nothing else, so they can run again on newer values.
#pragma once

#include <map>
#include <optional>

#include "base/result.h"
#include "kv/request.h"
#include "redis/value.h"

namespace rift::redis {

class Draft {
 public:
  struct Entry {
    std::optional<Value> value{};
    // 0: no end. The store tells it only if a command has the flag reads_ttl.
    Duration ttl{};
    bool keeps_ttl = true;  // no command has set `ttl`
    bool is_changed = false;
    bool was_found = false;
    Revision revision{};           // cp: of the last change in the store
    std::size_t weight_bound = 0;  // at least weight_of(*value); 0: not counted yet
  };

  void load(const Item& item);
  // A key that was not loaded is absent.
  Entry& at(const Bytes& key) { return entries_[key]; }
  const std::map<Bytes, Entry>& entries() const { return entries_; }

  // Returns null for an absent key, and an error for one of another type. Call touch() after a
  // change through the pointer.
  template <class T>
  Result<T*> find(const Bytes& key) {
    std::optional<Value>& value = at(key).value;
    if (value && !std::holds_alternative<T>(*value)) return wrong_type();
    return value ? &std::get<T>(*value) : nullptr;
  }
  // For reading: an absent key is an empty value.
  template <class T>
  Result<const T*> view(const Bytes& key) {
    static const T empty{};
    const T* found = TRY(find<T>(key));
    return found != nullptr ? found : &empty;
  }
  // Creates the collection if it is absent. Refuses if `bytes` more might make it too large. Call
  // touch() or settle() afterwards.
  template <class T>
  Result<T*> grow(const Bytes& key, std::size_t bytes) {
    T* found = TRY(find<T>(key));
    TRY(reserve(at(key), bytes));
    return found != nullptr ? found : &std::get<T>(at(key).value.emplace(T()));
  }
  void touch(const Bytes& key) { settle(key, 1); }
  // Counts as a change if `changes` is above 0. Erases an empty collection.
  void settle(const Bytes& key, std::size_t changes);

  // Replaces the value, and the time to live unless `ttl` is absent.
  Result<void> put(const Bytes& key, Value value, std::optional<Duration> ttl);
  // Both return false for an absent key.
  bool erase(const Bytes& key);
  bool set_ttl(const Bytes& key, Duration ttl);

 private:
  static tl::unexpected<Error> wrong_type();
  static Result<void> reserve(Entry& entry, std::size_t bytes);

  std::map<Bytes, Entry> entries_;
};

}  // namespace rift::redis
