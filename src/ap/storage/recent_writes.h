// The stamps of the latest versions that a replica has stored, so that it can tell how many of them
// a sampled read has missed (staleness.h). Part of Records.
#pragma once

#include <algorithm>
#include <vector>

#include "causal/version.h"

namespace rift::ap {

class RecentWrites {
 public:
  struct Write {
    std::uint64_t key_hash = 0;
    causal::Hlc hlc;
  };

  void add(std::uint64_t key_hash, causal::Hlc hlc) {
    if (writes_.size() < writes_max) return writes_.push_back({key_hash, hlc});
    forgotten_ = std::max(forgotten_, writes_[oldest_].hlc);
    writes_[oldest_] = {key_hash, hlc};
    oldest_ = (oldest_ + 1) % writes_max;
  }
  const std::vector<Write>& all() const { return writes_; }  // in no order
  causal::Hlc forgotten() const { return forgotten_; }       // the newest stamp that was dropped

 private:
  static constexpr std::size_t writes_max = 512;

  std::vector<Write> writes_;
  std::size_t oldest_ = 0;
  causal::Hlc forgotten_;
};

}  // namespace rift::ap
