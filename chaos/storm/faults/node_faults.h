// The faults of a storm that hit processes and their disks, whatever the state of the cluster.
#pragma once

#include "chaos/storm/faults/tools/toolbox.h"

namespace rift::chaos::storm {

void crash_a_node(Toolbox& tools, Crashes::Kind kind);
void crash_inside_a_round(Toolbox& tools);
void stop_a_node(Toolbox& tools);
void lose_all_power(Toolbox& tools);
void pause_a_node(Toolbox& tools);
void disturb_election(Toolbox& tools);

void stall_disk(Toolbox& tools);
void press_stores(Toolbox& tools);
void relieve_store(Toolbox& tools, NodeId id);  // ends press_stores()
// Only with Extra::slow_syncs.
void slow_all_syncs(Toolbox& tools);

}  // namespace rift::chaos::storm
