// Regularly connects to this node's own ports, as clients and peers do, and reports a port that
// does not answer. A node that nobody can reach must not report itself as ready. Runs a thread of
// its own. Created once the ports are open.
#pragma once

#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "access/refusals.h"
#include "base/log.h"
#include "base/time.h"
#include "kv/admin.h"
#include "rpc/socket.h"

namespace rift::server {

// The state of the node's ports.
struct PortReport {
  std::string trouble;        // which port does not answer, and why; empty: all answer
  std::uint64_t refused = 0;  // connections from clients that were refused since the start
  friend bool operator==(const PortReport&, const PortReport&) = default;
};
// Adds the number of refused connections. Marks the node as not ready if a port does not answer.
NodeStatus with_ports(NodeStatus status, const PortReport& report);
NodeCounters counters_of(const access::Refusals& refusals);

class PortWatch {
 public:
  struct Port {
    std::string setting;  // "node.listen"
    std::string address;  // where the gRPC server listens
    // A dial reaches only one thread. If the port has more, this asks all of them.
    std::function<bool(Duration patience)> all_threads_answer{};
  };
  struct Options {  // the functions are called on the thread of the watch
    Log& log;
    std::vector<Port> ports;
    std::function<std::uint64_t()> refused;  // returns the number of refused connections
    // Called when the report has changed. At the start, it is empty.
    std::function<void(const PortReport&)> on_change;
    std::function<void()> before_each{};  // called before each round, for other regular checks
    Duration period = std::chrono::seconds(2);
    Duration patience = std::chrono::seconds(5);  // a busy machine may answer late
    bool has_tls = false;
  };
  explicit PortWatch(Options options);
  ~PortWatch();
  PortWatch(const PortWatch&) = delete;
  PortWatch& operator=(const PortWatch&) = delete;

 private:
  struct Dialled {
    std::string name;
    std::vector<rpc::Endpoint> endpoints;
    std::function<bool(Duration)> all_threads_answer;
    bool was_reached = false;  // while false, a firewall may block only this machine
    bool is_logged = false;    // it was logged that the port cannot be reached
  };
  struct Attempt {
    bool is_reached = false;  // so no firewall is in the way
    std::string trouble;      // empty: the port answered
  };
  void run();
  bool sleep_for(Duration duration) const;  // returns false when the watch must stop
  std::string dial_all();
  std::string dial(Dialled& port) const;
  Attempt dial(const rpc::Endpoint& endpoint) const;

  const Options options_;
  std::vector<Dialled> ports_;
  rpc::Socket stop_;  // an eventfd that stops the thread
  std::thread thread_;
};

}  // namespace rift::server
