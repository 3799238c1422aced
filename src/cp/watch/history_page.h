// Reads a page of change events from the history records in the store. Each record holds the
// events of one or more revisions; its key is the first of them. Used by Watches, on the shard's
// thread.
#pragma once

#include <vector>

#include "cp/storage/space.h"

namespace rift::cp {

struct HistoryPage {
  std::vector<Event> events{};  // in order; a revision's events are never split between pages
  Revision next{};              // the revision at which the next page begins
};

// Reads about bytes_max of events, from revision `from` up to the end of the record that holds
// `last`. Preconditions: `from` is above the compacted revision, and `last` has been applied. Fails
// with Code::corruption if a revision is missing, because a watch must not skip it.
Result<HistoryPage> read_history(Space space, Revision from, Revision last, std::size_t bytes_max, Turn& turn);

}  // namespace rift::cp
