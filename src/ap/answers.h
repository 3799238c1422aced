// Answers the messages of the partition's other replicas: stores copies that win, reports
// versions, and returns values. Runs on owners and on fallback replicas. Part of ApReplica.
//
// A reply that lets the sender count or delete something must describe durable state. So it waits
// for the disk if a write of the key may not be durable here yet; otherwise it leaves at once.
// With durability `none`, acknowledgements of writes do not wait. Those that let the sender
// remove a hint always do.
#pragma once

#include "ap/core.h"
#include "wire/ap_messages.h"

namespace rift::ap {

class Answers {
 public:
  explicit Answers(Core& core) : core_(core) {}

  // Returns true if the copy was stored here. The caller must then call
  // HintBook::hint_other_owners().
  Result<bool> on_store(const wire::Store& store, Turn& turn);
  // Acknowledges in one message what on_store() has taken since the last call.
  void send_acks(NodeId to, Turn& turn);
  Result<void> on_versions(NodeId from, const wire::Versions& versions, Turn& turn);
  Result<void> on_fetch(NodeId from, const wire::Fetch& fetch, Turn& turn);
  Result<void> on_offer(NodeId from, const wire::HintOffer& offer, Turn& turn);

 private:
  bool overwrites_damage(const wire::Store& store) const;
  // Returns the reason to refuse the copy, if there is one, before it is merged with the stored
  // record. Also moves this node's clock up to the copy's stamp, as Core::take() requires.
  std::optional<wire::StoreResult> obstacle(const wire::Store& store, const Slot& slot, Turn& turn);
  bool lacks(const Slot& slot, const wire::HintOffer::Item& item, const wire::HintOffer& offer) const;
  void answer(NodeId to, bool wait_for_disk, const wire::ApMessage& message, Turn& turn);

  Core& core_;
  std::vector<wire::StoreAck> acks_;
  bool acks_wait_ = false;  // for the disk
};

}  // namespace rift::ap
