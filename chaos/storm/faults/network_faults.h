// The faults of a storm that hit the links between nodes, whatever the state of the cluster.
#pragma once

#include "chaos/storm/faults/tools/toolbox.h"

namespace rift::chaos::storm {

void split_network(Toolbox& tools);
void cut_one_way(Toolbox& tools);
void cut_a_shape(Toolbox& tools);
void feign_death(Toolbox& tools);
void slow_links(Toolbox& tools);
void disturb_network(Toolbox& tools);

}  // namespace rift::chaos::storm
