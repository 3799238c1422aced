// Describes what replicas hold, for the page: one key on all its replicas, and all replicas of one
// node. Pure functions.
#pragma once

#include "chaos/lab/scene.h"

namespace rift::chaos::lab {

// What a read has found, in quotes: the value, or all siblings or elements.
std::string quoted_values(const Response& read);
std::string response_in_words(const load::SingleRequest& request, const Response& response);

struct Copy {
  NodeId node;
  std::optional<KeyView> view;         // nothing: the node does not answer
  std::optional<std::string> value{};  // in quotes
};

std::string copies_json(const std::vector<Copy>& all, const topology::Keyspace& keyspace);

// The transactions of a cp partition, on the running replica that has applied most.
struct Intents {
  NodeId node{};
  LogIndex applied{};
  bool has_locks = false;
  std::uint64_t commits = 0;
};

// The part of a replica that its status does not tell. Only the simulator can read it.
struct ReplicaRows {
  struct Entry {
    LogIndex index;
    Term term;
    std::string words;
  };
  std::vector<Entry> log;                             // the last entries
  std::vector<std::pair<NodeId, std::string>> hints;  // the first ones: owner and key
};
using ReadRows = std::function<ReplicaRows(const ReplicaStatus&)>;
// Shows the first partition of each ap keyspace, and the first four of each cp keyspace.
std::string replicas_json(const Scene& scene, NodeId node, const ReadRows& read_rows = nullptr);

}  // namespace rift::chaos::lab
