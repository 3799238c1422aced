#include "bench/trial_nodes.h"

#include <filesystem>
#include <thread>

#include <fmt/format.h>

#include "admin/bootstrap.h"
#include "bench/pace.h"
#include "client/admin.h"
#include "cluster/plan.h"

namespace rift::bench {
namespace {

namespace fs = std::filesystem;

constexpr Duration look_limit = std::chrono::seconds(1);

}  // namespace

Result<std::unique_ptr<TrialNodes>> TrialNodes::create(const TrialOptions& options) {
  std::unique_ptr<TrialNodes> nodes(new TrialNodes(options.folder, options.keep));
  if (const auto started = nodes->start(options); !started) return tl::unexpected<Error>(started.error());
  return nodes;
}

TrialNodes::~TrialNodes() {
  supervisor_.reset();
  std::error_code ignored;
  if (!keep_) fs::remove_all(folder_, ignored);
}

Result<void> TrialNodes::start(const TrialOptions& options) {
  const auto plan = TRY(cluster::make_plan("trial", folder_ + "/c", options.nodes));
  supervisor_ = TRY(cluster::Supervisor::create({.plan = plan, .start_limit = start_limit, .stop_limit = start_limit}));
  TRY(supervisor_->start_all());
  TRY(admin::found_cluster(endpoints(), {.limit = start_limit}));
  TRY(admin::wait_until_ready(endpoints(), start_limit));
  const topology::KeyspaceSpec spec{.name = keyspace, .mode = Mode::cp, .copies = options.nodes};
  const auto catalog = TRY(AdminClient(endpoints().front(), start_limit).create_keyspace(spec));
  partition_ = catalog.find(keyspace)->partitions.front().id;
  return wait_until_caught_up(start_limit);
}

std::vector<std::string> TrialNodes::endpoints() const {
  std::vector<std::string> result;
  for (const auto& node : supervisor_->plan().nodes) result.push_back(node.listen);
  return result;
}

std::string TrialNodes::address(NodeId node) const { return supervisor_->plan().find(node)->listen; }

std::map<NodeId, ReplicaStatus> TrialNodes::replicas() const {
  std::map<NodeId, ReplicaStatus> result;
  const auto plan = supervisor_->plan();
  for (const auto& report : supervisor_->report()) {
    if (report.state != cluster::NodeState::running) continue;
    const auto reply = AdminClient(plan.find(report.node)->listen, look_limit).status();
    if (!reply) continue;
    for (const ReplicaStatus& replica : reply->status.replicas) {
      if (replica.partition == partition_) result[report.node] = replica;
    }
  }
  return result;
}

Result<TrialNodes::Leader> TrialNodes::leader() const {
  for (const Time give_up = now() + start_limit; now() < give_up; std::this_thread::sleep_for(poll_period)) {
    Leader best;
    for (const auto& [node, replica] : replicas()) {
      if (replica.role == ReplicaRole::leader && replica.term >= best.term) best = {.node = node, .term = replica.term};
    }
    if (best.node != NodeId()) return best;
  }
  return fail(Code::no_leader, fmt::format("no leader for {}", keyspace));
}

Result<void> TrialNodes::wait_until_caught_up(Duration limit) const {
  const std::size_t count = supervisor_->plan().nodes.size();
  LogIndex target;
  for (const Time give_up = now() + limit; now() < give_up; std::this_thread::sleep_for(poll_period)) {
    const auto all = replicas();
    bool has_leader = false;
    bool caught_up = all.size() == count;
    for (const auto& [node, replica] : all) {
      if (replica.role == ReplicaRole::leader && target == LogIndex()) target = replica.commit;
      has_leader = has_leader || replica.role == ReplicaRole::leader;
    }
    for (const auto& [node, replica] : all) caught_up = caught_up && replica.applied >= target;
    if (has_leader && caught_up) return {};
  }
  return fail(Code::timeout, "timed out waiting for all nodes to catch up");
}

}  // namespace rift::bench
