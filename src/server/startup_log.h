// The first lines of a node's log: what it has taken from the environment, and how much memory and
// how many open files it may use.
#pragma once

#include "base/log.h"
#include "server/config.h"

namespace rift::server {

void log_startup(const Config& config, Log& log);

}  // namespace rift::server
