// The keys and pages that a group of jobs has read, all of one revision. It also notes what the
// jobs asked for in vain. Such a run does not count: the caller reads the rest, and repeats it.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "kv/request.h"
#include "redis/page_cache.h"
#include "rows/page.h"

namespace rift::redis {

class Snapshot {
 public:
  Snapshot() = default;  // without pages
  Snapshot(PageCache& cache, PartitionId partition) : cache_(&cache), partition_(partition) {}

  // These two note a miss, and return null or an error.
  const Item* find(const Bytes& key);
  Result<const rows::Page*> page(std::uint64_t tree, const rows::Link& link);
  std::size_t misses() const { return missing_keys_.size() + missing_pages_.size(); }
  // Call it when a read of rows is the first miss of a run. Returns how many rows on both sides to
  // ask for as well: a script that walks along a collection would otherwise run once per page.
  std::size_t rows_to_read_ahead();
  const std::set<Bytes>& missing_keys() const { return missing_keys_; }

  // The steps of the next bulk read. Pages are routed by `any_key`.
  std::vector<Step> next_steps(const Bytes& any_key) const;
  // Takes the answer to next_steps(). Returns false if a part has changed since the first answer.
  bool take(const Results& results);
  void add(const Item& item);
  // Keeps a page that this node is about to commit.
  void cache(std::uint64_t tree, std::uint64_t id, const Bytes& stored);

  const std::map<Bytes, Item>& items() const { return items_; }
  std::optional<Revision> revision() const { return revision_; }
  bool is_too_large() const { return bytes_ > read_bytes_max; }

 private:
  using PageId = std::pair<std::uint64_t, std::uint64_t>;  // tree and page
  Result<const rows::Page*> add(PageId id, const Bytes& stored);

  PageCache* cache_ = nullptr;
  PartitionId partition_;
  std::optional<Revision> revision_;
  std::map<Bytes, Item> items_;
  std::map<PageId, rows::Page> pages_;
  std::set<Bytes> missing_keys_;
  std::map<PageId, std::uint64_t> missing_pages_;  // with their hashes
  std::size_t bytes_ = 0;
  std::size_t stalls_ = 0;  // calls of rows_to_read_ahead()
};

}  // namespace rift::redis
