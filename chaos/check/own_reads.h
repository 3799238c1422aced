// The final state of keys that only a program's own history names. The store may keep such data
// under any name, so its dump says nothing about them. Pure function.
#pragma once

#include <set>

#include "chaos/check/verdict.h"

namespace rift::chaos::check {

// Takes the final value of each of `keys` from its final read: the last one, if that began after
// the last fault, after each acknowledged write had ended, and after each other write had begun. A
// key without one goes into `unread_keys`. Only if RiftKV's replicas have a key of that name, they
// decide. Drops the stored keys that no operation names.
void end_with_own_reads(const std::set<std::string>& keys, Evidence& evidence);

}  // namespace rift::chaos::check
