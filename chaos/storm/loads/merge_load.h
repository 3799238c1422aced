// The load of a mixed run: one ap keyspace for each merge policy, written at all levels by clients
// on every node and by some that roam. Clients delete what they add, so keys become empty, are
// purged, and come to life again. Increments are repeated through other nodes with their request
// id. ElementJudge checks the answers.
#pragma once

#include <array>
#include <memory>

#include "chaos/sim/cluster.h"
#include "chaos/storm/loads/element_judge.h"

namespace rift::chaos::storm {

class MergeLoad {
 public:
  struct Keyspace {
    const char* name;
    topology::Merge merge;
  };
  static constexpr std::array<Keyspace, 4> keyspaces = {{{"notes", topology::Merge::lww},
                                                         {"drafts", topology::Merge::siblings},
                                                         {"tags", topology::Merge::set},
                                                         {"votes", topology::Merge::counter}}};

  explicit MergeLoad(sim::Cluster& cluster);
  MergeLoad(const MergeLoad&) = delete;
  MergeLoad& operator=(const MergeLoad&) = delete;

  void start(Time end);
  void node_down(NodeId node);  // call this before the node restarts
  std::size_t open_count() const { return open_; }
  std::uint64_t done_count() const { return done_; }
  void note_backup(const Keyspace& keyspace, const std::vector<DumpRecord>& records, Time began);
  // Writes to every keyspace at ALL, through each first node that is still a member. Returns why
  // one of the writes was not done, or an empty text. Runs the world.
  std::string find_refusal();
  // Call this when the owners agree. Reads every key once more, then judges all reads.
  void judge(const Harmed& harmed, std::vector<std::string>& failures);

 private:
  using Answer = std::function<void(const Response&)>;
  using Writes = std::vector<ElementJudge::Write*>;
  // An element that was added, and is still to be removed.
  struct Added {
    std::string key;
    std::string element;
    Version version;  // zero unless the add was acknowledged
  };

  void act_again();
  void add(const Keyspace& keyspace);
  void remove(const Keyspace& keyspace);
  void replace_siblings(const Keyspace& keyspace);
  void increment(const Keyspace& keyspace);
  void send_increment(const caller::Operation& increment, const std::string& element, int repeats);
  void read(const Keyspace& keyspace, const std::string& key, bool is_final, Answer then = {});
  void write(const caller::Operation& operation, const Writes& writes, Answer then = {});
  void ask(const caller::Operation& operation, sim::SimClient& client, Answer answer);
  caller::Operation operation(const Keyspace& keyspace, Verb verb, const std::string& key);
  std::string any_key(const Keyspace& keyspace);
  sim::SimClient& any_client() { return *clients_[random().below(clients_.size())]; }
  Rng& random() { return cluster_.world().random(); }
  Time now() { return cluster_.world().now(); }

  sim::Cluster& cluster_;
  ElementJudge judge_;
  std::vector<std::unique_ptr<sim::SimClient>> clients_;  // the last one roams
  std::map<std::string, std::set<std::string>> keys_;     // by keyspace: those that were written
  std::map<std::string, std::vector<Added>> added_;       // by keyspace
  std::uint64_t elements_ = 0;
  std::uint64_t increments_ = 0;
  Time end_{};
  std::size_t open_ = 0;
  std::uint64_t done_ = 0;
  std::vector<std::string> unread_;  // why a last read has failed
};

}  // namespace rift::chaos::storm
