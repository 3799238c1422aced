#include "redis/snapshot.h"

#include <algorithm>

#include "base/hash.h"
#include "kv/bulk.h"
#include "topology/catalog.h"

namespace rift::redis {

PartitionId Snapshot::partition_of(const Bytes& key) const {
  return spanned_ != nullptr ? topology::place(*spanned_, key).id : partition_;
}

std::optional<Revision> Snapshot::revision() const {
  return spanned_ != nullptr || parts_.empty() ? std::nullopt : parts_.begin()->second.revision;
}

const Item* Snapshot::find(const Bytes& key) {
  if (const auto found = items_.find(key); found != items_.end()) return &found->second;
  Part& part = parts_[partition_of(key)];
  if (part.key.empty()) part.key = key;
  if (!part.missing_keys.insert(key).second) return nullptr;
  ++misses_;
  bytes_ += key.size() + sizeof(Item);
  return nullptr;
}

Result<const rows::Page*> Snapshot::page(PartitionId partition, std::uint64_t tree, const rows::Link& link) {
  const PageCache::Name name(partition, tree, link.id);
  if (const auto found = pages_.find(name); found != pages_.end()) return &found->second;
  const Bytes* cached = cache_ != nullptr ? cache_->find(name, link.hash) : nullptr;
  if (cached != nullptr && !is_too_large()) return add(name, *cached);
  if (parts_[partition].missing_pages.insert_or_assign({tree, link.id}, link.hash).second) ++misses_;
  return fail(Code::not_ready, "not read yet");
}

// The first stalls only descend the tree.
std::size_t Snapshot::rows_to_read_ahead() {
  constexpr std::size_t descents = 3;
  return ++stalls_ > descents ? 2 * pages_.size() : 0;
}

std::vector<Step> Snapshot::Part::next_steps() const {
  std::vector<Step> steps;
  std::size_t bytes = 0;
  const auto fits = [&](Step step) {
    bytes += bulk_size(step);
    if (steps.size() == limits::batch_ops_max || bytes > limits::bulk_bytes_max) return false;
    steps.push_back(std::move(step));
    return true;
  };
  for (const Bytes& missing : missing_keys) {
    if (!fits({.key = missing})) return steps;
  }
  for (const auto& [id, hash] : missing_pages) {
    if (!fits({.key = key, .rows = rows::page_name(id.first, id.second)})) return steps;
  }
  return steps;
}

bool Snapshot::take(PartitionId partition, const Results& results, std::uint64_t token) {
  Part& part = parts_.at(partition);
  if (!part.revision) part.revision = results.revision;
  if (part.token == 0) part.token = token;
  note_compacted(partition, results.compacted);
  for (const Item& item : results.items) {
    if (!item.key.empty()) {
      const Revision changed = item.version.modify_revision;  // zero: not even a tombstone
      if ((changed != Revision() ? changed : results.compacted) > *part.revision) return false;
      add(item);
      continue;
    }
    if (part.missing_pages.empty()) return false;
    const auto wanted = part.missing_pages.extract(part.missing_pages.begin());
    --misses_;
    const PageCache::Name name(partition, wanted.key().first, wanted.key().second);
    if (xxh3_64(item.value) != wanted.mapped() || !add(name, item.value)) return false;
    cache(name, item.value);
  }
  return true;
}

void Snapshot::add(const Item& item) {
  if (misses_ > 0) misses_ -= parts_[partition_of(item.key)].missing_keys.erase(item.key);
  items_[item.key] = item;
  bytes_ += item.value.size() + item.rows.size();
}

void Snapshot::note_compacted(PartitionId partition, Revision revision) {
  Revision& compacted = parts_.at(partition).compacted;
  compacted = std::max(compacted, revision);
}

Result<const rows::Page*> Snapshot::add(const PageCache::Name& name, const Bytes& stored) {
  bytes_ += stored.size();
  return &(pages_[name] = TRY(rows::decode_page(stored)));
}

void Snapshot::cache(const PageCache::Name& name, const Bytes& stored) { cache_->put(name, xxh3_64(stored), stored); }

}  // namespace rift::redis
