// `rift lab --on sim`: serves the page, and runs one simulated cluster for each browser tab.
#pragma once

#include "chaos/lab/sim/session.h"
#include "chaos/lab_host/site.h"

namespace rift::chaos::lab {

Result<Site> open_sim_site(const Session::Options& options, std::uint16_t port);

}  // namespace rift::chaos::lab
