// The part of ap_messages.h for comparisons, the purge horizon and sampled reads. Earlier releases
// know none of these kinds, and drop them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "causal/version.h"
#include "wire/codec.h"

namespace rift::wire {

// How far the sender has come in this partition; ap/purge/horizon.h explains the four times. The
// sender has all of it on disk, with the data that it describes.
struct Standing {
  std::uint32_t placement = 0;
  causal::Hlc promised{};
  causal::Hlc sealed{};
  causal::Hlc complete{};
  causal::Hlc horizon{};
  bool catching_up = false;
  bool is_filled = false;     // a next owner that has fetched the data of this move
  bool keeps_writes = false;  // no owner, but holds records for the owners
  bool has_wrong_clock = false;
  // After a loss of owners: their remaining number, once the sender has what all of them held.
  std::uint32_t resynced_copies = 0;
  friend bool operator==(const Standing&, const Standing&) = default;
};
void fields(auto& io, Is<Standing> auto& m) {
  io.scalar(1, m.placement);
  io.fixed(2, m.promised);
  io.fixed(3, m.sealed);
  io.fixed(4, m.complete);
  io.fixed(5, m.horizon);
  io.scalar(6, m.catching_up);
  io.scalar(7, m.is_filled);
  io.scalar(8, m.keeps_writes);
  io.scalar(9, m.has_wrong_clock);
  io.scalar(10, m.resynced_copies);
}

// Sent by an owner. Asks for the receiver's standing and sums, and that it promise as much as the
// sender has.
struct SumsQuery {
  static constexpr unsigned kind = 48;
  std::uint64_t token = 0;
  Standing standing{};
  std::vector<std::uint64_t> branches{};  // the sender's sums; empty: it wants the root only
  friend bool operator==(const SumsQuery&, const SumsQuery&) = default;
};
void fields(auto& io, Is<SumsQuery> auto& m) {
  io.scalar(1, m.token);
  io.message(2, m.standing);
  io.packed(3, m.branches);
}

struct SumsReply {
  static constexpr unsigned kind = 49;
  std::uint64_t token = 0;
  Standing standing{};
  bool has_sums = false;   // false: it is no owner, or is still adding them up
  bool has_hints = false;  // for the asking owner
  std::uint64_t root = 0;
  std::vector<std::uint32_t> branches{};  // that differ from those of the query
  std::vector<std::uint64_t> leaves{};    // the sums of all leaves of these branches
  friend bool operator==(const SumsReply&, const SumsReply&) = default;
};
void fields(auto& io, Is<SumsReply> auto& m) {
  io.scalar(1, m.token);
  io.message(2, m.standing);
  io.scalar(3, m.has_sums);
  io.scalar(4, m.has_hints);
  io.fixed(5, m.root);
  io.packed(6, m.branches);
  io.packed(7, m.leaves);
}

constexpr std::size_t pull_keys_max = 512;

// Asks for the records in a range of store keys that the sender lacks.
struct Pull {
  static constexpr unsigned kind = 50;
  std::uint64_t token = 0;
  std::string first{};
  std::string last{};  // excluded
  // Three numbers of 8 bytes for each record that the sender holds there: a hash of token and key,
  // the time of its stamp, and its fingerprint.
  Bytes held{};
  std::uint32_t bytes_max = 0;  // of the copies; a single one may be larger
  friend bool operator==(const Pull&, const Pull&) = default;
};
void fields(auto& io, Is<Pull> auto& m) {
  io.scalar(1, m.token);
  io.required(2, m.first);
  io.required(3, m.last);
  io.bytes(4, m.held);
  io.required(5, m.bytes_max);
}

struct PullReply {
  static constexpr unsigned kind = 51;
  struct Copy {
    Bytes key;
    causal::Envelope envelope;
    friend bool operator==(const Copy&, const Copy&) = default;
  };
  std::uint64_t token = 0;
  Standing standing{};
  std::vector<Copy> copies{};
  std::string next{};                   // the reply covers the range up to here
  std::vector<std::uint32_t> absent{};  // positions in `held` of the keys that were not met
  friend bool operator==(const PullReply&, const PullReply&) = default;
};
void fields(auto& io, Is<PullReply::Copy> auto& m) {
  io.required(1, m.key);
  io.message(2, m.envelope);
}
void fields(auto& io, Is<PullReply> auto& m) {
  io.scalar(1, m.token);
  io.message(2, m.standing);
  io.messages(3, m.copies, pull_keys_max);
  io.required(4, m.next);
  io.packed(5, m.absent);
}

// Asks which versions a read at ONE has missed.
struct Probe {
  static constexpr unsigned kind = 52;
  std::uint64_t token = 0;
  Bytes key;
  causal::Hlc returned{};  // the stamp of the version that was read
  causal::Hlc read_at{};
  friend bool operator==(const Probe&, const Probe&) = default;
};
void fields(auto& io, Is<Probe> auto& m) {
  io.scalar(1, m.token);
  io.required(2, m.key);
  io.fixed(3, m.returned);
  io.fixed(4, m.read_at);
}

struct ProbeReply {
  static constexpr unsigned kind = 53;
  std::uint64_t token = 0;
  std::uint32_t missed = 0;    // versions between the two times of the probe
  causal::Hlc oldest{};        // of these
  bool has_forgotten = false;  // there may have been one, but later writes have replaced it
  friend bool operator==(const ProbeReply&, const ProbeReply&) = default;
};
void fields(auto& io, Is<ProbeReply> auto& m) {
  io.scalar(1, m.token);
  io.scalar(2, m.missed);
  io.fixed(3, m.oldest);
  io.scalar(4, m.has_forgotten);
}

}  // namespace rift::wire
