// Loads the pages of row trees from a store, checks their hashes, and keeps them while it lives.
#pragma once

#include <map>
#include <optional>

#include "base/hash.h"
#include "rows/tree.h"

namespace rift::rows {

class StoredPages {
 public:
  using Get = std::function<Result<std::optional<Bytes>>(const std::string& page_name)>;
  // Loads fail with Code::too_large after `bytes_max`. `reread` is tried if a page seems corrupt.
  StoredPages(Get get, std::size_t bytes_max, Get reread = {})
      : get_(std::move(get)), reread_(std::move(reread)), bytes_max_(bytes_max) {}

  // The tree must not outlive this object.
  Tree open(Head head) {
    return {std::move(head), [this](std::uint64_t tree, const Link& link) { return load(tree, link); }};
  }

 private:
  Result<const Page*> load(std::uint64_t tree, const Link& link) {
    if (const auto known = pages_.find({tree, link.id}); known != pages_.end()) return &known->second;
    if (bytes_ > bytes_max_) return fail(Code::too_large, "the operation touches too many pages");
    auto stored = TRY(get_(page_name(tree, link.id)));
    const auto is_sound = [&] { return stored && xxh3_64(*stored) == link.hash; };
    if (!is_sound()) {
      if (reread_) stored = TRY(reread_(page_name(tree, link.id)));
      if (!is_sound()) return fail(Code::corruption, "a page of a collection is missing or corrupt");
    }
    bytes_ += stored->size();
    return &(pages_[{tree, link.id}] = TRY(decode_page(*stored)));
  }

  Get get_;
  Get reread_;
  std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  std::map<std::pair<std::uint64_t, std::uint64_t>, Page> pages_;
};

}  // namespace rift::rows
