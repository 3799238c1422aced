// Runs the user's commands for an experiment on any store, and collects their histories. An SDK
// records its own (RIFT_HISTORY), and a port of chaos/record that of a Redis or gRPC client. A
// program may also print one (docs/reference/history.md). Only the driver's thread uses it.
#pragma once

#include <ios>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "chaos/experiment/system.h"
#include "chaos/live/service_host.h"
#include "chaos/record/port.h"
#include "cluster/process_tree.h"

namespace rift::chaos::live {

class Programs {
 public:
  using Role = experiment::CommandRole;
  // Starts a process as a client of this node.
  using Launch = std::function<Result<cluster::ProcessTree>(NodeId, cluster::ProcessOptions)>;
  struct Options {
    std::string folder;                     // for their output and histories
    std::string shared_dir;                 // for their own files, and the services'
    bool has_check = false;                 // then they need no history
    Launch launch = nullptr;                // null: as any other process
    const ServiceHost* services = nullptr;  // the commands get their addresses
    Duration start_limit = std::chrono::seconds(30);
  };
  explicit Programs(Options options);

  struct Load {
    // With the placeholders of docs/guides/test-your-program.md.
    std::string command;
    std::map<NodeId, std::string> endpoints;  // empty strings on another store
    std::string keyspace{};                   // of operations that name none; may be empty
    // Needed for {redis}: the nodes' Redis ports, and the keyspaces by database number.
    std::map<NodeId, std::string> redis{};
    std::vector<topology::KeyspaceSpec> databases{};
    bool only_prints = false;  // what was recorded does not count
    Role role = Role::program;
  };
  // Runs the command once for each node, by a shell. A hook runs only for the first node.
  Result<void> start(const Load& load);
  // Returns whether the load has begun: each running program has completed an operation, or after
  // the start limit, any has. Fails if none has by then, or if a program has exited with an error.
  // With a check or `only_prints`, silence is no error, nor is an exit after the load has begun.
  Result<bool> check();
  std::vector<experiment::CommandExit> take_exits();
  // Those of the services, then those of the programs under test.
  std::vector<experiment::Lane> lanes(Time zero) const;
  // How many operations the programs have completed. Reads only what is new in their files.
  std::uint64_t count_operations();
  // Ends the programs and reads their histories. Errors name the program and the line. A
  // printed line that names no node gets that of its program.
  Result<std::vector<experiment::ProgramHistory>> stop(Time zero);

 private:
  struct Running {
    NodeId node;
    std::string keyspace;
    std::string path;  // of its files, without the ending
    cluster::ProcessTree tree;
    bool only_prints = false;
    Role role = Role::program;
    bool is_exit_taken = false;
    experiment::CommandExit::After after = experiment::CommandExit::After::nothing;
    std::map<std::string, std::streamoff> counted_to{};  // by the ending of the file
    std::uint64_t printed = 0;                           // operations up to there
    std::uint64_t recorded = 0;
    std::uint64_t cpu = 0;  // at the last sample; only compared
    experiment::Lane lane{};
  };
  Result<std::string> command_for(const Load& load, NodeId node, const std::string& path);
  Result<cluster::ProcessTree> launch(const Load& load, NodeId node, const std::string& path);
  // Whether the run tests the program itself, and not only the store.
  bool is_under_test(const Running& one) const { return options_.has_check || one.only_prints; }
  bool needs_operations() const;
  void note_activity();
  void terminate();
  Failed nothing_recorded(const std::string& when) const;

  const Options options_;
  std::chrono::steady_clock::time_point started_{};
  Time next_sample_{};
  bool has_begun_ = false;
  std::vector<std::unique_ptr<record::Port>> ports_;
  std::vector<Running> running_;
};

}  // namespace rift::chaos::live
