// Watch: the client's side of one watch, without I/O. It keeps one stream per partition. If a
// stream breaks, goes silent or is refused for the moment, the watch continues at another node,
// from the revision after the last one delivered. So no event is lost or repeated.
//
// It ends only with an error that no node can heal: the history is gone (`compacted`), the keyspace
// is gone, or the request is invalid. The SDK drives it over gRPC, a simulated client over its
// network, in the same way as Caller. Not thread-safe.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "caller/operation.h"
#include "topology/catalog.h"

namespace rift::caller {

struct WatchRange {
  std::string keyspace{};
  Bytes first{};
  Bytes end{};              // empty: the end of the keyspace
  bool single_key = false;  // only `first`
  // Where to begin. If neither is set, the watch begins at the current revision.
  // * `resume`: for each partition, the last revision that is already known, as in
  //   WatchBatch::revision. If it names a partition that the keyspace lacks, the watch ends with
  //   `invalid`: the position belongs to another keyspace, and the missed changes are unknown.
  // * `from`: the first revision for partitions that `resume` does not name. If only `resume` is
  //   set, such partitions are delivered from their first revision on, so that nothing is left out.
  Revision from{};
  std::map<PartitionId, Revision> resume{};
};
using WatchWish = WatchRange;  // the name in earlier releases of the SDK

// The last revision of this partition that the watch takes as known; nothing if it begins at the
// current revision.
std::optional<Revision> known_of(const WatchRange& range, PartitionId partition);

// Changes of one partition. The batches of a partition are in order; there is no order between
// partitions.
struct WatchBatch {
  PartitionId partition{};
  // All events of a revision come together. May be empty, to report progress.
  std::vector<Event> events{};
  Revision revision{};  // everything up to here was delivered
};

struct WatchCancel {
  NodeId node;
  RequestId id;
};

struct WatchOptions {
  bool pinned = false;  // everything goes to node 0, the pinned endpoint
  // Nodes report progress every two seconds (cp/watch/watches.h). A node that is silent for this
  // long is left.
  Duration silence_max = std::chrono::seconds(5);
  Duration back_off_min = std::chrono::milliseconds(20);
  Duration back_off_max = std::chrono::milliseconds(500);
  // The first id for requests of this watch. Ids must be unique among all requests on the same
  // connections.
  std::uint64_t first_id = std::uint64_t{1} << 63;
};

class Watch {
 public:
  Watch(WatchOptions options, WatchRange range, Rng rng);

  // Passes in a newer map. The first call starts the watch. `map_age` and `fetch_begun` are
  // as in Caller::observe().
  void observe(const std::shared_ptr<const topology::Catalog>& catalog, Time now, Duration map_age = {},
               Time fetch_begun = Time::max());
  // Response::id must be the id of the request in the Send. Answers to other watches or to
  // abandoned streams are ignored.
  void receive(Response response, Time now);
  // The node has announced an answer of this size. Nothing else can arrive from it before.
  void expect(NodeId from, std::size_t bytes, Time now);
  void tick(Time now);  // call this when wake_at() is due
  // Cancels all streams and delivers nothing more.
  void stop();

  std::vector<Send> take_sends() { return std::exchange(sends_, {}); }
  std::vector<WatchCancel> take_cancels() { return std::exchange(cancels_, {}); }
  std::vector<WatchBatch> take_batches() { return std::exchange(batches_, {}); }
  bool take_map_request() { return std::exchange(needs_map_, false); }
  // The refusal that ended the watch; after `compacted`, its results name the compacted revision
  // and its partition.
  const std::optional<Response>& ended() const { return ended_; }
  // The last revision delivered of each partition. Pass it as WatchRange::resume to continue from
  // here.
  std::map<PartitionId, Revision> position() const;

  std::optional<Time> wake_at() const;
  // Streams opened beyond the first of each partition.
  std::uint64_t resumes() const { return resumes_; }

 private:
  struct Stream {
    // The last revision; nothing before the first answer of a watch from "now".
    std::optional<Revision> delivered{};
    RequestId id{};  // 0: not open
    NodeId node{};
    std::uint32_t opened = 0;
    std::uint32_t failures = 0;  // in a row
    // If open, the end of patience with the node; else, when to open it.
    Time wake{};
  };

  const topology::Keyspace* keyspace() const;
  void open(PartitionId partition, Stream& stream, Time now);
  NodeId choose(PartitionId partition, const Stream& stream) const;
  void deliver(PartitionId partition, Stream& stream, Response response, Time now);
  void resume_later(Stream& stream, Time now);
  void end(Response response);

  WatchOptions options_;
  WatchRange range_;
  Rng rng_;
  std::shared_ptr<const topology::Catalog> catalog_;
  std::map<PartitionId, Stream> streams_;
  std::uint64_t first_owner_;
  std::uint64_t next_id_;
  std::uint64_t resumes_ = 0;
  // When the keyspace was first missing. Only a map that is fetched later may end the watch.
  std::optional<Time> missed_at_;
  bool needs_map_ = false;
  std::optional<Time> map_due_;
  std::vector<Send> sends_;
  std::vector<WatchCancel> cancels_;
  std::vector<WatchBatch> batches_;
  std::optional<Response> ended_;
};

}  // namespace rift::caller
