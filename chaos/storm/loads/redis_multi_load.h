// Redis clients on all nodes run MULTIs that append to and read lists of any partitions, for the
// checker of isolation. Some lists need pages, and so several reads. Other clients give four keys
// one value with MSET, and MGET must never find two.
#pragma once

#include "chaos/storm/loads/collection_load.h"
#include "history/txn.h"

namespace rift::chaos::storm {

class RedisMultiLoad {
 public:
  RedisMultiLoad(sim::Cluster& cluster, CollectionLoad::Send send) : cluster_(cluster), send_(std::move(send)) {}

  void act();
  // Call this at rest.
  void judge(std::vector<std::string>& failures);

 private:
  void run(std::vector<history::MicroOp> steps);
  void compare_copies();

  sim::Cluster& cluster_;
  CollectionLoad::Send send_;
  std::vector<history::Operation> operations_;
  std::uint64_t events_ = 0;
  std::uint64_t elements_ = 0;
  std::string torn_;  // a reply of MGET
};

}  // namespace rift::chaos::storm
