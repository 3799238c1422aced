// Nodes detect by pings that others are gone, so for about two seconds after a cut they still
// report a whole cluster. The verbs that show what nodes report about each other wait here first.
// Main thread only.
#pragma once

#include <string>
#include <vector>

#include "health/survey.h"

namespace rift::cli {

// Waits until each node's knowledge of the others is newer than this call: a third of a second in a
// healthy cluster, at most three seconds, and one more for each node that does not answer. Returns
// all endpoints, newest cluster map first, because a node that is cut off has an old one. Silent
// nodes come last: they may only be slow.
std::vector<std::string> await_fresh_view(const std::vector<std::string>& endpoints);

// The state of all members, from pings and syncs that are newer than this call.
Result<health::Survey> fresh_survey(const std::vector<std::string>& endpoints);

}  // namespace rift::cli
