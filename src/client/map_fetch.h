// Fetches the cluster map from a node, one call at a time. Runner chooses the node. Polling thread
// only.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/result.h"
#include "base/time.h"
#include "client/channel.h"
#include "rpc/loop.h"
#include "topology/catalog.h"

namespace grpc {
class Channel;
}

namespace rift::client {

using rpc::Event;
using rpc::Loop;
using rpc::Tag;

class MapFetch {
 public:
  // Also gets what the node has reported: the age of the map, and its id (0 in earlier releases).
  using Done = std::function<void(Result<topology::Catalog>, Duration, NodeId)>;

  // Only a pinned client takes the map of an expelled node.
  MapFetch(Loop& loop, const Dialer& dialer, bool is_pinned, Done done);
  ~MapFetch();

  bool is_running() const { return call_ != nullptr; }
  // Precondition: !is_running().
  void start(const std::string& address, const std::shared_ptr<grpc::Channel>& channel, Duration deadline);
  // A running fetch still calls `done`, soon. Destroy this object only after that.
  void cancel();

 private:
  struct Call;
  void finished(bool ok);

  Loop& loop_;
  const Dialer& dialer_;
  bool is_pinned_;
  Done done_;
  std::unique_ptr<Call> call_;
  Tag<MapFetch> finished_{this, &MapFetch::finished};
};

}  // namespace rift::client
