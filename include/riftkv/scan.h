// A scan reads a range page by page, over all partitions. cp: in the order of the keys.
// ap: in the order of their hashes. The pages do not form a snapshot.
#pragma once

#include <cstddef>
#include <iterator>
#include <memory>
#include <vector>

#include "riftkv/answer.h"

namespace riftkv {

namespace detail {
struct Scanning;
}

// For one thread at a time. Copies share their progress.
class [[nodiscard]] Scan {
 public:
  bool is_over() const;
  // The last page may be empty. After a page that was not done, the next call asks for it again.
  Answer<std::vector<Item>> next_page() const { return async_next_page().wait(); }
  Call<std::vector<Item>> async_next_page() const;

  // For a loop over the items. If a page is not done, the loop throws Failure instead of ending
  // early.
  class Iterator;
  Iterator begin() const;
  std::default_sentinel_t end() const { return {}; }

 private:
  friend class Keyspace;
  Scan(std::shared_ptr<detail::Core> core, std::shared_ptr<detail::Scanning> state)
      : core_(std::move(core)), state_(std::move(state)) {}

  std::shared_ptr<detail::Core> core_;
  std::shared_ptr<detail::Scanning> state_;
};

class Scan::Iterator {
 public:
  using value_type = Item;
  using difference_type = std::ptrdiff_t;

  explicit Iterator(Scan scan) : scan_(std::move(scan)) { fill(); }
  const Item& operator*() const { return page_.at(at_); }
  const Item* operator->() const { return &**this; }
  Iterator& operator++() {
    ++at_;
    fill();
    return *this;
  }
  void operator++(int) { ++*this; }
  bool operator==(std::default_sentinel_t) const { return at_ >= page_.size(); }

 private:
  void fill() {
    for (; at_ >= page_.size() && !scan_.is_over(); at_ = 0) page_ = *scan_.next_page();
  }

  Scan scan_;
  std::vector<Item> page_;
  std::size_t at_ = 0;
};

inline Scan::Iterator Scan::begin() const { return Iterator(*this); }

}  // namespace riftkv
