// Which nodes a verb talks to: those of --endpoints or RIFT_ENDPOINTS, else those of a local
// cluster. --via restricts it to one node. One thread at a time: `rift watch` connects on another
// thread, while the main thread waits for signals.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cli/common/cluster_choice.h"
#include "client/client.h"

namespace rift::cli {

struct Target {
  ClusterChoice cluster;
  std::vector<std::string> endpoints;
  std::string via;                      // "n3", "host:port" or a region; empty: any node
  std::string region;                   // empty: that of the first node that answers
  std::optional<std::string> deadline;  // nothing: --deadline is not set
  bool explains = false;
  const std::string* keyspace = nullptr;  // set if the verb has --explain
  // The value of --deadline, or its default.
  Result<Duration> time_limit() const;
  // " --endpoints A,B", or the flag of the local cluster, for the commands that we print.
  std::string flag() const;
  // False if the user has named an address. `rift cluster` and `rift net` are then no valid advice.
  bool is_local() const { return endpoints.empty() && via.find(':') == std::string::npos; }
};

void add_target(Command& command, Target& target);
// For verbs that read or write keys: also adds --explain and --region.
void add_request_target(Command& command, Target& target, const std::string& keyspace);
void add_client_region(Command& command, Target& target);
// add_target() calls this. A command that has --endpoints alone must call it too.
void use_credentials_for(Command& command, const Target& target);
// For verbs that ask all members of the cluster. Their --via only chooses whose map names these.
void add_survey_target(Command& command, Target& target);
// The help of --deadline for verbs that take the flag and have limits of their own.
inline constexpr const char* deadline_without_effect =
    "Ignored by this command: each node has a few seconds to respond";

// A node such as "n3", which need not be a member, or all members of a region. Never empty.
Result<std::vector<NodeId>> nodes_named(const std::string& name, const topology::Catalog& catalog);
// The node of --via alone, or else all that are named. Errors: invalid; unreachable, if none are
// named and the local cluster is down.
Result<std::vector<std::string>> endpoints_of(const Target& target);
// The same list, beginning with the first node that is ready. A node that is not ready may have
// been removed, and the members would then ignore what it forwards.
Result<std::vector<std::string>> admin_endpoints(const Target& target);
Result<std::unique_ptr<Client>> connect(const Target& target);
// The same, but a terminal shows what it is waiting for.
Result<std::unique_ptr<Client>> connect(const Target& target, const Console& console);
// The deadline of an operation that sends or returns up to `bytes`. Adds the time that these bytes
// take on a slow line, unless the user has set --deadline.
Duration deadline_for(const Target& target, std::size_t bytes);
// The node that receives administrative requests: that of --via, which may be down, or the first
// that is ready, or else the first that answers.
Result<std::string> admin_endpoint(const Target& target);

}  // namespace rift::cli
