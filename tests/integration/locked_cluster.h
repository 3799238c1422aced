// A cluster of one node with a cp keyspace, and `rift lock` on it. For tests of jobs under a lock;
// one thread only.
#pragma once

#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <string>
#include <vector>

#include "cluster/child.h"
#include "tests/integration/nodes.h"

namespace rift::test {

// A fifo that holds a script up at `read go < PATH` until the test calls open().
class ScriptGate {
 public:
  explicit ScriptGate(std::string path) : path_(std::move(path)) {
    ASSERT(::mkfifo(path_.c_str(), 0600) == 0);
    // Opened for reading and writing, so that open() does not block.
    fd_ = ::open(path_.c_str(), O_RDWR | O_CLOEXEC);
    ASSERT(fd_ >= 0);
  }
  ~ScriptGate() { ::close(fd_); }
  ScriptGate(const ScriptGate&) = delete;
  ScriptGate& operator=(const ScriptGate&) = delete;

  void open() const { ASSERT(::write(fd_, "go\n", 3) == 3); }
  const std::string& path() const { return path_; }

 private:
  std::string path_;
  int fd_ = -1;
};

class LockedCluster {
 public:
  LockedCluster() {
    // A shell that starts the test in the background with `&` makes it ignore these signals.
    for (const int number : {SIGINT, SIGQUIT}) ::signal(number, SIG_DFL);
    nodes_.create({.name = "bank", .mode = Mode::cp, .copies = 1});
  }

  Nodes& nodes() { return nodes_; }
  // Returns the command `rift lock --ks bank ARGUMENTS`.
  std::vector<std::string> lock(const std::vector<std::string>& arguments) const {
    std::vector<std::string> command = {places::rift_binary(),      "lock", "--endpoints",
                                        nodes_.addresses().front(), "--ks", "bank"};
    command.insert(command.end(), arguments.begin(), arguments.end());
    return command;
  }
  // Runs `script` under the lock. The test reads the script's output from the child.
  cluster::Child start(std::vector<std::string> arguments, const std::string& script) const {
    arguments.insert(arguments.end(), {"--", "sh", "-c", script});
    return MUST(cluster::Child::start({.command = lock(arguments), .stderr_path = file("stderr")}));
  }
  Finished run(const std::vector<std::string>& arguments) const { return program().run_program(lock(arguments)); }
  // Whether another holder gets the lock within this time.
  bool is_free(const std::string& key, const std::string& wait = "0s") const {
    return run({key, "--wait", wait, "--", "true"}).exit == 0;
  }
  // Whether `holder` held the lock, and has released it by this call.
  bool unlock(const std::string& key, const std::string& holder) const {
    auto command = lock({key, "--holder", holder});
    command[1] = "unlock";
    return program().run_program(command).exit == 0;
  }
  const Program& program() const { return nodes_.program(); }
  std::string file(const std::string& name) const { return nodes_.folder().path() + "/" + name; }

 private:
  Nodes nodes_{1};
};

inline std::string line_of(cluster::Child& job) { return job.read_line(patience).value_or("(nothing)"); }

}  // namespace rift::test
