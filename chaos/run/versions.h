// Checks the versions in clients' answers. Every write has a value of its own, and each value one
// version for ever; a second one would mean that the write was carried out twice. A node never
// reuses a dot (the node, incarnation and sequence that identify an ap write) and never stamps
// below an earlier stamp of the same disk, except beyond the drift limit
// (Answered::is_beyond_drift). Majority reads of a key never go back. Pure functions, called after
// a run.
#pragma once

#include <string>
#include <vector>

#include "chaos/run/sim_store.h"

namespace rift::chaos::run {

// Orders the versions of an ap keyspace.
bool is_older(const Version& a, const Version& b);

// `held` is what the replicas hold at the end, in the form of reads.
void judge_one_version_per_value(const std::vector<Answered>& answers, const std::vector<Answered>& held,
                                 std::vector<std::string>& failures);
// This function and the next one judge the answers of one ap keyspace. There, a deleted key has a
// version too, that of the delete.
void judge_stamps(const std::vector<Answered>& answers, std::vector<std::string>& failures);
// For reads and writes of one key at MAJORITY, EACH_MAJORITY or ALL: a read never returns an older
// version than one that was answered before the read began.
void judge_quorums(const std::vector<Answered>& answers, std::vector<std::string>& failures);

}  // namespace rift::chaos::run
