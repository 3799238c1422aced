// Ports of a local cluster on 127.0.0.1: finds free ones for a new plan, and replaces those that
// another program took while the cluster was down. Blocking system calls; any thread.
#pragma once

#include <string>
#include <vector>

#include "cluster/descriptor.h"
#include "cluster/plan.h"

namespace rift::cluster {

// Returns free ports outside the range from which the kernel takes ports for outgoing connections.
// Returns fewer than `count` if there are no more. For a minute, no other call returns them.
std::vector<unsigned> free_ports(std::size_t count);

// Keeps other clusters from the ports of a node while the result lives. The sockets do not listen,
// so the node can. Call it before the node starts. A port that another program has is left out.
std::vector<Descriptor> hold_ports(const NodePlan& node);

// Describes the ports of a stopped node that other programs use, one line each: "127.0.0.1:20001,
// where it serves clients, is taken by python3 (pid 4242)".
std::vector<std::string> taken_ports(const NodePlan& node);

// Whether the ports for clients may change. Programs may have them configured; nodes learn each
// other's addresses from the cluster.
enum class ClientPorts : std::uint8_t { stay, move };

// Replaces the ports in `plan` that other programs have taken, and describes the changes. No node
// of the plan may run. Errors: not_ready, if a port for clients is taken and must stay.
Result<std::vector<std::string>> replace_taken_ports(Plan& plan, ClientPorts clients);

}  // namespace rift::cluster
