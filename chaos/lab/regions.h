// The lab's clusters with regions, and the names of their parts. Pure functions.
#pragma once

#include "chaos/experiment/experiment.h"

namespace rift::chaos::lab {

constexpr std::uint32_t lab_nodes_max = 9;  // more do not fit its picture
constexpr std::uint32_t world_nodes = 9;    // by default

// The regions virginia, frankfurt and sydney, each with a third of at least 3 nodes.
fault::Geography lab_world(std::uint32_t nodes);
// The cluster of a lab without a file: bank and carts on all nodes. The first region leads bank.
Result<experiment::Experiment> default_cluster(std::uint32_t nodes, const fault::Geography& geography);
// The tables of an experiment file; empty without regions.
std::string region_tables(const fault::Geography& geography);
// For clusters of equal size. Ignores the order of regions, nodes and pairs.
bool are_alike(const fault::Geography& a, const fault::Geography& b);

fault::Nodes in_region(fault::Nodes nodes, const std::string& region, const fault::Geography& geography);
// "sydney and n2": the name of a region stands for all its nodes.
std::string listed_by_region(fault::Nodes nodes, const fault::Geography& geography);

}  // namespace rift::chaos::lab
