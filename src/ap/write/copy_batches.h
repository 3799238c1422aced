// Collects the copies of clients' writes that one call of the replica sends, so that each peer gets
// them in one message. Part of Writes.
#pragma once

#include <map>

#include "ap/options.h"
#include "wire/ap_messages.h"

namespace rift::ap {

class CopyBatches {
 public:
  explicit CopyBatches(const Options& options) : options_(options) {}

  // A copy is awaited if the level of its write needs other replicas.
  void add(NodeId to, wire::Store store, bool is_awaited, Turn& turn) {
    Batch& batch = batches_[to];
    const std::size_t bytes =
        store.key.size() + store.envelope.payload.size() + store.envelope.context.size() * context_entry_bytes;
    if (batch.bytes + bytes > bytes_max) send(to, batch, turn);  // a larger copy travels alone
    batch.bytes += bytes;
    batch.is_awaited = batch.is_awaited || is_awaited;
    batch.message.stores.push_back(std::move(store));
    const bool takes_batches = options_.batching_members != nullptr && options_.batching_members->contains(to);
    if (!takes_batches || batch.message.stores.size() == wire::stores_max) send(to, batch, turn);
  }
  void flush(Turn& turn) {
    for (auto& [to, batch] : batches_) send(to, batch, turn);
  }

 private:
  static constexpr std::size_t context_entry_bytes = 32;
  static constexpr std::size_t bytes_max = 64 * limits::kibi;
  struct Batch {
    wire::Stores message;
    std::size_t bytes = 0;
    bool is_awaited = false;
  };

  static void send(NodeId to, Batch& batch, Turn& turn) {
    auto& stores = batch.message.stores;
    if (stores.empty()) return;
    Bytes message = stores.size() == 1 ? wire::encode_message(std::move(stores.front()))
                                       : wire::encode_message(wire::Stores{.stores = std::exchange(stores, {})});
    std::exchange(batch.is_awaited, false) ? turn.send(to, env::Lane::data, std::move(message))
                                           : turn.send_soon(to, env::Lane::data, std::move(message));
    stores.clear();
    batch.bytes = 0;
  }

  const Options& options_;
  std::map<NodeId, Batch> batches_;
};

}  // namespace rift::ap
