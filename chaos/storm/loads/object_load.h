// A load that run_seed() adds to every run: counters, lists, accounts, locks, ranges and
// short-lived keys in a cp keyspace (chaos/check/objects.h). Each node has one client, which
// retries with op ids, so every operation must happen exactly once.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "chaos/check/objects.h"
#include "chaos/sim/cluster.h"
#include "chaos/sim/sim_client.h"

namespace rift::chaos::storm {

class ObjectLoad {
 public:
  struct Options {
    std::string keyspace = "things";
    Duration period = std::chrono::milliseconds(60);  // of each client
    Duration timeout = std::chrono::seconds(1);
    Duration lease = std::chrono::milliseconds(800);
    Duration short_ttl = std::chrono::milliseconds(700);  // time to live of short-lived keys
  };
  ObjectLoad(sim::Cluster& cluster, Options options) : cluster_(cluster), options_(std::move(options)) {}
  ObjectLoad(const ObjectLoad&) = delete;
  ObjectLoad& operator=(const ObjectLoad&) = delete;

  // Creates the accounts. The cluster must be healthy.
  Result<void> open();
  void start(Time end);
  void node_down(NodeId node);  // call this before the node restarts
  std::size_t open_count() const { return open_; }
  std::uint64_t done_count() const { return done_; }
  // Call this when every operation has ended. Reads the final state and compares it with the
  // answers.
  void judge(std::vector<std::string>& failures);

 private:
  struct Actor {
    NodeId node;
    std::unique_ptr<sim::SimClient> client;
    std::uint64_t tags = 0;  // numbers what it writes, so that names and values are unique
    std::string holding{};   // the name under which the client holds the lock; empty: it does not
  };
  struct Attempted {
    Outcome outcome = Outcome::unknown;
    Time invoke{};
    Time complete = Time::max();
  };
  using Answer = std::function<void(const Response&, const Attempted&)>;

  void act_again(Actor& actor);
  void act(Actor& actor);
  void add(Actor& actor);
  void append(Actor& actor);
  void transfer(Actor& actor);
  void read_bank(Actor& actor);
  void put_short_lived(Actor& actor);
  void read_own(Actor& actor);
  void erase_range(Actor& actor);
  void lock(Actor& actor);
  void unlock(Actor& actor);
  void ask(Actor& actor, caller::Operation operation, Answer answer);
  // Runs the world until the answer arrives. The cluster must be healthy.
  std::optional<Response> ask_and_wait(Actor& actor, const caller::Operation& operation);
  caller::Operation operation(Verb verb, const std::string& key) const;
  check::Operation& record(check::Kind kind, const std::string& key, const Attempted& attempt);
  caller::Operation accounts() const;  // a Txn that reads all accounts
  // Reads all accounts by a Txn, a multi-get or a scan.
  caller::Operation any_read_of_accounts();
  caller::Operation range_of(Verb verb, const std::string& prefix, PartitionId partition) const;
  void judge_expiry(Actor& actor, std::vector<std::string>& failures);
  void judge_expiry(Actor& actor, PartitionId partition, std::vector<std::string>& failures);
  Rng& random() { return cluster_.world().random(); }

  sim::Cluster& cluster_;
  Options options_;
  Time end_{};
  std::vector<std::unique_ptr<Actor>> actors_;
  std::size_t open_ = 0;
  std::uint64_t done_ = 0;
  std::vector<check::Operation> records_;
  std::vector<std::string> expired_early_;  // keys that expired too early
  std::vector<std::string> stale_reads_;    // reads in which a client missed its own write
};

}  // namespace rift::chaos::storm
