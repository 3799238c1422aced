// The cluster of a trial that cuts the network: bootstrapped `rift serve` processes in their own
// folder, with a proxy in every link between them and one ap keyspace. The destructor stops the
// nodes and deletes the folder, unless keep_folder() was called. Used on the main thread.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "admin/agreement.h"
#include "bench/trial_report.h"
#include "chaos/live/local_cluster.h"
#include "topology/catalog.h"

namespace rift::bench {

class SplitNodes {
 public:
  static constexpr const char* keyspace = "trial";

  struct Options {
    std::uint32_t nodes = 5;
    std::uint32_t copies = 3;
    std::uint32_t partitions = 16;
    std::string folder{};  // for the nodes' data; must be empty
    bool keep = false;     // do not delete the folder
  };
  static Result<std::unique_ptr<SplitNodes>> create(const Options& options);
  ~SplitNodes();
  SplitNodes(const SplitNodes&) = delete;
  SplitNodes& operator=(const SplitNodes&) = delete;

  // The nodes' own addresses. Clients bypass the proxies, so a cut separates no client from a node.
  std::vector<std::string> endpoints() const;
  const topology::Keyspace& placement() const { return *catalog_.find(keyspace); }
  const std::string& folder() const { return folder_; }
  void keep_folder() { keep_ = true; }
  bool keeps_folder() const { return keep_; }

  // cut() separates the groups in both directions; heal() removes every cut.
  Result<void> cut(const chaos::live::Groups& groups);
  Result<void> heal();

  // The number of hints, bulk hints and requests in flight on all nodes. A write that waits for a
  // silent owner is in flight for up to a second, then it becomes a hint. An error if a node does
  // not answer.
  Result<std::uint64_t> undelivered() const;
  // Waits until nothing is undelivered, or returns an error after `limit`.
  Result<void> wait_until_delivered(Duration limit) const;

  struct Usage {
    double cpu_seconds = 0;  // user and system time of all nodes
    // Delivered through the links between nodes, in both directions.
    std::uint64_t bytes_between = 0;
  };
  Result<Usage> usage() const;

  // Reads every copy completely and compares them. An error if a node does not answer.
  Result<admin::Copies> compare() const;

 private:
  SplitNodes(std::string folder, bool keep) : folder_(std::move(folder)), keep_(keep) {}
  Result<void> start(const Options& options);
  bool runs_every_copy() const;

  std::string folder_;
  std::unique_ptr<chaos::live::LocalCluster> cluster_;
  topology::Catalog catalog_;
  bool keep_;
};

// Starts the nodes, runs `trial` and stops them. Keeps their folder if `trial` returns an error or
// a violation.
TrialResult run_on_split_nodes(const SplitNodes::Options& options,
                               const std::function<Result<TrialReport>(SplitNodes&)>& trial);

}  // namespace rift::bench
