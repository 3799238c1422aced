// The uncommitted entries of a Raft group: which nodes hold them, and what their clients were told.
// It follows each entry from the leader's append until it is committed or overwritten everywhere.
// Has no clock. Used by RaftEvents.
#pragma once

#include <map>

#include "caller/operation.h"
#include "chaos/lab/sim/raft_group.h"

namespace rift::chaos::lab {

class UncommittedEntries {
 public:
  struct Write {
    Bytes key;
    Bytes value;
    std::optional<Outcome> told{};
  };
  struct Entry {
    Term term;
    LogIndex index;
    std::string words;  // "put my-cart"
    Time appended;
    std::vector<Write> writes{};
    fault::Nodes holders{};
    bool is_superseded = false;  // an entry of a later term was committed without it
  };
  using Entries = std::vector<Entry>;  // ordered by term and index
  struct Changes {
    Entries dropped;     // by the node
    Entries superseded;  // by the node's commit
  };

  explicit UncommittedEntries(const RaftGroup& group) : group_(group) {}

  // Call it when the log or the commit index of a running node has changed.
  Changes follow(NodeId node, Time now);
  // `invoke` is the time at which the client sent the request.
  void note_response(const caller::Operation& request, Time invoke, const Response& response);
  Entries held_by(NodeId node) const;
  // The first entry of this term, if it is uncommitted.
  const Entry* first_of(Term term) const;
  // Forgets the entries that no node holds any more, once their clients have their outcomes.
  // Returns their writes.
  std::vector<Write> take_overwritten(Time now);

 private:
  using Position = std::pair<Term, LogIndex>;
  void add_appended(NodeId leader, const raft::Raft& core, Time now);

  const RaftGroup& group_;
  std::map<Position, Entry> entries_;
  std::map<NodeId, Position> appended_;  // the last entry that each leader has added
};

}  // namespace rift::chaos::lab
