// Tells whether finding no loss is evidence of durability. Pure functions.
#pragma once

#include "chaos/check/verdict.h"

namespace rift::chaos::check {

// Whether a fault could have erased all data without a trace: writes had been acknowledged before
// it, but each of them was later replaced or removed. `order` is that of the registers; if they
// have one, it suffices that a read returned such a write after the fault began. `evidence` must
// have a final state.
bool may_hide_losses(const Evidence& evidence, Linearizable order);

}  // namespace rift::chaos::check
