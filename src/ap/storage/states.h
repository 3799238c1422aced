// Versions of keyspaces with siblings, sets or counters: envelopes whose payload is a
// causal::State. Their stamps do not order them. Two of them are merged, and the result has the
// larger stamp. Pure functions, used by the parts of one ap replica.
#pragma once

#include "causal/state.h"
#include "kv/request.h"
#include "topology/catalog.h"

namespace rift::ap {

// Siblings and sets without entries become a tombstone, so that they can be purged.
causal::Envelope envelope_of(const causal::State& state, const causal::Stamp& stamp, topology::Merge policy);

struct MergedState {
  causal::Envelope envelope;
  // The oldest entries, if all together would not fit into one message.
  std::vector<causal::State::Entry> dropped;
};
// `a` is from a copy that holds every write up to `a_settled`. So if it lacks such an entry of `b`,
// that entry was removed, even if the tombstone is purged and the key was written again.
Result<MergedState> merge_states(const causal::Envelope& a, const causal::Envelope& b, topology::Merge policy,
                                 causal::Hlc a_settled = {});
// Removes the entries up to `horizon`, because an owner has purged the key since.
Result<causal::Envelope> without_purged(const causal::Envelope& envelope, causal::Hlc horizon, topology::Merge policy);

// Whether a version that a peer has sent is of the kind that the policy needs, and well-formed.
bool fits(const causal::Envelope& envelope, topology::Merge policy);
// Whether `held` is the version `seen`, has replaced it, or has merged it.
bool includes(const std::optional<causal::Envelope>& held, const causal::Stamp& seen);

// Names the key that a context belongs to.
struct ContextOwner {
  PartitionId partition;
  ByteView key;
};
// What a client reads. Leaves `item.key` as it is.
Result<void> fill_item(Item& item, const causal::Envelope& envelope, topology::Merge policy, const ContextOwner& owner);
// Errors: invalid, if a read of this key has not given out the context.
Result<causal::State> open_context(const Bytes& context, const ContextOwner& owner);

}  // namespace rift::ap
