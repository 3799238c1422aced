// MapEditor changes the cluster map, for administrators and for the node itself. An edit is a
// compare-and-set on the one catalog key of `_system`. After a conflict, the editor makes the
// change again from the newer map. Used on the shard's thread.
//
// Invariants, between rounds:
// - Each open edit waits for a response or for its retry. So every caller gets an answer.
// - No open edit has used up its attempts.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "kv/admin.h"
#include "node/context.h"
#include "node/peers/peers.h"

namespace rift::node {

class MapEditor {
 public:
  // Makes the next map from the one that this node has applied. May run several times, for example
  // after a conflict with another change. The same epoch means that there is nothing to change.
  using Change = std::function<Result<topology::Catalog>(const topology::Catalog&)>;
  using Done = Admin::Done<topology::Catalog>;

  MapEditor(const Context& context, const Peers& peers);

  // Calls `done` once, perhaps before it returns.
  void edit(Change change, Done done);
  // Also delays the answer until every member in reach has heard of the change, or until time is
  // up. The administrator may ask any of them next, and that node should know of the change.
  void edit_until_heard(Change change, Done done);
  // Queues or begins the moves of `changed`, as topology::pace_moves() does. Every edit does this.
  topology::Catalog pace_moves(topology::Catalog changed) const;

  std::size_t open_edits() const { return open_.size(); }
  void check_invariants() const;

 private:
  using EditId = std::uint64_t;
  enum class Awaits : std::uint8_t { nothing, response, retry };
  struct Edit {
    Change change;
    Done done;
    Time deadline{};
    int attempts = 0;
    Awaits awaits = Awaits::nothing;
  };
  // An answer that waits for the members to hear of its map.
  struct Announcement {
    topology::Catalog map;
    Done done;
    Time all_until;  // the end of the wait, once a member has stored the map
    Time any_until;  // otherwise
  };

  void attempt(EditId id);
  Result<topology::Catalog> next_map(const Change& change) const;
  void write(EditId id, topology::Catalog next);
  void confirm(EditId id, Result<topology::Catalog> answer);
  void send(EditId id, Request request, ResponseCallback on_response);
  void retry(EditId id, Error error);
  void retry_if_harmless(EditId id, Error error);
  void finish(EditId id, Result<topology::Catalog> answer);
  void await_hearers(const std::shared_ptr<const Announcement>& announcement);

  const Options& options_;
  ShardLoop& loop_;
  const MapFollower& map_;
  Router& router_;
  const Peers& peers_;
  std::map<EditId, Edit> open_;
  EditId last_id_ = 0;
};

}  // namespace rift::node
