// Recently used pages of large collections. A link names its page by a hash of the content, so an
// entry is never stale: it is the wanted page, or it is not found.
#pragma once

#include <list>
#include <map>
#include <tuple>

#include "base/bytes.h"
#include "base/ids.h"
#include "redis/limits.h"

namespace rift::redis {

class PageCache {
 public:
  using Name = std::tuple<PartitionId, std::uint64_t, std::uint64_t>;  // with tree and page

  const Bytes* find(const Name& name, std::uint64_t hash) {
    const auto found = by_name_.find(name);
    if (found == by_name_.end() || found->second->hash != hash) return nullptr;
    pages_.splice(pages_.end(), pages_, found->second);
    return &pages_.back().stored;
  }

  void put(const Name& name, std::uint64_t hash, ByteView stored) {
    erase(name);
    by_name_[name] = pages_.insert(pages_.end(), {name, hash, Bytes(stored)});
    bytes_ += stored.size() + overhead_bytes;
    while (bytes_ > cached_page_bytes_max) erase(pages_.front().name);
  }

 private:
  struct Cached {
    Name name;
    std::uint64_t hash = 0;
    Bytes stored;
  };
  static constexpr std::size_t overhead_bytes = 192;

  void erase(const Name& name) {
    const auto found = by_name_.extract(name);
    if (!found) return;
    bytes_ -= found.mapped()->stored.size() + overhead_bytes;
    pages_.erase(found.mapped());
  }

  std::list<Cached> pages_;  // the least recently used first
  std::map<Name, std::list<Cached>::iterator> by_name_;
  std::size_t bytes_ = 0;
};

}  // namespace rift::redis
