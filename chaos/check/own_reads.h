// The final state of keys that only a program's own history names. The store may keep such data
// under any name, so its dump says nothing about them. Pure function.
#pragma once

#include <set>

#include "chaos/check/verdict.h"

namespace rift::chaos::check {

// Takes the final value of each of `keys` from its final read: the last one, if that began after
// the last fault, after each acknowledged write had ended, and after each other write had begun.
// Unless reads are fresh, one that lacks a recent write does not count. A key without a final read
// goes into `unread_keys`, unless RiftKV's replicas have a key of that name. Drops the stored keys
// that no operation names.
void end_with_own_reads(const std::set<std::string>& keys, bool are_reads_fresh, Evidence& evidence);

}  // namespace rift::chaos::check
