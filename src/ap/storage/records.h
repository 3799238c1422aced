// The stored versions of one partition, with their sums. A record that does not decode, or whose
// checksum fails, is never returned. It stays in its place (damage.h), and its key is neither
// present nor absent.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "ap/repair/sums.h"
#include "ap/storage/damage.h"
#include "ap/storage/recent_writes.h"
#include "causal/version.h"
#include "replica/turn.h"
#include "wire/keys.h"

namespace rift::ap {

// A key's place in the store and the version there, valid within one Turn.
struct Slot {
  std::string disk_key;
  std::size_t key_bytes = 0;  // the user's key is the end of `disk_key`
  std::optional<causal::Envelope> held;
  bool is_unreadable = false;  // there is a record, but it does not decode
  bool is_in_gap = false;      // there is none, but the store may have dropped it
  bool is_damaged() const { return is_unreadable || is_in_gap; }
  causal::Stamp stamp() const { return held ? held->stamp : causal::Stamp(); }
  ByteView key() const { return ByteView(disk_key).substr(disk_key.size() - key_bytes); }
};

// The result of a merge. `lost`: the discarded version, if the winner's writer had not seen it.
struct Merged {
  bool stored = false;
  std::optional<causal::Envelope> lost;
};

class Records {
 public:
  // Is told of a record that is newly found unreadable. Returns its mark.
  using OnDamage = std::function<Damage::Record(ByteView key, const Error&, Turn&)>;
  Records(PartitionId partition, Generation generation, OnDamage on_damage)
      : partition_(partition),
        generation_(generation),
        on_damage_(std::move(on_damage)),
        sums_(partition, generation),
        damage_(partition) {}

  Result<Slot> load(Turn& turn, ByteView key);
  // Announces that load() will follow for the key of each of `operations`.
  void prefetch(Turn& turn, const auto& operations) const {
    if (operations.size() < 2) return;
    turn.prefetch(env::Table::state_ap, [&] {
      std::vector<std::string> keys;
      keys.reserve(operations.size());
      for (const auto& operation : operations)
        keys.push_back(wire::ap_data_key(partition_, generation_, operation.key));
      return keys;
    });
  }
  struct Page {
    std::vector<env::KeyValue> rows;
    std::string end;  // the page covers the range up to here
  };
  Result<Page> page(Turn& turn, const env::Range& range, std::size_t keys_max) const;
  // Decodes a row of a scan. Code::corruption: not even its key can be parsed.
  Result<Slot> read(Turn& turn, const env::KeyValue& row);
  // Writes `envelope` without a merge: it must win over what the slot holds, or include it. The
  // slot holds it afterwards. Precondition: the slot is not unreadable.
  void store(Turn& turn, Slot& slot, const causal::Envelope& envelope);
  // Removes a record that may be purged, or that a fallback replica has delivered to all owners.
  void erase(Turn& turn, Slot& slot);
  void erase_all(Turn& turn);
  // Empties an unreadable slot, and keeps its bytes elsewhere.
  Result<void> set_aside(Turn& turn, Slot& slot);
  // Writes `envelope` if it wins over what the slot holds. The slot holds the winner afterwards.
  // The same version again changes nothing. Only Core::take() calls this: it also records a lost
  // version in the ledger.
  Merged merge(Turn& turn, Slot& slot, const causal::Envelope& envelope);
  env::Range range() const;
  Sums& sums() { return sums_; }
  const Sums& sums() const { return sums_; }
  Damage& damage() { return damage_; }
  const Damage& damage() const { return damage_; }
  const RecentWrites& recent() const { return recent_; }

 private:
  Result<Slot> decode(Turn& turn, Slot slot, Bytes bytes);

  PartitionId partition_;
  Generation generation_;
  OnDamage on_damage_;
  Sums sums_;
  Damage damage_;
  RecentWrites recent_;
};

bool is_valid_key(ByteView key);
// Whether a peer may have sent this in good faith: the dot names a real node, and the time is one
// that an honest clock can show.
bool plausible(const causal::Stamp& stamp);
bool plausible(const causal::Envelope& envelope);
// Whether a later version would still be plausible.
bool has_room_above(const causal::Stamp& stamp);

Version version_of(const causal::Stamp& stamp);
causal::Stamp stamp_of(const Version& version);  // of an ap keyspace

}  // namespace rift::ap
