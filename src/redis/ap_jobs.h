// Runs commands in ap keyspaces. All reads work. A write works if it is one write of the keyspace's
// merge policy. One that would read a value and write it back is refused: two sides of a split
// could both do it, and neither client would learn that.
#pragma once

#include "redis/job.h"
#include "redis/store_calls.h"
#include "topology/catalog.h"

namespace rift::redis {

// The error for what needs agreement. `what` is a command's name, or a phrase.
Error needs_agreement(const std::string& what, const topology::Keyspace& keyspace);
// The error says why the command does not work in this keyspace, and where it does.
Result<void> check_for_ap(const Invocation& invocation, const topology::Keyspace& keyspace);

// Precondition: the job is one invocation, which check_for_ap() has accepted.
void run_on_ap(Job job, const topology::Keyspace& keyspace, StoreCalls& store, Rng& random);

}  // namespace rift::redis
