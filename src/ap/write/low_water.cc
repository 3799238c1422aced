#include "ap/write/low_water.h"

#include <algorithm>
#include <string_view>

#include "base/assert.h"
#include "wire/keys.h"

namespace rift::ap {
namespace {

// remove_ap_replica() in node/map/replica_factory.cc deletes this record by name.
constexpr std::string_view low_water_name = "all_acked";

}  // namespace

Result<void> LowWater::open(Turn& turn) {
  const auto saved = TRY(turn.get(env::Table::meta, wire::partition_meta_key(core_.options.partition, low_water_name)));
  if (saved) saved_ = causal::Hlc(TRY(wire::decode_u64(*saved)));
  // The low-water stamp may come from a peer's clock and exceed this node's clock ceiling. A write
  // stamped below it would get no hint after the next crash.
  core_.options.stamper->keep_above(saved_);
  return {};
}

// Bare wall clocks may have stamped later writes below the low-water stamp. With durability
// `none` the stamp does not tell what was lost. Both cases need everything.
causal::Hlc LowWater::unsure_since() const {
  const bool tells = !core_.placement.keyspace().wall_clock && core_.placement.durable();
  return tells ? saved_ : causal::Hlc();
}

void LowWater::save(Turn& turn) {
  if (!lags()) return;
  due_ = turn.now().steady + core_.options.timers.low_water_interval;
  const causal::Hlc reached = writes_.low_water();
  if (reached <= saved_) return;
  saved_ = reached;
  turn.put(env::Table::meta, wire::partition_meta_key(core_.options.partition, low_water_name),
           wire::encode_u64(saved_.bits()));
}

void LowWater::save_if_due(Turn& turn) {
  if (turn.now().steady >= due_) save(turn);
}

Time LowWater::next(Time now) const { return lags() ? std::max(due_, now + Deadlines::grid) : Time::max(); }

void LowWater::check_invariants() const { ASSERT(saved_ <= core_.options.stamper->latest()); }

}  // namespace rift::ap
