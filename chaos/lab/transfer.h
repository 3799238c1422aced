// One transfer between accounts in two partitions, as the page shows it. Plain values.
#pragma once

#include "chaos/load/traffic.h"
#include "topology/catalog.h"

namespace rift::chaos::lab {

struct Scene;

struct Transfer {
  static constexpr int opening_balance = 100;
  static constexpr int amount = 30;

  struct Account {
    std::string key;
    std::string partition;       // "bank/0"
    std::vector<NodeId> owners;  // ascending
  };
  // Fails unless the keyspace is cp and has several partitions.
  static Result<Transfer> plan(const topology::Keyspace& keyspace);

  load::SingleRequest opening(const Account& account, NodeId node) const;
  load::SingleRequest request(NodeId coordinator) const;
  void note_response(const Response& response);

  std::string keyspace;
  Account from;  // in the home partition
  Account to;
  std::string neighbour;             // another key in the partition of `to`
  std::vector<std::string> story{};  // of the lesson, so far
  std::vector<std::string> trace{};  // the coordinator's steps, once it has responded
};

// What the replicas of an account's partition report.
struct AccountState {
  std::vector<NodeId> locked{};  // those that hold an intent
  NodeId leader{};               // 0: none that reaches a quorum
  bool has_quorum = false;
};
AccountState state_of(const Transfer::Account& account, const Scene& scene);

}  // namespace rift::chaos::lab
