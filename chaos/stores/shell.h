// Shell: runs the commands of a recipe, each in a process group of its own, and knows the node to
// which each process belongs. Its processes and its directory end with it, even if this program is
// killed. While it exists, this program must start no other processes: it takes them for daemons
// of the recipe. processes() is for any thread, the rest for the driver's.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "chaos/stores/recipe.h"
#include "cluster/child.h"

namespace rift::chaos::stores {

using cluster::Descriptor;

struct Owner {
  NodeId node{};
  bool is_client = false;
  friend bool operator==(const Owner&, const Owner&) = default;
};
std::string describe(Owner owner);  // "n1", "the client of n1"

class Shell {
 public:
  struct Options {
    std::string dir;  // new, absolute
    bool keeps_dir = false;
    std::function<bool()> is_stopped = [] { return false; };
  };
  static Result<std::unique_ptr<Shell>> create(const Recipe& recipe, Options options);
  ~Shell();

  struct Command {
    std::string text;
    Owner owner{};
    std::string dir;
    std::string log;
    std::vector<std::string> variables{};  // NAME=value
  };
  // For a client, returns the socket that is its standard input and output.
  Result<Descriptor> start(const Command& command);
  // Runs the command to its end, and returns the first line that it prints.
  Result<std::string> first_line(const std::string& text);

  void signal(Owner owner, int number);
  void kill(Owner owner);  // returns when its processes have ended
  bool has_processes(Owner owner);
  // How one of its commands has exited, with the end of its log; empty if all of them still run.
  std::string why_exited(Owner owner);
  std::vector<std::pair<int, Owner>> processes() const;

  const std::string& dir() const { return options_.dir; }
  Result<void> check_not_stopped() const;

 private:
  struct Group {
    cluster::Child leader;
    Owner owner;
    std::string log;
  };
  Shell(Options options, cluster::Child janitor, Descriptor to_janitor);
  void update_janitor() REQUIRES_LOCK(mutex_);

  const Options options_;
  cluster::Child janitor_;
  Descriptor to_janitor_;
  std::vector<int> earlier_children_;
  std::vector<std::string> variables_;
  // Held during a fork, so that the proxies' thread never sees a caller before its group.
  mutable Mutex mutex_;
  std::map<int, Group> groups_ GUARDED_BY(mutex_);
};

}  // namespace rift::chaos::stores
