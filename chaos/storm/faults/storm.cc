#include "chaos/storm/faults/storm.h"

#include "base/assert.h"
#include "base/limits.h"
#include "chaos/fault/where.h"

namespace rift::chaos::storm {
namespace {

constexpr Duration wall_jump_min = std::chrono::milliseconds(600);  // see jump_wall_clock()
constexpr Duration wall_jump_max = std::chrono::seconds(5);
constexpr Duration time_for_extra = std::chrono::milliseconds(4500);
constexpr double extra_share = 0.25;  // of the later faults, if the storm has opened with an extra

}  // namespace

void Storm::start(Time end) {
  end_ = end;
  // Extras and some ambushes need a healthy cluster, which is rare during the storm. So they come
  // first, as soon as there are leaders.
  if (options_.extra && opens_the_storm(*options_.extra)) {
    cluster_.world().after(std::chrono::milliseconds(1000), [this] { open_with_extra(extra_tries); });
    cluster_.world().after(time_for_extra, [this] { next(); });
  } else if (options_.loses_configurations || (options_.extra != Extra::transactions && random().chance(0.4))) {
    cluster_.world().after(std::chrono::milliseconds(1000), [this] {
      if (is_over_) return;
      if (options_.loses_configurations) return shrink_and_grow();
      duel();
    });
    cluster_.world().after(std::chrono::milliseconds(2200), [this] { next(); });
  } else {
    next();
  }
}

void Storm::note(const std::string& what) {
  ++counts_[what];
  cluster_.world().tell("storm: " + what);
}

void Storm::next() {
  cluster_.world().after(random().between(options_.gap_min, options_.gap_max), [this] {
    if (is_over_ || cluster_.world().now() >= end_) return;
    strike();
    next();
  });
}

void Storm::strike() {
  if (options_.extra && opens_the_storm(*options_.extra) && random().chance(extra_share)) {
    strike_extra();
    return;
  }
  if (options_.extra == Extra::transactions && random().chance(0.45)) return ambush_a_transaction();
  // The share of a fault is its number of cases. Any change here gives every seed another storm.
  switch (random().below(42)) {
    case 0:
    case 1:
      return split();
    case 2:
      return cut_one_way();
    case 3:
      return crash(sim::SimDisk::Crash::kill);
    case 4:
      return crash(sim::SimDisk::Crash::power_loss);
    case 5:
      return crash_inside_a_round();
    case 6:
      return random().chance(0.3) ? lose_all_power() : pause();
    case 7:
      return stall_disk();
    case 8:
      return step_wall_clock();
    case 9:
      return disturb_network();
    case 10:
      return stop_cleanly();
    case 11:
      return disturb_election();
    case 12:
    case 13:
      duel();
      return;
    case 14:
      orphan_a_write();
      return;
    case 15:
    case 16:
      stop_with_hints();
      return;
    case 17:
      write_twins();
      return;
    case 18:
      lose_copies();
      return;
    case 19:
      lose_appends();
      return;
    case 20:
      sleep_through_an_election();
      return;
    case 21:
    case 22:
      return cut_a_shape();
    case 23:
      return slow_links();
    case 24:
    case 25:
    case 26:
    case 32:
    case 33:
      return change_membership();
    case 34:
    case 35:
      return shrink_and_grow();
    case 27:
    case 30:
    case 31:
      return transfer_leadership();
    case 28:
    case 29:
      return change_keyspaces();
    case 36:
    case 37:
      return press_stores();
    case 38:
      return jump_wall_clock();
    case 39:
    case 40:
      return feign_death();
    case 41:
      lose_the_only_copy();
      return;
    default:
      return;
  }
}

std::vector<NodeId> Storm::nodes_of(const std::string& name) {
  auto owners = cp_copies() < initial_nodes_ ? cluster_.owners(name) : std::vector<NodeId>();
  return owners.size() < 3 ? cluster_.ids() : owners;
}

// In a large cluster, half of the faults aim at the cp keyspace. Few would hit it by chance.
NodeId Storm::any_node() {
  const bool is_aimed = cp_copies() < initial_nodes_ && random().chance(0.5);
  const auto ids = is_aimed ? nodes_of(options_.cp_keyspace) : cluster_.ids();
  return ids[random().below(ids.size())];
}

bool Storm::is_usable(NodeId id) { return cluster_.node(id).is_up() && !stopping_.contains(id); }

bool Storm::may_take_one_down() {
  const auto ids = members();
  const auto down = std::count_if(ids.begin(), ids.end(), [this](NodeId id) { return !cluster_.node(id).is_up(); });
  return (static_cast<std::size_t>(down) + 1) * 2 < ids.size();
}

void Storm::split() {
  note("split");
  std::vector<std::vector<NodeId>> groups(2);
  for (const NodeId id : cluster_.ids()) groups[random().below(2)].push_back(id);
  cluster_.split(groups);
  heal_later();
}

void Storm::heal_later(Duration least, Duration most) {
  cluster_.world().after(random().between(least, most), [this, cut = ++cut_number_] {
    if (!is_over_ && cut == cut_number_) cluster_.heal();
  });
}

void Storm::cut_one_way() {
  note("one_way_cut");
  const NodeId from = any_node();
  const NodeId to = any_node();
  if (from == to) return;
  cluster_.network().cut(from, to);
  heal_later();
}

// Some nodes, often a quorum, take a living leader for dead. It goes on serving the others.
void Storm::feign_death() {
  note("feigned_death");
  const NodeId leader = cluster_.leader_of(options_.cp_keyspace).value_or(any_node());
  for (const NodeId id : cluster_.ids()) {
    if (id != leader && random().chance(0.7)) cluster_.network().feign_death(leader, id);
  }
}

// Cuts links in other shapes than two random groups, in the words of experiments (fault/where.h).
void Storm::cut_a_shape() {
  // Bridges, a ring, nodes that can only send or only receive, a leader alone, everybody alone.
  constexpr std::string_view shapes[] = {"follower, follower / follower, follower",
                                         "leader, follower / follower, follower",
                                         "ring",
                                         "rest > leader",
                                         "leader > rest",
                                         "rest > follower",
                                         "leader / rest",
                                         "each"};
  const fault::Where where = MUST(fault::parse_where(shapes[random().below(std::size(shapes))]));
  const NodeId leader = cluster_.leader_of(options_.cp_keyspace).value_or(any_node());
  const fault::Facts facts{.nodes = cluster_.ids(),
                           .cut_off = {},
                           .leader = [leader](const std::string&) { return std::optional(leader); },
                           .owners = nullptr};
  const auto cuts = fault::resolve_cuts(where, facts, random());
  if (!cuts) return;  // the shape needs more nodes
  note("shape");
  for (const fault::Cut& cut : *cuts) {
    for (const fault::Link& link : cut.links()) cluster_.network().cut(link.from, link.to);
  }
  heal_later();
}

// Makes some links slow, lossy or jammed. An earlier fault's timer may end this one early, as with
// all faults here that a timer ends, except cuts.
void Storm::slow_links() {
  note("slow_links");
  for (const NodeId from : cluster_.ids()) {
    for (const NodeId to : cluster_.ids()) {
      if (from == to || random().chance(0.5)) continue;
      sim::SimNetwork::LinkQuality quality;
      quality.delay = random().between(Duration(0), Duration(std::chrono::milliseconds(150)));
      quality.jitter = quality.delay / 3;
      quality.packet_loss = random().chance(0.3) ? random().unit() * 0.3 : 0;
      quality.bytes_per_second = random().chance(0.1) ? 8'000 : 0;
      cluster_.network().set_quality(from, to, quality);
    }
  }
  cluster_.world().after(random().between(options_.fault_min, options_.fault_max),
                         [this] { cluster_.network().reset_qualities(); });
}

void Storm::went_down(NodeId id) {
  stopping_.erase(id);
  on_down_(id);
}

void Storm::take_down(NodeId id, sim::SimDisk::Crash kind) {
  cluster_.node(id).crash(kind);
  went_down(id);
  restart_after(id, options_.fault_min, options_.fault_max);
}

void Storm::restart_after(NodeId id, Duration least, Duration most) {
  cluster_.world().after(random().between(least, most), [this, id, life = cluster_.node(id).life()] {
    sim::SimNode& node = cluster_.node(id);
    if (node.life() != life || node.is_up()) return;
    // A power loss after a kill also takes what the kill had left in the page cache.
    if (random().chance(0.2)) node.disk().crash(sim::SimDisk::Crash::power_loss);
    restart(id);
  });
}

void Storm::restart(NodeId id) {
  const auto started = cluster_.restart(id);
  ASSERT(started.has_value());
}

void Storm::crash(sim::SimDisk::Crash kind) {
  const NodeId id = any_node();
  if (!is_usable(id) || !may_take_one_down()) return;
  note(kind == sim::SimDisk::Crash::kill ? "kill" : "power_loss");
  take_down(id, kind);
}

// The node crashes at one of its next 200 outside effects, such as a frame or a sync.
void Storm::crash_inside_a_round() {
  const NodeId id = any_node();
  if (!is_usable(id) || !may_take_one_down()) return;
  note("crash_inside_a_round");
  cluster_.node(id).crash_soon(static_cast<std::uint32_t>(random().below(200)), any_crash(), [this, id] {
    went_down(id);
    restart_after(id, options_.fault_min, options_.fault_max);
  });
}

void Storm::lose_all_power() {
  note("power_loss_of_all");
  for (const NodeId id : cluster_.ids()) {
    if (!cluster_.node(id).is_up()) continue;
    cluster_.node(id).crash(sim::SimDisk::Crash::power_loss);
    went_down(id);
  }
  for (const NodeId id : cluster_.ids()) restart_after(id, options_.fault_min, options_.fault_max);
}

void Storm::pause() {
  note("pause");
  cluster_.node(any_node()).pause(random().between(options_.fault_min, options_.fault_max));
}

void Storm::stall_disk() {
  note("disk_stall");
  const NodeId id = any_node();
  cluster_.node(id).disk().stall(
      random().between(Duration(std::chrono::milliseconds(20)), Duration(std::chrono::milliseconds(700))));
  cluster_.world().after(random().between(options_.fault_min, options_.fault_max),
                         [this, id] { cluster_.node(id).disk().stall(Duration(0)); });
}

// Simulates full disks, or stores that cannot keep up, on one node (often a leader) or on a
// majority. Most disks only report the pressure; some full ones also refuse to write.
void Storm::press_stores() {
  note("pressure");
  const auto pressure = random().chance(0.5) ? env::Pressure::stalled : env::Pressure::disk_full;
  std::vector<NodeId> affected{any_node()};
  if (random().chance(0.5)) affected[0] = cluster_.leader_of(options_.cp_keyspace).value_or(affected[0]);
  if (random().chance(0.3)) {
    note("pressure_of_a_majority");
    affected = cluster_.ids();
    const std::size_t most = topology::majority(static_cast<std::uint32_t>(affected.size()));
    while (affected.size() > most)
      affected.erase(affected.begin() + static_cast<std::ptrdiff_t>(random().below(affected.size())));
  }
  const bool refuses = pressure == env::Pressure::disk_full && random().chance(0.3);
  if (refuses) note("disk_without_room");
  const Duration lasts = random().between(Duration(std::chrono::milliseconds(500)), Duration(std::chrono::seconds(3)));
  for (const NodeId id : affected) {
    cluster_.node(id).disk().press(pressure);
    cluster_.node(id).disk().refuse(refuses);
    cluster_.world().after(lasts, [this, id] { relieve(id); });
  }
}

void Storm::relieve(NodeId id) {
  cluster_.node(id).disk().press(env::Pressure::none);
  cluster_.node(id).disk().refuse(false);
}

void Storm::step_wall_clock() {
  const NodeId id = any_node();
  if (!cluster_.node(id).is_up()) return;
  note("wall_clock_step");
  const auto step = static_cast<std::int64_t>(random().below(800)) - 400;
  // Every fourth step moves all clocks, and twelve times as far.
  if (step % 4 == 0) return step_all_wall_clocks(12 * std::chrono::milliseconds(step));
  cluster_.node(id).executor().step_wall(std::chrono::milliseconds(step));
  if (std::chrono::milliseconds(step) > limits::token_ahead_max) carry_token_from(id);
}

// Simulates an administrator who sets all clocks to a wrong time. Each stays wrong until its node
// restarts or the storm ends.
void Storm::step_all_wall_clocks(std::chrono::milliseconds by) {
  note("wall_clock_step_of_all");
  for (const auto& [id, node] : cluster_.nodes()) {
    if (node->is_up()) node->executor().step_wall(by);
  }
}

// Moves a clock by more than limits::clock_drift_max, and sets it right later.
void Storm::jump_wall_clock() {
  const NodeId id = any_node();
  if (!cluster_.node(id).is_up()) return;
  note("wall_clock_jump");
  const Duration far = random().between(wall_jump_min, wall_jump_max);
  const auto by = std::chrono::floor<std::chrono::milliseconds>(random().chance(0.5) ? far : -far);
  cluster_.node(id).executor().step_wall(by);
  cluster_.world().after(random().between(options_.fault_min, options_.fault_max),
                         [this, id] { cluster_.node(id).set_clock_right(); });
}

void Storm::disturb_network() {
  note("lossy_network");
  // The second copy may arrive long after the first was answered, when other writes have followed.
  const Duration late =
      random().chance(0.5) ? Duration(std::chrono::milliseconds(6)) : Duration(std::chrono::milliseconds(400));
  cluster_.network().set_faults({.drop = random().unit() * 0.2,
                                 .repeat = random().unit() * 0.3,
                                 .reorder = random().unit() * 0.2,
                                 .repeat_delay_max = late});
  cluster_.world().after(random().between(options_.fault_min, options_.fault_max),
                         [this] { cluster_.network().set_faults({}); });
}

void Storm::stop_cleanly() {
  const NodeId id = any_node();
  if (!is_usable(id) || !may_take_one_down()) return;
  note("clean_stop");
  stop_cleanly(id);
}

void Storm::stop_cleanly(NodeId id) {
  stopping_.insert(id);
  cluster_.node(id).executor().post([this, id] {
    cluster_.node(id).stop_cleanly([this, id] {
      went_down(id);
      restart_after(id, options_.fault_min, options_.fault_max);
    });
  });
}

// The leader restarts, and while the nodes vote, they are killed and restart within the same
// election. A vote must survive that.
void Storm::disturb_election() {
  const std::string name = random().chance(0.5) ? "bank" : "_system";
  const auto leader = cluster_.leader_of(name);
  if (!leader || !cluster_.node(*leader).is_up()) return;
  note("disturbed_election");
  cluster_.node(*leader).crash(sim::SimDisk::Crash::kill);
  went_down(*leader);
  restart(*leader);
  for (const NodeId id : nodes_of(name)) {
    // Slow disks delay vote requests, so that several candidates compete in one term.
    cluster_.node(id).disk().stall(
        random().between(Duration(std::chrono::milliseconds(50)), Duration(std::chrono::milliseconds(400))));
    cluster_.world().after(std::chrono::seconds(2), [this, id] { cluster_.node(id).disk().stall(Duration(0)); });
    for (std::uint64_t times = random().below(10); times > 0; --times) {
      cluster_.world().after(
          random().between(Duration(std::chrono::milliseconds(50)), Duration(std::chrono::milliseconds(1500))),
          [this, id] {
            if (!is_over_) reboot(id, sim::SimDisk::Crash::kill);
          });
    }
  }
}

// Crashes a node and restarts it before the others notice.
void Storm::reboot(NodeId id, sim::SimDisk::Crash kind) {
  if (!is_usable(id)) return;
  cluster_.node(id).crash(kind);
  went_down(id);
  restart_after(id, std::chrono::microseconds(200), std::chrono::milliseconds(4));
}

void Storm::calm() {
  is_over_ = true;
  end_duel();
  cluster_.network().set_faults({});
  cluster_.network().reset_qualities();
  cluster_.heal();
  for (const NodeId id : cluster_.ids()) {
    sim::SimNode& node = cluster_.node(id);
    node.disk().stall(Duration(0));
    relieve(id);
    node.set_clock_right();
    // Takes back a crash_soon() that has not struck. If the fuse has burnt, the node is dead.
    if (!node.fuse().is_burnt()) node.fuse().renew();
    if (stopping_.contains(id) && node.is_up()) {  // it is about to stop: restart it
      node.crash(sim::SimDisk::Crash::kill);
      went_down(id);
    }
    if (!node.is_up() && !node.fuse().is_burnt()) restart(id);
    if (node.fuse().is_burnt()) {
      node.crash(sim::SimDisk::Crash::kill);
      went_down(id);
      restart(id);
    }
  }
  stopping_.clear();
}

}  // namespace rift::chaos::storm
