// The file `endpoints` in the data directory of a secured node: the client addresses of all
// members, its own first. The `env` file of `rift init` and `rift join` reads it, so that `rift`
// finds the cluster while this node is down.
#pragma once

#include <future>
#include <memory>
#include <string>

#include "base/mutex.h"
#include "server/config.h"
#include "topology/catalog.h"

namespace rift::server {

inline std::string endpoints_path(const Config& config) { return config.data + "/endpoints"; }

class EndpointsFile {
 public:
  void on_map(std::shared_ptr<const topology::Catalog> map);  // any thread
  // Begins to write the file if it is outdated. Does not wait, because the disk may hang. One
  // thread at a time.
  void update(const Config& config);

 private:
  std::string text_for(NodeId self);

  Mutex mutex_;  // the shard's thread brings the map, but must not wait for the disk
  std::shared_ptr<const topology::Catalog> map_ GUARDED_BY(mutex_);
  std::string written_;
  std::future<void> writing_;  // uses written_; the destructor waits for it
};

}  // namespace rift::server
