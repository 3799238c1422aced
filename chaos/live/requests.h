// Answers the requests on the control socket of a local cluster (docs/reference/control.md). Called
// by the thread of that socket.
#pragma once

#include <string>

#include "chaos/live/network.h"
#include "cluster/supervisor.h"

namespace rift::chaos::live {

struct Answered {
  std::string line;
  bool has_changed_nodes = false;  // processes may have started or ended
  bool must_end = false;           // the request asked for the end of the cluster
};
Answered answer_request(const std::string& line, cluster::Supervisor& supervisor, Network& network);

}  // namespace rift::chaos::live
