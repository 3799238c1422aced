// What to try after an operation on one key has failed. Main thread only.
#pragma once

#include <string>

#include "cli/common/target.h"

namespace rift::cli {

struct QualifiedKey {
  std::string keyspace;
  std::string key;
};
// Completes the reason and the hint of a failed reply. It keeps the node's hint, and gives a
// default one only if the node has none. The hint stays empty if nothing would help.
void add_advice(const Target& target, const Client& client, const QualifiedKey& key, Answer& reply);

// Adds the command that fits to the hint of a write, if the keyspace has refused it because its
// merge policy has no such verb.
void add_fitting_verb(const Target& target, const Client& client, const caller::Operation& write, Answer& reply);

// What to append to the reason of a failure. Empty unless `code` says that `keyspace` does not
// exist, and another has a similar name.
std::string keyspace_suggestion(const Client& client, const std::string& keyspace, Code code);

// Advice for the case that no node answers: how to start a local cluster, or to reach another one.
std::string try_cluster(const Target& target);
// `hint`, preceded by the command that restarts or resumes the node of --via if the local
// supervisor has stopped or paused it.
std::string with_remedy(const Target& target, const std::string& hint);
// Why no client could be made. A flag that makes no sense is a usage error.
Output connect_refusal(const Target& target, const Error& error);

}  // namespace rift::cli
