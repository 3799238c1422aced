// Estimates what a write adds to the batch when it is applied. A bulk txn of a few kilobytes may
// rewrite megabytes of pages, so leaders check this before they propose, and all replicas before
// they apply. Nothing here changes the state.
#pragma once

#include "cp/storage/space.h"

namespace rift::cp {

// True if the write changes rows that are already stored.
bool changes_stored_rows(const Operands& operands);

class WriteSize {
 public:
  // It reads pages only if a rough bound exceeds `room`.
  WriteSize(Space space, std::uint64_t room, Turn& turn) : space_(space), room_(room), turn_(turn) {}

  // Returns 0 for a write that is neither a bulk txn nor has rows: that fits even a full disk.
  std::uint64_t of(const Bytes& key, const Operands& operands) const;

 private:
  std::uint64_t of(std::span<const Step> steps) const;
  Result<void> add_pages(std::span<const Step> steps, std::uint64_t& bytes) const;

  Space space_;
  std::uint64_t room_;
  Turn& turn_;
};

}  // namespace rift::cp
