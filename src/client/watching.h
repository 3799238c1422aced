// The callbacks and the handle of Client::watch(). Callbacks run on the client's own thread and
// must not block: they may call submit(), but must not wait for an answer.
#pragma once

#include <functional>
#include <memory>

#include "caller/watch.h"

namespace rift {

struct WatchCallbacks {
  // Delivers the changes. Within a partition they come in order, without a gap or a repetition,
  // even if nodes or connections fail.
  std::function<void(caller::WatchBatch)> on_batch;
  // Called at most once, as the last callback. The watch cannot continue: the history that it needs
  // was compacted (`compacted`; results->compacted tells up to which revision of
  // results->partition), the keyspace is gone, or the request is invalid.
  std::function<void(Response)> on_end;
};

// Destroy it to end the watch. No callback begins after the destructor has returned. A callback
// may destroy it too.
class WatchHandle {
 public:
  virtual ~WatchHandle() = default;
};

}  // namespace rift
