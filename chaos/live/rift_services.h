// Runs the user's services beside a local RiftKV cluster. Each instance reaches its node by a link
// of its own, at the placeholders of docs/guides/test-your-program.md. Its requests are unrecorded.
#pragma once

#include "chaos/live/local_cluster.h"
#include "chaos/live/service_host.h"

namespace rift::chaos::live {

// `cluster` must outlive the result. The logs go into `folder`.
Result<std::unique_ptr<ServiceHost>> host_services(const experiment::Experiment& experiment, LocalCluster& cluster,
                                                   const std::string& folder);

}  // namespace rift::chaos::live
