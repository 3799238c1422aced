// Formats a node's status as Prometheus text and as JSON. Metric names start with rift_ and use
// base units. Labels never contain keys of the store.
#pragma once

#include <string>
#include <string_view>

#include "kv/admin.h"

namespace rift::server {

std::string metrics_text(const NodeStatus& status, const topology::Catalog& map = {});
// In the schema rift.node_status/1, where 64-bit numbers are strings.
std::string status_json(const NodeStatus& status);
// The name of the reason in labels and in JSON.
std::string_view name_of(Holdup::Why why);

}  // namespace rift::server
