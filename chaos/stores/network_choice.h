// Chooses between packets and proxies for runs on real processes.
#pragma once

#include <span>

#include "chaos/stores/plan.h"

namespace rift::chaos::stores {

// Sets the network of each plan. If one gets packets, this process enters a private network for
// good (chaos/live/namespaces.h). So call it once, before starting any thread.
void choose_networks(std::span<Plan> plans);

// Why the recipe cannot run on this network; empty if it can.
std::string why_not_on(const NetworkChoice& network, const Recipe& recipe);

}  // namespace rift::chaos::stores
