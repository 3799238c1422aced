// Runs programs of the user's as the load of an experiment, and collects what they recorded. A
// program records with the SDK (RIFT_HISTORY), or prints the same JSON lines
// (docs/reference/history.md).
#pragma once

#include <array>
#include <ios>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "cluster/child.h"
#include "history/history.h"

namespace rift::chaos::live {

class Programs {
 public:
  explicit Programs(std::string folder) : folder_(std::move(folder)) {}
  ~Programs();  // ends what still runs
  Programs(const Programs&) = delete;
  Programs& operator=(const Programs&) = delete;

  // Runs the command once for each node, by a shell. {endpoint} and {node} stand for the node. The
  // keyspace is that of operations that name none; it may be empty.
  Result<void> start(const std::string& command, const std::map<NodeId, std::string>& endpoints,
                     const std::string& keyspace);
  // How many operations the programs have completed. Reads only what is new in their files.
  std::uint64_t count_operations();
  // Ends the programs and reads their histories. Errors name the program and the line. A
  // printed line that names no node gets that of its program.
  Result<std::vector<history::History>> stop();

 private:
  struct Running {
    NodeId node;
    std::string keyspace;
    std::string path;  // of its files, without the ending
    cluster::Child child;
    std::array<std::streamoff, 2> counted_to{};  // in what it has recorded, and has printed
    std::uint64_t operations = 0;                // up to there
  };
  std::string folder_;
  std::vector<Running> running_;
};

}  // namespace rift::chaos::live
