// Decides what an answer means for its operation: whether it ends, or may be sent again, and where.
// Pure functions; used by Caller only.
#pragma once

#include <string>

#include "kv/request.h"

namespace rift::caller {

// What a second copy of the operation could do.
enum class Nature : std::uint8_t {
  read,          // nothing
  resolve,       // nothing: it asks for an outcome, or forbids the unexecuted write again
  deduplicated,  // nothing: a cp write whose operation id is in the dedup window
  counted,       // nothing: an increment of an ap counter, which remembers its request id
  // Take effect twice: a cp write without an operation id, or any other ap write, whose second
  // copy would get a new version.
  plain,
};

enum class Next : std::uint8_t {
  finish,     // this answer ends the operation
  redirect,   // send to the leader, at once if the answer names it
  back_off,   // send again a little later
  elsewhere,  // ask the other nodes; if none of them can serve it either, this answer ends it
  reload,     // the client's map or the node's is stale: fetch the map, then route again
  renew,      // the dedup window is gone and nothing was executed: continue with a new client id
};

// True if the answer settles the outcome of the operation, whatever happened to its earlier copies.
bool is_conclusive(Nature nature, const Response& response);

// True if the node cannot answer for now. Ask another node; the address may also have changed.
bool is_absent(Code code);

Next judge(Nature nature, const Response& response);

// The answer to an operation that the client refuses without asking a node. The outcome of a
// resolve, which is that of the write asked about, is still unknown then.
Response refuse_unasked(RequestId id, Verb verb, Code code, std::string why);

}  // namespace rift::caller
