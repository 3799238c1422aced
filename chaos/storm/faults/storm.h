// Injects random faults into a simulated cluster, drawn from its seed. calm() then heals and
// restarts everything: the storm tests safety, the calm after it liveness. run_seed() drives it.
// - storm.cc: faults that strike whatever the state of the cluster
// - ambushes.cc: each creates the one situation in which a certain protocol mistake would show;
//   tests/sim/README.md lists the mistakes
// - txn_ambushes.cc: the same for two-phase commit
// - disasters.cc: the extras (extras.h)
// - upkeep.cc: what administrators do meanwhile
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>

#include "chaos/sim/administrator.h"
#include "chaos/sim/cluster.h"
#include "chaos/storm/extras.h"
#include "chaos/storm/faults/prober.h"

namespace rift::chaos::storm {

class Storm {
 public:
  struct Options {
    Duration gap_min = std::chrono::milliseconds(100);  // between two faults
    Duration gap_max = std::chrono::milliseconds(700);
    Duration fault_min = std::chrono::milliseconds(200);  // how long most faults last
    Duration fault_max = std::chrono::seconds(2);
    std::string cp_keyspace = "bank";
    std::string ap_keyspace = "carts";
    std::string reborn_keyspace = "reborn";  // exists only with Extra::rebirths
    std::optional<Extra> extra{};
    bool loses_configurations = false;  // whether lose_a_configuration() strikes
    std::uint32_t cp_copies = 0;        // of the cp keyspace; 0: one on each initial node
  };
  // `down` is called for every node that goes down, and must tell the clients.
  Storm(sim::Cluster& cluster, Prober& prober, const Options& options, std::function<void(NodeId)> down)
      : cluster_(cluster),
        prober_(prober),
        options_(options),
        on_down_(std::move(down)),
        initial_nodes_(static_cast<std::uint32_t>(cluster.nodes().size())),
        administrator_(cluster, [this] { return members(); }) {}

  void start(Time end);
  // Ends the storm: heals all links, ends all faults, and restarts the nodes that are down. Only a
  // paused node stays so until its time is over.
  void calm();
  // By name: how often each fault was drawn, even if some then found nothing to do, and how often
  // each change was completed. tests/sim/seeds_test.cc demands most of these names.
  const std::map<std::string, std::uint64_t>& counts() const { return counts_; }
  // Whether all administrative requests of the storm are complete.
  bool is_administered() const { return administrator_.open_count() == 0 && !is_membership_changing_; }
  const std::string& last_refusal() const { return administrator_.last_refusal(); }

  // Each injects one ambush now, or returns false if the state of the cluster does not allow it.
  bool duel();
  bool orphan_a_write();
  bool stop_with_hints();
  bool write_twins();
  bool lose_copies();
  bool lose_the_only_copy();
  bool lose_appends();
  bool sleep_through_an_election();

 private:
  struct Duel {  // an election in which two candidates compete in one term
    PartitionId partition;
    std::string name;  // of its keyspace
    std::set<NodeId> candidates;
    NodeId winner{};  // the first to receive a vote; 0: none yet
    std::set<NodeId> granted_by{};
  };

  void next();
  void strike();
  void split();
  void cut_one_way();
  void cut_a_shape();
  void feign_death();
  void slow_links();
  void crash(sim::SimDisk::Crash kind);
  void crash_inside_a_round();
  void lose_all_power();
  void pause();
  void stall_disk();
  void press_stores();
  void relieve(NodeId id);
  void step_wall_clock();
  void step_all_wall_clocks(std::chrono::milliseconds by);
  void jump_wall_clock();
  void disturb_network();
  void stop_cleanly();
  void disturb_election();

  // upkeep.cc
  void change_membership();
  void add_guest();
  void shrink_and_grow();
  void replace_guest_disk();
  void retire_guest();
  void remove_guest(NodeId id);
  void forget_when_removed(NodeId guest);
  bool is_in_no_group(NodeId guest);
  void transfer_leadership();
  void change_keyspaces();
  // The active members of the newest cluster map, without cut_off_members_. Empty if no node is up.
  std::vector<NodeId> members();
  void note(const std::string& what);

