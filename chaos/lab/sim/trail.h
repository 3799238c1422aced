// The way of one put or transfer through a keyspace, step by step. It picks the messages that
// belong to it, and adds what nodes do between them. Used by Wiretap and Simulation.
#pragma once

#include <set>

#include "chaos/lab/replicas.h"
#include "chaos/lab/sim/message.h"

namespace rift::chaos::lab {

constexpr std::size_t trail_steps_max = 100;

class Trail {
 public:
  Trail(const topology::Keyspace& keyspace, load::SingleRequest request, Time now);

  const topology::Keyspace& keyspace() const { return keyspace_; }
  const load::SingleRequest& request() const { return request_; }
  NodeId coordinator() const { return coordinator_; }
  bool awaits_commit() const { return index_ != LogIndex() && !is_committed_; }
  bool is_answered() const { return is_answered_; }
  bool is_open() const;                                     // unanswered, or holds a lock
  std::multimap<Time, Message>& steps() { return steps_; }  // by their ends
  const std::multimap<Time, Message>& steps() const { return steps_; }

  // Each returns whether the message carries the write or answers one that did.
  bool claims(const wire::CpMessage& content, const Message& message);
  bool claims(const wire::ApMessage& content, const Message& message);
  bool claims(const wire::NodeMessage& content, Message& message);  // may reword it
  void add(const Message& message);

  void note_status(const NodeStatus& status, Time now);  // of the coordinator
  void note_copies(const std::vector<Copy>& copies, Time now);
  void note_intents(const std::string& key, const Intents& seen, Time now);  // of an account
  void note_response(const Response& response, Time now);

 private:
  struct Participant {
    std::pair<Term, LogIndex> appended{};  // the transfer's last entry
    Intents intents{};
  };
  bool claims_for_transfer(const raft::Message& content, const Message& message);
  bool claims_for_transfer(const wire::NodeMessage& content, Message& message);
  void tell(fault::Link link, Gist gist, Time now);
  void note_coordinator(NodeId node, std::uint64_t hlc, Time now);
  bool expect_reply(const Message& message, std::uint64_t token);
  bool is_reply(const Message& message, std::uint64_t token);

  const topology::Keyspace& keyspace_;
  load::SingleRequest request_;
  std::multimap<Time, Message> steps_;
  std::set<std::pair<fault::Link, std::uint64_t>> awaited_;  // replies, with their tokens
  NodeId coordinator_;                                       // or the leader; 0: not known yet
  LogIndex index_;                                           // cp: of the write's entry
  Term term_;
  std::uint64_t hlc_ = 0;  // ap: the timestamp of the write
  fault::Nodes hinted_;    // ap: the replicas for which the coordinator keeps a hint

  std::map<PartitionId, Participant> participants_;        // of a transfer
  std::map<std::pair<NodeId, RequestId>, Request> calls_;  // its open ones, by their senders
  bool is_committed_ = false;
  bool is_answered_ = false;
};

}  // namespace rift::chaos::lab
