// KeyLocks: keys and ranges that transactions hold, or that requests wait for. Readers share a key,
// and a writer excludes all others. It only records them: its users decide who has to wait.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "wire/two_phase.h"

namespace rift::cp {

// What one operation reads and writes.
struct Access {
  struct Key {
    Bytes key{};
    bool writes = false;
  };
  struct Range {
    Bytes first{};
    Bytes end{};  // empty: none
    bool writes = false;
    bool holds(const Bytes& key) const { return key >= first && (end.empty() || key < end); }
  };
  std::vector<Key> keys{};
  std::optional<Range> range{};
};

// A key counts as written if either branch writes it.
Access access_of(const Operands& txn);
// For Verb::two_phase, only a prepare has operands, and so only a prepare has keys.
Access access_of(Verb verb, const Bytes& key, const Boxed<Operands>& operands);

class KeyLocks {
 public:
  struct Holder {
    wire::TxnId id{};
    LogIndex index{};
  };

  void add(const Access& access, Holder holder);
  void remove(const Access& access, const wire::TxnId& id);  // its keys; a range stays
  // Of the holders that exclude `access`, the one with the lowest index. Ranges exclude only keys.
  std::optional<Holder> conflict(const Access& access) const;
  std::size_t size() const { return keys_.size() + ranges_.size(); }

 private:
  struct Lock {
    Holder holder;
    bool writes = false;
  };
  std::multimap<Bytes, Lock> keys_;
  std::vector<std::pair<Access::Range, Holder>> ranges_;
};

}  // namespace rift::cp
