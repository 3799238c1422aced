// What a run has tested, and under which conditions. All sentences are printable, and empty
// if there is nothing to tell. Internal to chaos/report.
#pragma once

#include <string>
#include <vector>

#include "chaos/report/story.h"

namespace rift::chaos::report {

std::string_view meaning_of(check::NetworkKind network);  // one sentence
// The network, what it means, and why it replaced packets.
std::string tell_network(const check::Subject& subject);
// The same for a terminal, without the details of TCP.
std::string tell_network_briefly(const check::Subject& subject);
std::string tell_version(const Story& story);  // with the failure timeout
std::string tell_doubt(const Story& story);    // the warning about a busy machine
// All of these, and the settings.
std::vector<std::string> tell_conditions(const Story& story);

// The measured time in which at least one fault lasted.
Duration fault_time(const Story& story);
std::string tell_fault_time(const Story& story);  // "cut for 45.0 s", "no fault"

}  // namespace rift::chaos::report
