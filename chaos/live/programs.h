// Runs programs of the user's as the load of an experiment, and collects their histories. An SDK
// records its own (RIFT_HISTORY), and a port of chaos/record that of a Redis or gRPC client. A
// program may also print one (docs/reference/history.md).
#pragma once

#include <ios>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "chaos/record/port.h"
#include "cluster/child.h"
#include "history/lines.h"

namespace rift::chaos::live {

std::string shell_quoted(const std::string& text);
void replace_all(std::string& text, std::string_view what, const std::string& with);
// Reads a file that a program has printed, or that an SDK or a port has recorded.
Result<void> read_lines(const std::string& path, bool is_printed, history::HistoryReader& reader);
// Counts the completed operations from this offset on, and advances it.
std::uint64_t count_completions(const std::string& path, std::streamoff& counted_to);

class Programs {
 public:
  explicit Programs(std::string folder, Duration start_limit = std::chrono::seconds(30))
      : folder_(std::move(folder)), start_limit_(start_limit) {}
  ~Programs();  // ends what still runs
  Programs(const Programs&) = delete;
  Programs& operator=(const Programs&) = delete;

  struct Load {
    std::string command;  // with the placeholders of docs/guides/test-your-program.md
    std::map<NodeId, std::string> endpoints;
    std::string keyspace{};  // of operations that name none; may be empty
    // Needed for {redis}: the nodes' Redis ports, and the keyspaces by database number.
    std::map<NodeId, std::string> redis{};
    std::vector<topology::KeyspaceSpec> databases{};
    bool only_prints = false;  // what was recorded does not count
  };
  // Runs the command once for each node, by a shell.
  Result<void> start(const Load& load);
  // Returns whether the load has begun: each running program has completed an operation, or after
  // the start limit, any has. Fails if none has by then, or if a program has exited with an error.
  Result<bool> check();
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
    bool only_prints = false;
    std::map<std::string, std::streamoff> counted_to{};  // by the ending of the file
    std::uint64_t printed = 0;                           // operations up to there
    std::uint64_t recorded = 0;
  };
  Result<std::string> command_for(const Load& load, NodeId node, const std::string& path);
  tl::unexpected<Error> nothing_recorded(const std::string& when) const;

  std::string folder_;
  Duration start_limit_;
  std::chrono::steady_clock::time_point started_{};
  bool has_begun_ = false;
  std::vector<std::unique_ptr<record::Port>> ports_;
  std::vector<Running> running_;
};

}  // namespace rift::chaos::live
