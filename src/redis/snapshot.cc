#include "redis/snapshot.h"

#include "base/hash.h"
#include "kv/bulk.h"

namespace rift::redis {

const Item* Snapshot::find(const Bytes& key) {
  if (const auto found = items_.find(key); found != items_.end()) return &found->second;
  if (missing_keys_.insert(key).second) bytes_ += key.size() + sizeof(Item);
  return nullptr;
}

Result<const rows::Page*> Snapshot::page(std::uint64_t tree, const rows::Link& link) {
  const PageId id(tree, link.id);
  if (const auto found = pages_.find(id); found != pages_.end()) return &found->second;
  const Bytes* cached = cache_ != nullptr ? cache_->find({partition_, tree, link.id}, link.hash) : nullptr;
  if (cached != nullptr && !is_too_large()) return add(id, *cached);
  missing_pages_[id] = link.hash;
  return fail(Code::not_ready, "not read yet");
}

// The first stalls only descend the tree.
std::size_t Snapshot::rows_to_read_ahead() {
  constexpr std::size_t descents = 3;
  return ++stalls_ > descents ? 2 * pages_.size() : 0;
}

std::vector<Step> Snapshot::next_steps(const Bytes& any_key) const {
  std::vector<Step> steps;
  std::size_t bytes = 0;
  const auto fits = [&](Step step) {
    bytes += bulk_size(step);
    if (steps.size() == limits::batch_ops_max || bytes > limits::bulk_bytes_max) return false;
    steps.push_back(std::move(step));
    return true;
  };
  for (const Bytes& key : missing_keys_) {
    if (!fits({.key = key})) return steps;
  }
  for (const auto& [id, hash] : missing_pages_) {
    if (!fits({.key = any_key, .rows = rows::page_name(id.first, id.second)})) return steps;
  }
  return steps;
}

bool Snapshot::take(const Results& results) {
  if (!revision_) revision_ = results.revision;
  for (const Item& item : results.items) {
    if (!item.key.empty()) {
      const Revision changed = item.version.modify_revision;  // zero: not even a tombstone
      if ((changed != Revision() ? changed : results.compacted) > *revision_) return false;
      add(item);
      continue;
    }
    if (missing_pages_.empty()) return false;
    const auto wanted = missing_pages_.extract(missing_pages_.begin());
    if (xxh3_64(item.value) != wanted.mapped() || !add(wanted.key(), item.value)) return false;
    cache(wanted.key().first, wanted.key().second, item.value);
  }
  return true;
}

void Snapshot::add(const Item& item) {
  missing_keys_.erase(item.key);
  items_[item.key] = item;
  bytes_ += item.value.size() + item.rows.size();
}

Result<const rows::Page*> Snapshot::add(PageId id, const Bytes& stored) {
  bytes_ += stored.size();
  return &(pages_[id] = TRY(rows::decode_page(stored)));
}

void Snapshot::cache(std::uint64_t tree, std::uint64_t id, const Bytes& stored) {
  cache_->put({partition_, tree, id}, xxh3_64(stored), stored);
}

}  // namespace rift::redis
