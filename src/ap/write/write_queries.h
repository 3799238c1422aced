// The query round before writes to an atomic keyspace. A majority of the owners report their
// versions of the key, so that the new stamp is above every write that was acknowledged before
// this one began (Lynch, Shvartsman 1997). Together with reads that write back, this makes each
// key a linearizable register, without a leader and whatever the clocks show. Part of ApReplica.
//
// The answer of an owner that is catching up is used but not counted. Nothing is written in this
// round, so a write that ends here is not done. Otherwise it continues in Writes.
#pragma once

#include <map>
#include <vector>

#include "ap/write/writes.h"

namespace rift::ap {

class WriteQueries {
 public:
  WriteQueries(Core& core, Writes& writes) : core_(core), writes_(writes) {}

  Result<void> submit(const Request& request, Turn& turn);
  bool waits(std::uint64_t call_id) const { return queries_.contains(call_id); }
  Result<void> on_versions(NodeId from, const wire::VersionsReply& reply, Turn& turn);
  Result<void> on_deadline(std::uint64_t call_id, Turn& turn);
  // Call after a step of a move: asks again, because the answers so far were for other owners.
  Result<void> restart(Turn& turn);
  void cancel(Cancelled cancelled);
  // Call when this node has stopped being an owner: refuses all pending writes.
  void let_go(Turn& turn);
  std::size_t size() const { return queries_.size(); }
  void check_invariants() const;

 private:
  struct Query {
    Request request;
    Time deadline{};
    causal::Stamp newest;  // the newest version reported
    // Has an entry for each owner that has answered: whether it is catching up.
    std::map<NodeId, bool> catching_up;
    bool is_beyond_repair = false;  // no owner knows the version, so every answer counts
  };
  using Entry = std::map<std::uint64_t, Query>::iterator;

  void ask(std::uint64_t call_id, const Query& query, Turn& turn);
  // Hands the write to Writes once a majority has answered. Do not use `entry` afterwards.
  Result<void> advance(Entry entry, Turn& turn);
  bool refuse_if_hopeless(const Query& query, std::size_t needed, Turn& turn);
  void end(Entry entry);

  Core& core_;
  Writes& writes_;
  std::map<std::uint64_t, Query> queries_;
  std::size_t bytes_ = 0;
};

}  // namespace rift::ap
