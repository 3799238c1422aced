// The position of a watch: for each partition, the last revision that was delivered. Programs keep
// its text to go on after a restart. Nodes and the SDKs write the same text: "3:120,4:77".
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/result.h"

namespace rift {

using WatchPosition = std::map<PartitionId, Revision>;

std::string position_text(const WatchPosition& position);
// An empty text is an empty position. Errors: invalid.
Result<WatchPosition> parse_watch_position(std::string_view text);

}  // namespace rift
