// Redis clients on all nodes change one list and one sorted set, whose elements are large enough
// to need pages. Each command runs in a MULTI with a ledger, which numbers it. The history is
// linearizable if these numbers respect real time, and a replay in their order gives the same
// replies. Further clients wait in BLPOP on a queue, whose elements must each arrive once.
#pragma once

#include "chaos/storm/loads/sim_redis_port.h"

namespace rift::chaos::storm {

class CollectionLoad {
 public:
  using Lines = std::vector<std::string>;
  using Send = std::function<void(const std::string& commands, SimRedisPort::Done)>;
  CollectionLoad(sim::Cluster& cluster, Send send) : cluster_(cluster), send_(std::move(send)) {}

  void act();
  // Call this at rest.
  void judge(std::vector<std::string>& failures);

 private:
  struct Attempt {
    std::uint64_t verb = 0;
    std::uint64_t argument = 0;
    Time invoke{};
    Time complete = Time::max();
    Lines reply{};  // of EXEC; empty: none came
  };
  void use_queue();
  std::string replay(const Lines& ledger) const;
  std::string check_queue(const Lines& left) const;

  sim::Cluster& cluster_;
  Send send_;
  std::vector<Attempt> attempts_;
  std::uint64_t pushes_ = 0;
  std::set<std::string> pushed_;  // acknowledged
  std::multiset<std::string> popped_;
  std::uint64_t pops_in_doubt_ = 0;
};

}  // namespace rift::chaos::storm
