// The keys and pages that a group of jobs has read, at one revision for each partition. It also
// notes what the jobs asked for in vain. Such a run does not count: the caller reads the rest, and
// repeats it.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "kv/request.h"
#include "redis/page_cache.h"
#include "rows/page.h"

namespace rift::topology {
struct Keyspace;
}

namespace rift::redis {

class Snapshot {
 public:
  using PageId = std::pair<std::uint64_t, std::uint64_t>;  // tree and page
  // The reads of one partition.
  struct Part {
    Bytes key{};                         // routes them
    std::optional<Revision> revision{};  // of the first one
    std::uint64_t token = 0;             // likewise
    Revision compacted{};                // a key without a record may have changed up to here
    std::set<Bytes> missing_keys{};
    std::map<PageId, std::uint64_t> missing_pages{};  // with their hashes
    std::vector<Step> next_steps() const;             // of a bulk read
  };

  Snapshot() = default;  // without pages
  // All keys are in `partition`, unless `spanned` is given.
  Snapshot(PageCache& cache, PartitionId partition, const topology::Keyspace* spanned)
      : cache_(&cache), partition_(partition), spanned_(spanned) {}
  PartitionId partition_of(const Bytes& key) const;

  // These two note a miss, and return null or an error.
  const Item* find(const Bytes& key);
  Result<const rows::Page*> page(PartitionId partition, std::uint64_t tree, const rows::Link& link);
  std::size_t misses() const { return misses_; }
  // Call it when a read of rows is the first miss of a run. Returns how many rows on both sides to
  // ask for as well: a script that walks along a collection would otherwise run once per page.
  std::size_t rows_to_read_ahead();
  const std::map<PartitionId, Part>& parts() const { return parts_; }

  // Takes the answer to next_steps(). Returns false if an item has changed since the first answer.
  bool take(PartitionId partition, const Results& results, std::uint64_t token);
  void add(const Item& item);
  void note_compacted(PartitionId partition, Revision revision);
  // Keeps a page that this node is about to commit.
  void cache(const PageCache::Name& name, const Bytes& stored);

  const std::map<Bytes, Item>& items() const { return items_; }
  std::optional<Revision> revision() const;  // none if it spans partitions
  bool is_too_large() const { return bytes_ > read_bytes_max; }

 private:
  Result<const rows::Page*> add(const PageCache::Name& name, const Bytes& stored);

  PageCache* cache_ = nullptr;
  PartitionId partition_;
  const topology::Keyspace* spanned_ = nullptr;
  std::map<PartitionId, Part> parts_;
  std::map<Bytes, Item> items_;
  std::map<PageCache::Name, rows::Page> pages_;
  std::size_t misses_ = 0;
  std::size_t bytes_ = 0;
  std::size_t stalls_ = 0;  // calls of rows_to_read_ahead()
};

}  // namespace rift::redis
