// Fetches the cluster map from a node, one call at a time. Runner chooses the node. Polling thread
// only.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/result.h"
#include "base/time.h"
#include "client/channel.h"
#include "kv/map_age.h"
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
  // What the node reports beside the map.
  struct Origin {
    Duration map_age = map_age_unknown;
    NodeId node{};  // 0 in earlier releases
    bool is_expelled = false;
  };
  using Done = std::function<void(Result<topology::Catalog>, const Origin&)>;

  MapFetch(Loop& loop, const Dialer& dialer, Done done);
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
  Done done_;
  std::unique_ptr<Call> call_;
  Tag<MapFetch> finished_{this, &MapFetch::finished};
};

}  // namespace rift::client
