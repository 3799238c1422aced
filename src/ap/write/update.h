// One write to a key with siblings, a set or a counter: turns the stored state into the next one.
// It has two steps, because a write that is refused must not get a stamp. Used by LocalWriter.
#pragma once

#include "ap/core.h"
#include "causal/state.h"

namespace rift::ap {

inline bool has_context(const Request& request) { return request.operands && !request.operands->context.empty(); }

// Refuses a verb, or an operand, that the keyspace's merge policy does not have.
std::optional<Response> refuse_for_policy(const Request& request, const Core& core);

class Update {
 public:
  // Removes what the write replaces, and checks the limits. Errors: invalid, too_large and
  // overloaded, which refuse the write; corruption.
  static Result<Update> prepare(const Core& core, const Request& request, const Slot& slot);
  // The stamp must be above this time.
  causal::Hlc above() const { return causal::newest_of(state_); }
  // The counter has this request id already. The write changes nothing, but still meets its level.
  bool is_repeated() const { return is_repeated_; }
  // The write deletes a state that this replica cannot read.
  bool deletes_damage() const { return deletes_damage_; }
  // Adds the write. `stamp` is as the stamper has issued it; the envelope has the key's life in it.
  causal::Envelope apply(causal::Stamp stamp);
  Bytes answer() const;  // a counter's value after apply()

 private:
  explicit Update(const Core& core) : core_(&core) {}
  Result<void> replace_siblings(const Request& request);
  void change_set(const Request& request);
  Result<void> increment(const Request& request);
  Result<void> check_size(const causal::State& before) const;
  std::uint64_t life_for(const causal::Stamp& stamp) const;

  const Core* core_;
  causal::State state_;
  std::vector<Bytes> added_;
  std::int64_t delta_ = 0;
  bool is_repeated_ = false;
  bool deletes_damage_ = false;
};

}  // namespace rift::ap
