// Checks what must hold at the end of a simulated run. A violation appends a sentence to
// `failures`; after the first, others may be left out. A cp keyspace must be linearizable, must
// have lost no acknowledged write, and its replicas must be equal. In an ap keyspace every owner
// must hold each acknowledged write or a newer version of its key, and no write may be lost
// silently (losses.h). The versions of both must obey the rules in versions.h, and their reads
// those in chaos/check/visibility.h. Reads with a maximum staleness need not be linearizable.
#pragma once

#include <string>
#include <vector>

#include "chaos/check/history.h"
#include "chaos/run/sim_store.h"
#include "chaos/sim/cluster.h"

namespace rift::chaos::run {

// Whether a fallback replica on a running node still holds writes for the owners (ap, level ANY).
bool has_fallback(sim::Cluster& cluster, const std::string& keyspace);

// Returns why the keyspace has not converged: a fallback replica that still holds writes, an owner
// that cannot be inspected, or the first key whose owners differ, with the version of each. Returns
// an empty text if it has: all owners hold the same version of every key, with the same value.
std::string find_disagreement(sim::Cluster& cluster, const std::string& keyspace);
bool has_converged(sim::Cluster& cluster, const std::string& keyspace);

struct ApOptions {
  // Throughout the run. Otherwise LOCAL_MAJORITY promises only what ONE does.
  bool has_two_replicas_per_region = false;
};

// Call these two when the owners have had time to agree: an owner that is still behind counts as a
// violation. `answers` covers all keyspaces.
void judge_cp(sim::Cluster& cluster, const std::string& keyspace, const check::History& history,
              const std::vector<Answered>& answers, std::vector<std::string>& failures);
void judge_ap(sim::Cluster& cluster, const std::string& keyspace, const check::History& history, const SimStore& store,
              std::vector<std::string>& failures, const ApOptions& options = {});
// A round of a shard may step over a bounded number of erased rows only: the work of a round must
// not grow with the history of the store.
void judge_steps(sim::Cluster& cluster, std::vector<std::string>& failures);
// Clients with tokens must read their own earlier reads and writes, whichever nodes they use (ap).
void judge_sessions(const std::string& keyspace, const check::History& history, std::vector<std::string>& failures);

}  // namespace rift::chaos::run
