// The messages between the replicas of an ap partition. A `token` pairs a reply with its request.
// A `placement` is that of the sender's map (topology::Partition). A `digest` tells merged states
// with equal stamps apart; it is 0 under last-writer-wins.
#pragma once

#include <cstdint>
#include <optional>
#include <type_traits>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "causal/version.h"
#include "wire/ap_repair_messages.h"
#include "wire/codec.h"

namespace rift::wire {

// repair: a read has found that the receiver lacks this version. hint, sync: the sender has a hint
// or a bulk hint for it. stand_in: the receiver is a fallback replica. Only write and stand_in may
// be refused for a stamp in the far future. So a write that must supersede such a stamp is sent to
// the owners as a repair.
enum class StoreReason : std::uint8_t { write = 1, repair = 2, hint = 3, sync = 4, stand_in = 5 };
// superseded: the replica holds a newer version, which counts like stored. clock_skew (the stamp is
// far ahead of the replica's clock) and refused (the store is under pressure): nothing was stored.
enum class StoreResult : std::uint8_t { stored = 1, had_it = 2, superseded = 3, clock_skew = 4, refused = 5 };

// A version that the receiver merges into its state.
struct Store {
  static constexpr unsigned kind = 32;
  std::uint64_t token = 0;  // the sender's
  StoreReason reason = StoreReason::write;
  Bytes key;
  causal::Envelope envelope;
  friend bool operator==(const Store&, const Store&) = default;
};
void fields(auto& io, Is<Store> auto& m) {
  io.scalar(1, m.token);
  io.enumeration(2, m.reason);
  io.required(3, m.key);
  io.message(4, m.envelope);
}

struct StoreAck {
  static constexpr unsigned kind = 33;
  std::uint64_t token = 0;
  StoreResult result = StoreResult::stored;
  causal::Stamp winner;  // the version that the replica holds after this
  std::uint32_t placement = 0;
  friend bool operator==(const StoreAck&, const StoreAck&) = default;
};
void fields(auto& io, Is<StoreAck> auto& m) {
  io.scalar(1, m.token);
  io.enumeration(2, m.result);
  io.message(3, m.winner);
  io.scalar(4, m.placement);
}

constexpr std::size_t stores_max = 256;

// Several copies of clients' writes, and their acknowledgements. Since protocol version 6.
struct Stores {
  static constexpr unsigned kind = 54;
  std::vector<Store> stores;
  friend bool operator==(const Stores&, const Stores&) = default;
};
void fields(auto& io, Is<Stores> auto& m) { io.messages(1, m.stores, stores_max); }

struct StoreAcks {
  static constexpr unsigned kind = 55;
  std::vector<StoreAck> acks;
  friend bool operator==(const StoreAcks&, const StoreAcks&) = default;
};
void fields(auto& io, Is<StoreAcks> auto& m) { io.messages(1, m.acks, stores_max); }

// Asks which version of a key the receiver holds.
struct Versions {
  static constexpr unsigned kind = 34;
  std::uint64_t token = 0;
  Bytes key;
  friend bool operator==(const Versions&, const Versions&) = default;
};
void fields(auto& io, Is<Versions> auto& m) {
  io.scalar(1, m.token);
  io.required(2, m.key);
}

struct VersionsReply {
  static constexpr unsigned kind = 35;
  std::uint64_t token = 0;
  bool found = false;  // false: the replica holds no version, not even a delete
  causal::Stamp stamp;
  bool tombstone = false;
  // The replica may lack versions that it held before. So this proves neither that the key is
  // absent nor that the version is the newest.
  bool catching_up = false;
  std::uint32_t placement = 0;
  std::uint64_t digest = 0;
  causal::Hlc purged_to{};       // if not found: all versions up to here are deleted or expired
  bool has_region_data = false;  // it is catching up, but only with other regions
  friend bool operator==(const VersionsReply&, const VersionsReply&) = default;
};
void fields(auto& io, Is<VersionsReply> auto& m) {
  io.scalar(1, m.token);
  io.scalar(2, m.found);
  io.message(3, m.stamp);
  io.scalar(4, m.tombstone);
  io.scalar(5, m.catching_up);
  io.scalar(6, m.placement);
  io.fixed(7, m.digest);
  io.fixed(8, m.purged_to);
  io.scalar(9, m.has_region_data);
}

// Asks for the version itself, with its value.
struct Fetch {
  static constexpr unsigned kind = 36;
  std::uint64_t token = 0;
  Bytes key;
  friend bool operator==(const Fetch&, const Fetch&) = default;
};
void fields(auto& io, Is<Fetch> auto& m) {
  io.scalar(1, m.token);
  io.required(2, m.key);
}

struct FetchReply {
  static constexpr unsigned kind = 37;
  std::uint64_t token = 0;
  bool found = false;
  causal::Envelope envelope;
  bool catching_up = false;  // as in VersionsReply
  friend bool operator==(const FetchReply&, const FetchReply&) = default;
};
// `found` has no number: it tells whether the envelope is present. message() cannot express that,
// because it refuses an absent envelope, whose kind would be 0.
template <class Io, Is<FetchReply> M>
void fields(Io& io, M& m) {
  io.scalar(1, m.token);
  std::optional<causal::Envelope> envelope;
  if (m.found) envelope = m.envelope;
  io.maybe_message(2, envelope);
  if constexpr (!std::is_const_v<M>) {
    m.found = envelope.has_value();
    m.envelope = envelope.value_or(causal::Envelope());
  }
  io.scalar(3, m.catching_up);
}

constexpr std::size_t hint_offer_keys_max = 256;

// Hint delivery: the sender offers versions, and then sends only what the target lacks.
struct HintOffer {
  static constexpr unsigned kind = 38;
  std::uint64_t token = 0;
  struct Item {
    Bytes key;
    causal::Stamp stamp;
    std::uint64_t digest = 0;
    friend bool operator==(const Item&, const Item&) = default;
  };
  std::vector<Item> items;
  // The sender will delete these versions. So the target also wants an older one that the writer of
  // its own had not seen, to record the loss.
  bool is_parting = false;
  friend bool operator==(const HintOffer&, const HintOffer&) = default;
};
void fields(auto& io, Is<HintOffer::Item> auto& m) {
  io.required(1, m.key);
  io.message(2, m.stamp);
  io.fixed(3, m.digest);
}
void fields(auto& io, Is<HintOffer> auto& m) {
  io.scalar(1, m.token);
  io.messages(2, m.items, hint_offer_keys_max);
  io.scalar(3, m.is_parting);
}

struct HintWant {
  static constexpr unsigned kind = 39;
  std::uint64_t token = 0;
  // Positions in the offer. The target holds the other versions durably.
  std::vector<std::uint32_t> wanted;
  friend bool operator==(const HintWant&, const HintWant&) = default;
};
void fields(auto& io, Is<HintWant> auto& m) {
  io.scalar(1, m.token);
  io.packed(2, m.wanted);
}

// Sent by an owner whose disk may lack writes that other owners hold. The receiver must deliver
// every version above `since` to it.
struct Resync {
  static constexpr unsigned kind = 40;
  std::uint64_t token = 0;
  causal::Hlc since;
  friend bool operator==(const Resync&, const Resync&) = default;
};
void fields(auto& io, Is<Resync> auto& m) {
  io.scalar(1, m.token);
  io.fixed(2, m.since);
}

// The reply to a Resync: the replying owner has a durable bulk hint for the asking one.
struct ResyncAck {
  static constexpr unsigned kind = 41;
  std::uint64_t token = 0;
  friend bool operator==(const ResyncAck&, const ResyncAck&) = default;
};
void fields(auto& io, Is<ResyncAck> auto& m) { io.scalar(1, m.token); }

// A later reply: those were all versions, and the asking owner has acknowledged each as durable. So
// it no longer waits for the replying one.
struct ResyncDone {
  static constexpr unsigned kind = 44;
  std::uint64_t token = 0;         // of the Resync
  causal::Hlc horizon{};           // the asking owner may still hold values purged up to here
  bool lacks_region_data = false;  // the sender had not caught up with its own region
  friend bool operator==(const ResyncDone&, const ResyncDone&) = default;
};
void fields(auto& io, Is<ResyncDone> auto& m) {
  io.scalar(1, m.token);
  io.fixed(2, m.horizon);
  io.scalar(3, m.lacks_region_data);
}

using ApMessage =
    std::variant<Store, StoreAck, Versions, VersionsReply, Fetch, FetchReply, HintOffer, HintWant, Resync, ResyncAck,
                 ResyncDone, SumsQuery, SumsReply, Pull, PullReply, Probe, ProbeReply, Stores, StoreAcks>;
Bytes encode_message(const ApMessage& message);

}  // namespace rift::wire
