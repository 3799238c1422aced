// Requests to the supervisor of a local cluster, and what a background process needs: stop signals
// and a detached start. Main thread only, except where a function says otherwise.
#pragma once

#include <map>
#include <string>
#include <thread>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "cli/command/json.h"
#include "cli/common/cluster_choice.h"

namespace rift::cli {

struct Target;

using Fields = std::map<std::string, std::string>;

// One request over the control socket. `flags` are sent as true. The answer is a JSON object as
// text. An answer with "ok": false is returned as an error with its code and reason.
struct SupervisorRequest {
  std::string verb;
  Fields fields = {};
  std::map<std::string, double> numbers = {};
  std::vector<std::string> flags = {};
};
Result<std::string> ask_supervisor(const std::string& dir, const SupervisorRequest& request);

// The command that makes this node of a local cluster run again. Empty if the node runs or its
// state is unknown.
std::string restart_command_for(const ClusterChoice& cluster, const std::string& node);
// The same for one of the "nodes" in the supervisor's status.
std::string restart_command_from_status(const Json& report, const ClusterChoice& cluster);

// The command that starts this cluster, and the flags that choose another one that runs.
std::string start_or_choose(const ClusterChoice& cluster);
// What to try if no node or no supervisor of a cluster answers. Empty if the error itself says it.
std::string unreachable_hint(const ClusterChoice& cluster, const Error& error);
std::string unreachable_hint(const Target& target, const Error& error);

// The code with this name in a JSON answer; `invalid` if there is none.
Code code_named(const std::string& name);

// Ctrl-C, SIGTERM, a closed terminal and `rift cluster down` all stop a supervisor or a demo
// through this class. Call block() before the first thread starts.
class StopSignal {
 public:
  static void block();
  static void wait();     // until one arrives
  static int arrived();   // returns and clears a pending signal; 0: none
  static void request();  // from any thread
  // Ends this process as the signal would have, so that the parent process sees it. Call it after
  // cleaning up.
  [[noreturn]] static void die_of(int number);
};

// Exists while a cluster starts. A stop signal, or the end of the program that reads our output,
// ends this process at once, and the kernel then ends the nodes. Stop signals must be blocked.
class StopDuringStart {
 public:
  StopDuringStart();

 private:
  std::jthread thread_;
};

// Starts this program again with `arguments`, detached from the terminal, and waits for its first
// line of output. Its stderr is appended to `log_path`. The started process must hold a
// StopDuringStart until that line: only this ends it if we stop waiting.
Result<std::string> start_detached(const std::vector<std::string>& arguments, const std::string& log_path,
                                   Duration limit);

}  // namespace rift::cli
