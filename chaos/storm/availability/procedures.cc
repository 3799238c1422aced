#include "chaos/storm/availability/procedures.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "admin/labels.h"
#include "admin/rebalance.h"
#include "backup/cut.h"
#include "base/node_list.h"
#include "chaos/storm/availability/residency.h"
#include "health/quorum.h"
#include "topology/loss.h"
#include "topology/moves.h"
#include "topology/owners.h"
#include "topology/region_copies.h"
#include "topology/regions.h"

namespace rift::chaos::storm {
namespace {

using namespace std::chrono_literals;

constexpr Duration command_limit = 4s;  // without progress
constexpr Duration command_time_max = 5min;
constexpr Duration rest_limit = 60s;
constexpr int contending_clients = 24;
constexpr std::uint64_t ledger_accounts = 10;

void ignore_line(const std::string&) {}

Result<void> without_value(const Result<topology::Catalog>& result) {
  if (!result) return Failed(result.error());
  return {};
}

}  // namespace

// The operator knows which nodes are sound, and names those with the newest map first.
admin::Members Procedures::members() {
  calls_->begin_command(command_time_max, [this] {
    run_.result.failures.push_back(
        fmt::format("a command neither ended nor gave up within {:g} s", to_seconds(command_time_max)));
  });
  const admin::Members first({sim::SimNetwork::address_of(situation_.running_members().front())}, command_limit,
                             calls_);
  std::vector<std::string> endpoints;
  const health::Survey seen = MUST(first.survey());
  for (const NodeId id : admin::best_informed_first(seen)) endpoints.push_back(sim::SimNetwork::address_of(id));
  return admin::Members(std::move(endpoints), command_limit, calls_);
}

std::vector<NodeId> Procedures::dead_members() {
  const model::Faults now = situation_.faults(situation_.map());
  return {now.down.begin(), now.down.end()};
}

std::string Procedures::run_one() {
  Rng& random = run_.world.random();
  const bool is_healthy = situation_.is_healthy();
  const fault::Geography& geography = cluster_.network().geography();
  const std::vector<NodeId> dead = dead_members();
  const NodeId some = any_of(dead.empty() ? situation_.running_members() : dead);
  const auto grow = [&]() -> Result<void> {
    TRY(add(geography.region_of(some)));
    return random.chance(0.5) ? rebalance() : remove(some);
  };
  std::vector<std::pair<std::string, std::function<Result<void>()>>> choices = {
      {"add", grow},
      {"remove", [&] { return remove(some); }},
      {"replace", [&] { return replace(); }},
      {"stop", [&] { return stop_a_node(); }},
      {"rebalance", [&] { return rebalance(); }}};
  if (cluster_.nodes().size() >= limits::members_max) choices.erase(choices.begin());
  const bool has_shares = run_.options.extra == Extra::residency;
  if (has_shares) choices.insert(choices.end(), 4, {"relocate", [&] { return relocate(); }});
  if (is_healthy) {
    choices.emplace_back("rolling_restart", [&] { return restart_in_turn(); });
    choices.insert(choices.end(), 2, {"backup", [&] { return back_up(); }});
    if (!geography.regions.empty() && !has_shares) choices.emplace_back("label", [&] { return label(); });
  } else if (!geography.regions.empty()) {
    choices.insert(choices.end(), 2, {"replace", [&] { return replace(); }});
  }
  if (!dead.empty()) choices.insert(choices.end(), 4, {"recover", [&] { return recover(); }});
  const auto& [name, procedure] = choices[random.below(choices.size())];
  situation_.note(name);
  const auto done = procedure();
  situation_.note(done ? name + "_done" : name + "_refused_or_stuck: " + done.error().detail);
  // A cut around all members separates them only from a new one.
  const bool was_unhindered = is_healthy && situation_.faults(situation_.map()).cuts.empty();
  if (!done && was_unhindered && (done.error().code != Code::invalid || name == "label"))
    run_.result.failures.push_back(
        fmt::format("the procedure {} failed on a healthy cluster: {}", name, done.error().detail));
  return name;
}

// The leaders of a keyspace with a leader region must stay there, if another voter can take over.
Result<void> Procedures::stop_cleanly(NodeId id) {
  const health::Survey before = survey();
  if (const auto found = obstacles_to_stop(before, id); !found.empty())
    return fail(found.front().is_lasting ? Code::invalid : Code::not_ready,
                found.front().partition + ": " + found.front().why);
  sim::SimNode& node = cluster_.node(id);
  situation_.note("stop_allowed: " + to_string(id));
  node.executor().post([this, &node] { node.stop_cleanly([this, &node] { run_.node_down(node.id()); }); });
  // A node whose disk hangs cannot finish, so the service manager kills it.
  if (!cluster_.wait([&] { return !node.is_up(); }, 10s)) situation_.kill(id);
  run_.world.run_for(1s);
  const health::Survey after = MUST(members().survey());
  for (std::size_t i = 0; i < before.groups.size(); ++i) {
    const health::Group& group = before.groups[i];
    const std::string& home = before.catalog.find(group.keyspace)->leader_region;
    const auto is_at_home = [&](NodeId it) { return !home.empty() && topology::region_of(before.catalog, it) == home; };
    if (group.leader != id || std::ranges::count_if(reliable_among(before, group, group.voters), is_at_home) < 2 ||
        !is_at_home(id))
      continue;
    situation_.note("leader_stopped_at_home");
    if (!is_at_home(after.groups[i].leader))
      run_.result.failures.push_back(
          fmt::format("the planned stop of {} moved the leader of {} out of {}", to_string(id), group.name, home));
  }
  return {};
}

Result<void> Procedures::stop_a_node() { return stop_cleanly(any_of(situation_.running_members())); }

// It begins with a leader, and leaves out most nodes of a large cluster.
Result<void> Procedures::restart_in_turn() {
  const std::vector<NodeId> all = situation_.running_members();
  for (const NodeId id : {cluster_.leader_of("locks").value_or(all.front()), any_of(all)}) {
    auto stopped = stop_cleanly(id);
    for (const Time end = run_.world.now() + rest_limit;
         !stopped && stopped.error().code == Code::not_ready && run_.world.now() < end; stopped = stop_cleanly(id))
      run_.world.run_for(500ms);
    TRY(std::move(stopped));
    MUST(cluster_.restart(id));
    audit_.excuse(id);
    run_.world.run_for(500ms);
  }
  return {};
}

// The geography gives every node id a region.
Result<void> Procedures::add(const std::string& region) {
  NodeId id(1);
  while (cluster_.nodes().contains(id) || cluster_.network().geography().region_of(id) != region)
    id = NodeId(id.value() + 1);
  sim::SimNode& node = cluster_.add_node(id);
  cluster_.wait([&] { return node.is_ready(); }, 1s);
  to_add_.push_back(id);
  TRY(members().add(sim::SimNetwork::address_of(id)));
  to_add_.pop_back();
  return {};
}

Result<void> Procedures::rebalance() {
  const admin::Members admin = members();
  const admin::Rebalancing begun = TRY(admin::rebalance(admin, {}));
  std::set<std::string> moving;
  for (const admin::Move& move : begun.moves) moving.insert(move.keyspace);
  for (const auto& [name, why] : begun.skipped) situation_.note(fmt::format("rebalance_skipped: {}: {}", name, why));
  return without_value(admin.await_moves(begun.map, moving, ignore_line));
}

Result<void> Procedures::set_shares(const std::string& keyspace, const topology::RegionCopies& shares) {
  const admin::Members admin = members();
  const topology::KeyspaceAlteration change{.name = keyspace, .read = {}, .write = {}, .region_copies = shares};
  const auto seen = TRY(admin.survey_of_links());
  TRY(admin::check_keeps_service(seen, change));
  const auto altered = TRY(admin.alter(change));
  return without_value(admin.await_moves(altered, {keyspace}, ignore_line));
}

// Gives a keyspace other replicas per region. That ends LOCAL_MAJORITY in a region that gets none.
Result<void> Procedures::relocate() {
  Rng& random = run_.world.random();
  const topology::Catalog map = situation_.map();
  const topology::Keyspace& keyspace = *map.find(std::array{"bank", "carts", "likes", "locks"}[random.below(4)]);
  std::map<std::string, std::uint32_t> sizes;
  for (const NodeId id : topology::active_members(map)) ++sizes[topology::region_of(map, id)];
  const topology::RegionCopies shares = draw_shares(sizes, keyspace.leader_region, random);
  situation_.note(fmt::format("new_shares: {} {}", keyspace.name, to_string(shares)));
  for (const auto& [id, member] : map.members) {
    if (keyspace.read == Level::local_majority && copies_in(shares, member.region) == 0) audit_.excuse(id);
  }
  return set_shares(keyspace.name, shares);
}

Result<void> Procedures::remove(NodeId id) {
  auto removed = without_value(members().remove(id, ignore_line));
  if (removed) situation_.note("member_removed: " + to_string(id));
  if (removed) situation_.stop_for_good(id);
  if (!removed && removed.error().code != Code::invalid) to_remove_.push_back(id);
  return removed;
}

// The operator gives up a disk only if the command would not ask for --accept-loss.
Result<void> Procedures::replace() {
  const health::Survey seen = survey();
  std::vector<NodeId> nodes = topology::active_members(seen.catalog);
  std::erase_if(nodes, [&](NodeId it) { return !admin::check_replacement(seen, it); });
  if (nodes.empty()) return fail(Code::invalid, "every disk is needed");
  const NodeId id = any_of(nodes);
  for (const health::Group& group : seen.groups) {
    std::vector<NodeId> others = group.voters;
    std::erase(others, id);
    const bool keeps_quorum = 2 * reliable_among(seen, group, others).size() > group.voters.size();
    if (group.mode == Mode::cp && !keeps_quorum) return fail(Code::invalid, group.name + " needs that disk");
  }
  situation_.kill(id);
  situation_.give_new_disk(id);
  audit_.excuse_all();  // the disk's failure is a fault, not a part of the procedure
  to_replace_.push_back(id);
  TRY(members().replace(id, ""));
  to_replace_.pop_back();
  return {};
}

// It gives up some of the dead nodes, but never the last replica of a partition.
Result<void> Procedures::recover() {
  std::vector<NodeId> lost = dead_members();
  if (lost.size() > 1 && run_.world.random().chance(0.5)) {
    const std::vector<NodeId> region = situation_.members_in_region_of(any_of(lost));
    std::erase_if(lost, [&](NodeId id) { return !holds(region, id); });
  }
  const health::Survey seen = survey();
  for (const health::Group& group : seen.groups) {
    if (std::ranges::all_of(group.owners, [&](NodeId id) { return holds(lost, id); }))
      return fail(Code::invalid, group.name + " would be gone");
  }
  const admin::LossPlan plan = TRY(admin::plan_loss(seen, lost));
  const auto recovered = members().recover(plan, ignore_line);
  if (!recovered && took_no_effect(recovered.error().code)) return Failed(recovered.error());
  for (const std::string& line : plan.consequences)
    owes_recovery_ = owes_recovery_ || line.find("run this recovery again") != line.npos;
  for (const NodeId id : lost) situation_.stop_for_good(id);
  to_remove_.insert(to_remove_.end(), lost.begin(), lost.end());
  return without_value(recovered);
}

Result<void> Procedures::label_regions() {
  const std::vector<NodeId> all = situation_.running_members();
  const fault::Geography& geography = cluster_.network().geography();
  for (const fault::Region& region : geography.regions) {
    std::vector<NodeId> nodes = all;
    std::erase_if(nodes, [&](NodeId id) { return geography.region_of(id) != region.name; });
    TRY(admin::label_members(members(), nodes, region.name));
  }
  return {};
}

// Takes the labels away, creates a keyspace with regional levels, and labels the cluster again. If
// the command refuses that, the operator does what its message says.
Result<void> Procedures::label() {
  const std::vector<NodeId> all = situation_.running_members();
  const topology::KeyspaceSpec early{.name = "early",
                                     .mode = Mode::ap,
                                     .partitions = 3,
                                     .read = Level::local_majority,
                                     .write = Level::local_majority};
  TRY(admin::label_members(members(), all, ""));
  TRY(create(early));
  if (const auto labelled = label_regions(); !labelled) {
    situation_.note("label_refused: " + labelled.error().detail);
    for (const char* name : {"early", "carts"})
      TRY(members().alter({.name = name, .read = Level::majority, .write = Level::majority}));
    TRY(label_regions());
    const topology::Keyspace& carts = *situation_.before().find("carts");
    TRY(members().alter({.name = "carts", .read = carts.read, .write = carts.write}));
  }
  for (const NodeId id : all) {
    for (int i = 0; i < 8; ++i) {
      const Response read = audit_.ask(id, {.keyspace = "early", .key = Bytes(std::to_string(i))});
      if (read.outcome != Outcome::done)
        return fail(Code::io, "after labelling, a read at the default level got: " + read.why);
    }
  }
  return drop("early");
}

// There are few accounts, so transfers wait for each other in long chains.
void Procedures::transfer_again() {
  if (!is_contending_) return void(--transferring_);
  Rng& random = run_.world.random();
  const std::uint64_t payer = random.below(ledger_accounts);
  caller::Operation transfer{.keyspace = "ledger", .verb = Verb::txn, .key = Bytes(std::to_string(payer))};
  for (const std::uint64_t account : {payer, (payer + 1 + random.below(ledger_accounts - 1)) % ledger_accounts})
    transfer.operands.ensure().then_steps.push_back(
        {.verb = Verb::increment, .key = Bytes(std::to_string(account)), .delta = 1});
  audit_.send(any_of(topology::active_members(situation_.before())), std::move(transfer),
              [this](const Response&) { run_.world.after(100ms, [this] { transfer_again(); }); });
}

Result<void> Procedures::back_up() {
  TRY(create({.name = "ledger", .mode = Mode::cp, .partitions = 8}));
  is_contending_ = true;
  for (transferring_ = 0; transferring_ < contending_clients; ++transferring_) transfer_again();
  run_.world.run_for(2s);
  const auto take = [&]() -> Result<void> {
    TRY(backup_nodes_.connect(situation_.running_members().front(), false));
    const topology::Keyspace& ledger = *backup_nodes_.catalog()->find("ledger");
    const auto cut = TRY(backup::Cut::take(backup_nodes_, ledger));
    for (const topology::Partition& partition : ledger.partitions) TRY(cut->read(partition));
    return {};
  };
  auto taken = take();
  is_contending_ = false;
  ASSERT(cluster_.wait([this] { return transferring_ == 0; }, 2 * limits::request_budget_default));
  TRY(drop("ledger"));
  return taken;
}

Result<void> Procedures::create(const topology::KeyspaceSpec& spec) {
  TRY(calls_->call<topology::Catalog>(sim::SimNetwork::address_of(situation_.running_members().front()),
                                      [&](Admin& admin, auto done) { admin.create_keyspace(spec, std::move(done)); }));
  run_.world.run_for(2s);
  return {};
}

Result<void> Procedures::drop(const std::string& keyspace) {
  return without_value(calls_->call<topology::Catalog>(
      sim::SimNetwork::address_of(situation_.running_members().front()),
      [&](Admin& admin, auto done) { admin.drop_keyspace(keyspace, std::move(done)); }));
}

Result<void> Procedures::finish() {
  run_.world.run_for(2s);
  std::string why;
  for (const Time end = run_.world.now() + rest_limit; run_.world.now() < end; run_.world.run_for(1s)) {
    why.clear();
    const auto succeeds = [&](const Result<topology::Catalog>& done) {
      if (!done) why = done.error().detail;
      return done.has_value();
    };
    std::erase_if(to_replace_, [&](NodeId id) { return succeeds(members().replace(id, "")); });
    std::erase_if(to_add_, [&](NodeId id) { return succeeds(members().add(sim::SimNetwork::address_of(id))); });
    if (owes_recovery_) {
      const auto plan = admin::plan_loss(survey(), to_remove_);
      if (plan && !plan->loss.survivors.empty()) succeeds(members().recover(*plan, ignore_line));
    }
    std::erase_if(to_remove_, [&](NodeId id) {
      const topology::Catalog map = situation_.map();
      if (topology::is_active(map, id) && cluster_.node(id).is_up()) return true;  // it never began
      const auto plan = topology::is_active(map, id) ? admin::plan_loss(survey(), to_remove_) : fail(Code::invalid, "");
      if (!succeeds(plan ? members().recover(*plan, ignore_line) : members().remove(id, ignore_line))) return false;
      situation_.stop_for_good(id);
      return situation_.map().member(id) == nullptr;
    });
    const health::Survey seen = survey();
    for (const auto& [id, member] : seen.catalog.members) {
      if (const auto found = obstacles_to_count(seen, id); !found.empty())
        why = found.front().partition + ": " + found.front().why;
    }
    for (const auto& [name, keyspace] : seen.catalog.keyspaces) {
      const bool is_system = keyspace.id == topology::system_keyspace;
      if (const auto moves = admin::moves_in(seen, name); !is_system && !moves.empty()) why = admin::describe(moves);
      for (const topology::Partition& partition : keyspace.partitions) {
        if (!lost_owners_of(keyspace, partition).empty()) why = name + " still counts lost replicas";
      }
    }
    if (!why.empty() || !to_remove_.empty()) continue;
    owes_recovery_ = false;
    return {};
  }
  return fail(Code::timeout, "the healed cluster does not come to rest: " + why);
}

Result<void> Procedures::regrow(const topology::Catalog& first) {
  const fault::Geography& geography = cluster_.network().geography();
  const auto surplus_beside = [&](NodeId id) {
    const auto is_there = [&](const auto& it) { return geography.region_of(it.first) == geography.region_of(id); };
    return std::ranges::count_if(situation_.map().members, is_there) - std::ranges::count_if(first.members, is_there);
  };
  for (const auto& [id, member] : first.members) {
    while (surplus_beside(id) < 0) TRY(add(geography.region_of(id)));
  }
  for (const auto& [name, keyspace] : first.keyspaces) {
    if (!keyspace.region_copies.empty()) TRY(set_shares(name, keyspace.region_copies));
  }
  for (const auto& [id, member] : first.members) {
    while (surplus_beside(id) > 0) TRY(remove(situation_.members_in_region_of(id).back()));
  }
  return rebalance();
}

}  // namespace rift::chaos::storm
