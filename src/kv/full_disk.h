// What holds on a full disk for both modes: how much data of other nodes still fits, and the text
// of refusals, which `rift status` uses too.
#pragma once

#include <cstddef>
#include <string>

#include "base/ids.h"
#include "base/limits.h"
#include "env/storage.h"

namespace rift {

// The store takes a batch as a whole or not at all. On a full disk the batch must fit into what
// the store has reserved for its log, so messages of peers may not make it larger than this.
constexpr std::size_t full_disk_batch_bytes_max = 2 * limits::mebi;

// The same limit for messages that bring data. It falls with the free space: other nodes have room
// and go on writing, which uses up this node's reserve. Data is refused while there is still room
// for votes and for deletes: a batch that never fits would end this node's part in all of its
// groups.
std::size_t room_for_peers(const env::Space& disk);

std::string describe_full_disk(NodeId node, const env::Space& space);
inline constexpr const char* full_disk_hint = "delete keys (deletes are still accepted), or free disk space";

}  // namespace rift
