// Translates one Redis command and its reply into operations of a history. Pure function.
#pragma once

#include <vector>

#include "history/history.h"
#include "redis/parser.h"
#include "redis/reply.h"
#include "topology/catalog.h"

namespace rift::chaos::record {

// Returns one operation for each key or element, without times, keyspace and client. A command that
// no checker understands becomes Kind::other, with its name in `error`. It names the keys that it
// may have changed, so that the checkers skip them.
std::vector<history::Operation> operations_of(const redis::Words& words, const redis::Reply& reply,
                                              topology::Merge merge);

// Stands for the reply to a command whose connection has closed.
inline redis::Reply no_reply() { return redis::Reply::error("UNKNOWN the connection closed before the reply"); }
// Stands for the reply to each command of a transaction that WATCH has aborted.
inline redis::Reply watch_failed() { return redis::Reply::error("WATCH a watched key has changed"); }

}  // namespace rift::chaos::record
