// What waits for one replica until its next round: its requests, or the messages of its peers. The
// inboxes of a shard are bounded together. Used by ShardLoop only.
#pragma once

#include <iterator>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "env/network.h"
#include "kv/request.h"
#include "replica/turn.h"

namespace rift::node {

// Messages of all peers together. Their bytes are bounded like those of requests.
constexpr std::size_t inbox_messages_max = std::size_t{256} * 1024;
// The most requests, and the most messages, that one round hands to one replica. A full inbox must
// not keep heartbeats waiting for an election timeout.
constexpr std::size_t round_items_max = 4096;

struct PeerMessage {
  NodeId from;
  env::Lane lane = env::Lane::data;
  Bytes message;
  std::optional<Mark> mark{};  // set: no message, but an answer to Turn::when_durable()
};
inline std::size_t footprint(const PeerMessage& message) { return message.message.size(); }

// How much waits in all inboxes of one kind together.
struct InboxLoad {
  std::size_t items_max = 0;
  std::size_t items = 0;
  std::size_t bytes = 0;
  bool is_full() const { return items >= items_max || bytes >= limits::shard_inbox_bytes_max; }
};

template <class T>
class Inbox {
 public:
  explicit Inbox(InboxLoad& load) : load_(load) {}
  ~Inbox() { uncount(items_); }
  Inbox(const Inbox&) = delete;
  Inbox& operator=(const Inbox&) = delete;

  bool empty() const { return items_.empty(); }
  // Adds the item even if the load is full: the caller checks that, where an item may be dropped.
  void add(T item) {
    count(item);
    items_.push_back(std::move(item));
  }
  // Takes out what one round hands to the replica. The rest waits for the next one.
  std::vector<T> take() {
    std::vector<T> rest;
    if (items_.size() > round_items_max) {
      const auto first = items_.begin() + static_cast<std::ptrdiff_t>(round_items_max);
      rest.assign(std::make_move_iterator(first), std::make_move_iterator(items_.end()));
      items_.erase(first, items_.end());
    }
    uncount(items_);
    return std::exchange(items_, std::move(rest));
  }
  // Takes back what the round has not handed to the replica. It comes first in the next one.
  void put_back(std::span<T> items) {
    for (const T& item : items) count(item);
    items_.insert(items_.begin(), std::make_move_iterator(items.begin()), std::make_move_iterator(items.end()));
  }
  template <class Predicate>
  void drop_if(Predicate predicate) {
    std::erase_if(items_, [&](const T& item) {
      if (!predicate(item)) return false;
      uncount({&item, 1});
      return true;
    });
  }

 private:
  void count(const T& item) {
    ++load_.items;
    load_.bytes += footprint(item);
  }
  void uncount(std::span<const T> items) {
    load_.items -= items.size();
    for (const T& item : items) load_.bytes -= footprint(item);
  }

  InboxLoad& load_;
  std::vector<T> items_;
};

}  // namespace rift::node
