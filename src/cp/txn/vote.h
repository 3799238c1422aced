// A participant's vote. It does not know which branch the other participants' compares will choose,
// so it tries both, without writing. Whatever could make a step fail shows here, not at the commit.
#pragma once

#include "cp/apply/state.h"

namespace rift::cp {

// `only`: the one branch to try; none: each that may run, as far as one reply holds them.
Result<wire::TxnReply> vote(const wire::TxnRecord& intent, wire::TxnBranch only, State& state, Turn& turn);

}  // namespace rift::cp
