#include "chaos/stores/store_stage.h"

#include <algorithm>

#include <fmt/core.h>

#include "chaos/stores/probe.h"

namespace rift::chaos::stores {
namespace {

constexpr Duration report_period = std::chrono::milliseconds(100);
// Sentinel demotes an old primary up to 20 s after the heal.
constexpr Duration settle_limit = std::chrono::seconds(60);

// Empty if all nodes are ready and hold the same.
std::string find_unsettled(const StoreCluster& cluster, const std::vector<Reply>& dumps) {
  for (std::size_t i = 0; i < dumps.size(); ++i) {
    const std::string node = to_string(cluster.nodes()[i]);
    if (!cluster.state_of(cluster.nodes()[i]).is_ready) return node + " was not ready";
    if (!dumps[i].is_ok()) return fmt::format("the dump of {} failed: {}", node, dumps[i].response.why);
    if (dumps[i].dump != dumps.front().dump)
      return fmt::format("{} and {} still differed", to_string(cluster.nodes().front()), node);
  }
  return {};
}

}  // namespace

std::string why_not_on_stores(const experiment::Step& step) {
  using enum experiment::Action;
  const auto on_nodes = {kill, pause, restart, heal};
  if (is_on_links(step.action) || std::ranges::count(on_nodes, step.action) > 0) return {};
  return "this fault is available only for RiftKV";
}

Result<void> StoreStage::set_up(const experiment::Experiment& experiment) {
  for (std::uint32_t n = 1; n <= experiment.founders(); ++n) members_.emplace_back(n);
  std::vector<NodeId> nodes = members_;
  std::rotate(nodes.begin(), std::ranges::find(nodes, options_.first), nodes.end());
  cluster_ = TRY(StoreCluster::up(
      {.recipe = options_.recipe, .shell = options_.shell, .clock = clock_, .nodes = nodes, .logs = options_.logs}));
  link_faults_.emplace(cluster_->network(), live::LinkFaults::Traffic::unknown);
  cluster_->clients().set_levels(options_.levels);
  for (const auto& [keyspace, level] : options_.levels) {
    const std::vector<std::string> missing = TRY(probe_writes(*cluster_, level));
    if (missing.empty()) continue;
    broken_[keyspace] = {fmt::format("acknowledged writes that reached no replica, before any fault: {} (such as {})",
                                     missing.size(), missing.front())};
  }
  return {};
}

void StoreStage::start(std::function<void(Time, const experiment::Statuses&)> watch) {
  watch_ = std::move(watch);
  report_leaders();
}

void StoreStage::report_leaders() {
  experiment::Statuses statuses;
  for (const NodeId node : members_) {
    const NodeState state = cluster_->state_of(node);
    ReplicaStatus& replica = statuses[node].replicas.emplace_back();
    replica.role = state.is_leader ? ReplicaRole::leader : ReplicaRole::follower;
    replica.term = Term(state.term);
  }
  watch_(now(), statuses);
}

void StoreStage::run_until(Time time) {
  do {
    if (!cluster_->serve(time - now())) return;  // check_programs() has the error
    if (now() < next_report_) continue;
    next_report_ = now() + report_period;
    report_leaders();
    continue_restarts();
  } while (now() < time);
}

Result<bool> StoreStage::check_programs() {
  TRY(cluster_->serve(Duration::zero()));
  return programs_.have_begun();
}

Result<void> StoreStage::start_programs(const experiment::LoadPlan& load) {
  return programs_.start(load.command, options_.logs, *cluster_);
}

Result<std::vector<experiment::Stage::Recorded>> StoreStage::stop_programs() {
  const auto is_first = [this](const auto& it) { return it.second == options_.recipe.levels.front().name; };
  std::vector<Recorded> recorded;
  for (history::History& history : TRY(programs_.read(std::ranges::find_if(options_.levels, is_first)->first)))
    recorded.push_back({.history = std::move(history), .zero = clock_.start()});
  return recorded;
}

// A node restarts when the one before it is ready again.
void StoreStage::continue_restarts() {
  for (auto& [id, active] : active_) {
    const auto* restart = std::get_if<fault::Restart>(&active.fault);
    if (restart == nullptr || active.restarts == restart->nodes.size()) continue;
    if (active.restarts == 0 || cluster_->state_of(restart->nodes[active.restarts - 1]).is_ready)
      cluster_->restart(restart->nodes[active.restarts++]);
  }
}

Result<void> StoreStage::apply_node_faults() {
  using Wish = StoreCluster::Wish;
  for (const NodeId node : members_) {
    Wish wish = Wish::running;
    for (const auto& [id, active] : active_) {
      if (std::ranges::count(fault::nodes_of(active.fault), node) == 0) continue;
      if (std::holds_alternative<fault::Kill>(active.fault)) wish = Wish::dead;
      if (std::holds_alternative<fault::Pause>(active.fault) && wish != Wish::dead) wish = Wish::paused;
    }
    TRY(cluster_->set(node, wish));
  }
  return {};
}

Result<void> StoreStage::begin(experiment::FaultId id, const fault::Fault& fault) {
  active_.emplace(id, Active{.fault = fault});
  TRY(link_faults_->begin(id, fault));
  continue_restarts();
  return apply_node_faults();
}

Result<experiment::Effect> StoreStage::end(experiment::FaultId id) {
  const Active ended = std::move(active_.extract(id).mapped());
  experiment::Effect effect = TRY(link_faults_->end(id));
  const fault::Nodes nodes = fault::nodes_of(ended.fault);
  if (std::holds_alternative<fault::Kill>(ended.fault)) effect.proofs.push_back({"killed nodes", nodes.size()});
  if (std::holds_alternative<fault::Pause>(ended.fault)) effect.proofs.push_back({"paused nodes", nodes.size()});
  if (std::holds_alternative<fault::Restart>(ended.fault)) {
    const bool is_done = ended.restarts == nodes.size() && !nodes.empty() && cluster_->is_running(nodes.back());
    effect.proofs.push_back({"restart steps that finished in time", is_done ? 1U : 0U});
  }
  TRY(apply_node_faults());
  return effect;
}

std::vector<NodeId> StoreStage::running() {
  std::vector<NodeId> nodes = members_;
  std::erase_if(nodes, [this](NodeId node) { return !cluster_->is_running(node); });
  return nodes;
}

std::optional<topology::Keyspace> StoreStage::keyspace(const std::string& name) {
  topology::Keyspace keyspace;
  keyspace.name = name;
  keyspace.copies = static_cast<std::uint32_t>(members_.size());
  keyspace.partitions = {{.id = PartitionId(), .owners = members_}};
  return keyspace;
}

Result<std::optional<experiment::Dump>> StoreStage::settled_dump(const std::string& keyspace) {
  std::vector<Reply> dumps;
  std::string& obstacle = unsettled_[keyspace];
  const auto attempt = [&]() -> Result<bool> {
    dumps = TRY(cluster_->dumps(options_.levels.at(keyspace)));
    obstacle = find_unsettled(*cluster_, dumps);
    return obstacle.empty();
  };
  if (!TRY(cluster_->await(settle_limit, attempt))) {
    obstacle = fmt::format("{:.0f} s after the load, {}", to_seconds(settle_limit), obstacle);
    return std::optional<experiment::Dump>();
  }
  std::erase_if(dumps.front().dump, [](const auto& entry) { return entry.first.starts_with(probe_prefix); });
  return std::optional(std::move(dumps.front().dump));
}

}  // namespace rift::chaos::stores
