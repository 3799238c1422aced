// The acknowledged writes of one key that a group of reads must see. Internal to chaos/check.
#pragma once

#include <span>
#include <vector>

#include "chaos/check/ap_version.h"

namespace rift::chaos::check {

// What shows that a read has seen a write.
enum class SeenBy : std::uint8_t { revision, version, element, sum };

class OwedWrites {
 public:
  // `of_key` has all operations of the key. It must outlive this object.
  OwedWrites(std::vector<const Operation*> writes, std::span<const Operation* const> of_key, SeenBy seen_by);

  // Whether the operation was done, and its answer says enough to be compared.
  static bool can_compare(const Operation& op, SeenBy seen_by);

  const Operation* first() const { return writes_.empty() ? nullptr : writes_.front(); }
  // Returns the earliest write that the read has not seen, or null. Of a counter, this is the
  // first one that its number cannot include.
  const Operation* first_unseen(const Operation& read) const;

 private:
  std::size_t count_seen(const Operation& read) const;

  std::vector<const Operation*> writes_;  // in the order of their answers
  SeenBy seen_by_;
  std::vector<ApVersion> newest_;  // this and the next: up to each write
  std::vector<long double> sums_;  // they may exceed 64 bits
  ApVersion purged_;               // the newest version that an absent key can stand for
};

}  // namespace rift::chaos::check
