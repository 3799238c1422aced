// Turns the dumps of another store's nodes into evidence for the judge. Pure.
#pragma once

#include "chaos/experiment/system.h"
#include "chaos/stores/protocol.h"

namespace rift::chaos::stores {

using Dumps = std::map<NodeId, Reply>;

// Empty if every node has answered, and all hold the same.
std::string why_dumps_differ(const Dumps& dumps);

// The final state is the dump that lacks the most acknowledged writes. If the dumps differ, a note
// says what each node lacks. `are_replicas` is false if they only hold what clients have read.
void add_final_state(const Dumps& dumps, bool are_replicas, const experiment::Inquiry& inquiry,
                     check::Evidence& evidence, check::RowFacts& facts);

}  // namespace rift::chaos::stores