  // disasters.cc
  struct PartialWrite {  // a write that one owner does not receive
    std::string key;
    NodeId coordinator;
    NodeId absent;
  };
  static constexpr int extra_tries = 20;
  void open_with_extra(int tries);
  bool strike_extra();
  bool is_quiescent();
  std::optional<PartialWrite> draw_partial_write();
  bool replace_owner();
  std::optional<std::string> new_key_not_on(NodeId stranger);
  void put_through_fallback(NodeId id, const std::string& key, int tries, std::function<void()> then);
  bool use_fallback_twice();
  bool replace_owner_after_delivery();
  void replace(NodeId id, std::function<void()> then);
  void read_again(const PartialWrite& write, int times);
  bool lose_owner();
  bool holds_a_last_copy(NodeId id);
  void accept_loss_of(NodeId lost);
  void reuse_id_when_removed(NodeId lost);
  void wipe(NodeId id);
  void isolate(NodeId id);
  bool recreate_keyspace();
  bool slow_all_syncs();
  bool jump_by_a_day();
  bool boot_in_1970();

  // ambushes.cc
  void on_frame_in_duel(NodeId from, NodeId to, const Bytes& frame);
  void end_duel();
  void lose_a_configuration();
  void carry_token_from(NodeId ahead);
  std::optional<std::string> new_key_on(NodeId owner);  // a key that `owner` owns
  void cut_outgoing(NodeId id);
  void lose_power_after(NodeId id, Duration delay);
  // Returns the leader of the keyspace `name`, but only if every node is usable.
  std::optional<NodeId> leader_of_a_whole_cluster(const std::string& name);

  // txn_ambushes.cc
  void ambush_a_transaction();
  void strike_between(NodeId coordinator, NodeId participant);
  void hide_a_commit(NodeId coordinator, NodeId participant);
  void delay_links_of(NodeId id);

  std::uint32_t cp_copies() const { return options_.cp_copies > 0 ? options_.cp_copies : initial_nodes_; }
  // All nodes. If only some hold the cp keyspace, then the owners of the keyspace `name`.
  std::vector<NodeId> nodes_of(const std::string& name);
  NodeId any_node();
  bool is_usable(NodeId id);  // up, and not about to stop
  // Whether a majority of the members would still be up. One that is about to stop counts as up.
  bool may_take_one_down();
  // Call this whenever a node has gone down, by whatever cause: its clients wait for it, and it no
  // longer counts as about to stop.
  void went_down(NodeId id);
  void take_down(NodeId id, sim::SimDisk::Crash kind);
  void stop_cleanly(NodeId id);
  void reboot(NodeId id, sim::SimDisk::Crash kind);
  void restart_after(NodeId id, Duration least, Duration most);
  void restart(NodeId id);
  void heal_later() { heal_later(options_.fault_min, options_.fault_max); }
  // Heals all links after a random time. If another cut follows first, its heal ends both.
  void heal_later(Duration least, Duration most);
  sim::SimDisk::Crash any_crash() {
    return random().chance(0.5) ? sim::SimDisk::Crash::kill : sim::SimDisk::Crash::power_loss;
  }
  Rng& random() { return cluster_.world().random(); }

  sim::Cluster& cluster_;
  Prober& prober_;
  Options options_;
  std::function<void(NodeId)> on_down_;  // only went_down() calls it
  Time end_{};
  bool is_over_ = false;
  std::uint64_t cut_number_ = 0;
  std::uint64_t new_keys_ = 0;  // made by new_key_on() and new_key_not_on()
  std::optional<Duel> duel_;
  std::set<NodeId> stopping_;    // told to stop, and still up
  std::uint32_t initial_nodes_;  // their ids are 1 to this number
  sim::Administrator administrator_;
  std::optional<NodeId> guest_;  // a member that joined after the start
  // One change at a time: of members, of their disks, or of the number of copies.
  bool is_membership_changing_ = false;
  std::uint64_t temporary_keyspaces_ = 0;
  bool has_temporary_keyspace_ = false;
  bool is_temporary_changing_ = false;
  bool is_recreating_ = false;
  std::set<NodeId> cut_off_members_;  // administrators do not ask them
  std::map<std::string, std::uint64_t> counts_;
};

}  // namespace rift::chaos::storm
