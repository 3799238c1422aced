// One node's dump of a partition, and how to find a cp replica that is up to date. Blocks.
#pragma once

#include "backup/nodes.h"
#include "backup/records.h"

namespace rift::backup {

// A node ends a dump that nobody reads.
constexpr Duration keep_alive_interval = std::chrono::seconds(10);

class NodeDump {
 public:
  // Fetches the first page.
  static Result<std::shared_ptr<NodeDump>> begin(const topology::Catalog& catalog, NodeId node, DumpRequest request,
                                                 Nodes& nodes);
  NodeDump(Nodes& nodes, topology::Member member, DumpRequest request)
      : nodes_(nodes), member_(std::move(member)), request_(std::move(request)) {}

  NodeId node() const { return member_.node; }
  Revision revision() const { return page_.revision; }
  std::uint32_t placement() const { return page_.placement; }
  DumpPosition position() const { return page_.position.value_or(DumpPosition()); }
  const DumpPage& page() const { return page_; }
  // Calls `on_step` for each record and each page, because many pages may hold no record.
  Result<std::optional<Record>> next(const std::function<void()>& on_step = {});
  // For an owner with few keys, whose page lasts long. A failure shows in the next fetch.
  void keep_alive(Time now);

 private:
  Result<void> fetch();

  Nodes& nodes_;
  topology::Member member_;
  DumpRequest request_;
  DumpPage page_;
  std::size_t taken_ = 0;
  Time fetched_at_{};
};

caller::Operation read_by_majority(const topology::Keyspace& keyspace, Verb verb);
// A linearizable read. It tells the state that a dump must have reached, and a node that has.
caller::Operation barrier_read(const topology::Keyspace& keyspace, const topology::Partition& partition);
std::vector<NodeId> sources_after(const Response& barrier, const topology::Partition& partition);
bool has_reached(const DumpPage& page, const Response& barrier);
// A dump of a cp partition with every entry that was committed before the call.
Result<std::shared_ptr<NodeDump>> begin_current_dump(Nodes& nodes, const topology::Keyspace& keyspace,
                                                     const topology::Partition& partition,
                                                     DumpAction action = DumpAction::read);

// Puts the partition's name before the detail.
Failed failure_in(const topology::Keyspace& keyspace, const topology::Partition& partition, const Error& error);
// Says what DumpPosition::write_intent waits for.
Error open_intent_error(const topology::Keyspace& keyspace, const DumpPosition& position);

}  // namespace rift::backup
