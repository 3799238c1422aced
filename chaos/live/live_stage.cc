#include "chaos/live/live_stage.h"

#include <algorithm>
#include <filesystem>

#include <fmt/core.h>

#include "admin/bootstrap.h"
#include "admin/members.h"
#include "base/limits.h"
#include "base/overloaded.h"
#include "chaos/experiment/resting_keys.h"
#include "chaos/live/redis_store.h"
#include "chaos/load/workload.h"

namespace rift::chaos::live {
namespace {

constexpr auto look_period = std::chrono::milliseconds(100);
constexpr auto call_limit = std::chrono::seconds(3);
constexpr auto leader_limit = std::chrono::seconds(20);
constexpr std::size_t pages_max = 10'000;

bool needs_node_faults(const experiment::Experiment& experiment) {
  return std::any_of(experiment.steps.begin(), experiment.steps.end(), [](const experiment::Step& step) {
    return step.action == experiment::Action::clock || step.action == experiment::Action::disk ||
           step.action == experiment::Action::power_loss;
  });
}

std::vector<std::string> values_of(const std::map<NodeId, std::string>& endpoints) {
  std::vector<std::string> list;
  for (const auto& [node, endpoint] : endpoints) list.push_back(endpoint);
  return list;
}

env::DiskFault disk_fault(const fault::Disk& disk) {
  env::DiskFault fault;
  fault.is_full = disk.trouble == fault::DiskTrouble::full;
  fault.do_syncs_fail = disk.trouble == fault::DiskTrouble::failing_sync;
  if (disk.trouble == fault::DiskTrouble::slow) fault.sync_delay = disk.by;
  return fault;
}

}  // namespace

// The threads of the watch and of the SDK post to the mailbox, so stop them first.
LiveStage::~LiveStage() {
  programs_.reset();
  jobs_.clear();
  faults_.clear();
  watch_.reset();
  store_.reset();
}

std::string LiveStage::why_not(const experiment::Step& step) const {
  if (step.action == experiment::Action::garble)
    return "TCP hides duplicated and reordered packets, so this fault needs the simulator";
  if (step.action == experiment::Action::disk && step.trouble == fault::DiskTrouble::lazy_sync)
    return "a disk that acknowledges a sync before the data is durable exists only in the simulator";
  return {};
}

Result<void> LiveStage::set_up(const experiment::Experiment& experiment) {
  experiment_ = experiment;
  const std::uint32_t founders = experiment.founders();
  cluster_ = TRY(LocalCluster::up({.name = "experiment",
                                   .dir = options_.dir,
                                   .nodes = founders + experiment.joining(),
                                   .binary = options_.binary,
                                   .node_faults = needs_node_faults(experiment),
                                   .on_down = options_.on_down}));
  link_faults_.emplace(cluster_->network(), LinkFaults::Traffic::full_mesh);
  endpoints_ = direct_endpoints(cluster_->plan());
  std::map<NodeId, std::string> founding = endpoints_;
  std::erase_if(founding, [founders](const auto& entry) { return entry.first.value() > founders; });
  const bool is_teaching = std::any_of(experiment.keyspaces.begin(), experiment.keyspaces.end(), [](const auto& spec) {
    return spec.sloppy || spec.wall_clock || spec.grace || spec.durability == topology::Durability::none;
  });
  TRY(admin::found_cluster(values_of(founding), {.allow_teaching = is_teaching}));
  TRY(admin::wait_until_ready(values_of(founding)));
  AdminClient admin(founding.begin()->second);
  std::vector<topology::KeyspaceSpec> specs = experiment.keyspaces;
  const bool has_programs =
      std::ranges::any_of(experiment.loads, [](const auto& load) { return !load.command.empty(); });
  for (std::uint32_t i = 0; has_programs && i < specs.size(); ++i) specs[i].redis_db = i;
  specs.insert(specs.end(), options_.playground.begin(), options_.playground.end());
  for (const topology::KeyspaceSpec& spec : specs) {
    auto made = admin.create_keyspace(spec);
    if (!made)
      return rift::fail(made.error().code, fmt::format("cannot create {}: {}", spec.name, made.error().detail));
    catalog_ = std::move(*made);
  }
  TRY(admin::wait_until_ready(values_of(founding)));
  (void)admin::wait_until_connected(values_of(founding));
  TRY(lead_from_first_owners(values_of(founding)));
  std::map<NodeId, std::string> proxies = client_endpoints(cluster_->plan());
  std::erase_if(proxies, [founders](const auto& entry) { return entry.first.value() > founders; });
  if (experiment.protocol == experiment::Protocol::redis) {
    TRY(connect_by_redis());
  } else {
    const bool unpinned = std::ranges::any_of(experiment.loads, &experiment::LoadPlan::is_unpinned);
    store_ = TRY(LiveStore::connect(
        proxies, {.retries = experiment.retries, .tokens = experiment.tokens, .unpinned = unpinned}, mailbox_, clock_));
  }
  programs_ = std::make_unique<Programs>(options_.programs_dir);
  if (options_.on_ready) options_.on_ready(cluster_->plan());
  return {};
}

Result<void> LiveStage::connect_by_redis() {
  Network& network = cluster_->network();
  RedisStore::Options options{.experiment = experiment_, .ports = {}, .calls = TRY(RedisCalls::create())};
  for (const cluster::NodePlan& node : cluster_->plan().nodes)
    options.ports[node.node] = TRY(network.add_beside({NodeId(), node.node}, node.redis));
  store_ = std::make_unique<RedisStore>(std::move(options), mailbox_, clock_);
  return {};
}

// Leadership moves there by itself after ten calm seconds, which may be in the middle of a fault.
Result<void> LiveStage::lead_from_first_owners(const std::vector<std::string>& endpoints) {
  const admin::Members members(endpoints);
  const auto deadline = std::chrono::steady_clock::now() + leader_limit;
  for (const auto& spec : experiment_.keyspaces) {
    const topology::Keyspace* keyspace = catalog_->find(spec.name);
    if (spec.mode != Mode::cp || keyspace == nullptr) continue;
    for (std::size_t i = 0; i < keyspace->partitions.size(); ++i) {
      const std::string partition = fmt::format("{}/{}", spec.name, i);
      auto moved = members.transfer(partition, keyspace->partitions[i].owners.front());
      while (!moved && moved.error().code == Code::no_leader && std::chrono::steady_clock::now() < deadline) {
        std::this_thread::sleep_for(std::chrono::milliseconds(20));  // the first election
        moved = members.transfer(partition, keyspace->partitions[i].owners.front());
      }
      TRY(std::move(moved));
    }
  }
  return {};
}

void LiveStage::start(std::function<void(Time, const experiment::Statuses&)> watch) {
  on_status_ = std::move(watch);
  watch_ = std::make_unique<NodeWatch>(endpoints_);
}

void LiveStage::start_sampling() {
  NodeWatch::Samples samples;
  for (const topology::KeyspaceSpec& spec : experiment_.keyspaces)
    samples[spec.name] = experiment::resting_keys(experiment_, spec, now());
  watch_->start_sampling(clock_, std::move(samples));
}

void LiveStage::run_until(Time time) {
  do {
    look();
    const Duration left = std::min<Duration>(time - clock_.now(), look_period);
    for (Task& task : mailbox_.take(std::max(left, Duration::zero()))) task();
  } while (clock_.now() < time);
}

void LiveStage::look() {
  const auto now = std::chrono::steady_clock::now();
  if (now < next_look_) return;
  next_look_ = now + look_period;
  if (on_status_) {
    experiment::Statuses statuses = watch_->statuses();
    follow_map(statuses);
    // A node that was removed behind a cut keeps its old replicas: nobody talks to it any more.
    std::erase_if(statuses, [this](const auto& entry) { return !catalog_->members.contains(entry.first); });
    on_status_(clock_.now(), statuses);
  }
  std::vector<int> pids;
  for (const auto& node : processes()) {
    if (node.state == cluster::NodeState::running) pids.push_back(node.pid);
  }
  cpu_wait_.observe(pids);
}

// The supervisor answers nobody while it starts or stops a node, and the load must go on. So while
// a job runs, this returns what the supervisor said last.
const std::vector<cluster::NodeReport>& LiveStage::processes() {
  std::erase_if(jobs_, [](const auto& job) { return job->is_done.load(); });
  if (jobs_.empty()) processes_ = cluster_->supervisor().report();
  return processes_;
}

std::shared_ptr<LiveStage::Job> LiveStage::run_job(std::function<Result<void>()> work) {
  auto job = std::make_shared<Job>();
  job->thread = std::jthread([raw = job.get(), work = std::move(work)] {
    if (const auto done = work(); !done) raw->error = done.error().detail;
    raw->is_done = true;
  });
  jobs_.push_back(job);
  return job;
}

Result<void> LiveStage::each(Begun& begun, const fault::Nodes& nodes, const std::function<Result<void>(NodeId)>& act) {
  for (const NodeId node : nodes) {
    TRY(act(node));
    ++begun.done;
  }
  return {};
}

Result<void> LiveStage::begin(experiment::FaultId id, const fault::Fault& fault) {
  TRY(link_faults_->begin(id, fault));
  return strike(faults_.emplace(id, Begun{.fault = fault}).first->second);
}

Result<void> LiveStage::strike(Begun& begun) {
  cluster::Supervisor& nodes = cluster_->supervisor();
  return std::visit(
      overloaded{
          [](const LinkFault auto&) -> Result<void> { return {}; },
          [&](const fault::Garble&) -> Result<void> {
            return rift::fail(Code::unsupported, "TCP hides duplicated and reordered packets");
          },
          [&](const fault::Kill& f) { return each(begun, f.nodes, [&](NodeId node) { return nodes.kill(node); }); },
          [&](const fault::PowerLoss& f) -> Result<void> {
            begun.done = f.nodes.size();
            return nodes.lose_power(f.nodes);
          },
          [&](const fault::Pause& f) { return each(begun, f.nodes, [&](NodeId node) { return nodes.pause(node); }); },
          [&](const fault::Restart& f) -> Result<void> {
            begun.jobs.push_back(run_job([&nodes, all = f.nodes]() -> Result<void> {
              for (const NodeId node : all) TRY(nodes.restart(node));
              return {};
            }));
            return {};
          },
          [&](const fault::StepClock& f) {
            return each(begun, f.nodes, [&](NodeId node) { return nodes.set_clock_offset(node, f.by); });
          },
          [&](const fault::Disk& f) {
            return each(begun, f.nodes, [&](NodeId node) { return nodes.disturb_disk(node, disk_fault(f)); });
          },
          [&](const fault::ChangeMembers& f) -> Result<void> {
            std::vector<std::string> endpoints = endpoints_of_majority();
            // A node that leaves never hears that it was forgotten.
            if (f.move == fault::MemberMove::remove && endpoints.size() > 1)
              std::erase(endpoints, endpoints_.at(f.node));
            begun.jobs.push_back(run_job([this, f, endpoints] { return change_members(f, endpoints); }));
            return {};
          }},
      begun.fault);
}

// The end of a fault clears what another one, which still lasts, has set on the same node.
Result<void> LiveStage::renew_others() {
  cluster::Supervisor& nodes = cluster_->supervisor();
  for (auto& [id, begun] : faults_) {
    if (begun.is_ended) continue;
    if (const auto* clock = std::get_if<fault::StepClock>(&begun.fault)) {
      for (const NodeId node : clock->nodes) TRY(nodes.set_clock_offset(node, clock->by));
    }
    if (const auto* disk = std::get_if<fault::Disk>(&begun.fault)) {
      for (const NodeId node : disk->nodes) TRY(nodes.disturb_disk(node, disk_fault(*disk)));
    }
  }
  return {};
}

// Whether another fault that still lasts keeps the node from running.
bool LiveStage::is_held(NodeId node) const {
  return std::any_of(faults_.begin(), faults_.end(), [node](const auto& entry) {
    const fault::Nodes nodes = entry.second.is_ended ? fault::Nodes() : fault::stopped_by(entry.second.fault);
    return std::find(nodes.begin(), nodes.end(), node) != nodes.end();
  });
}

// Only these can change the cluster map while links are cut.
std::vector<std::string> LiveStage::endpoints_of_majority() {
  fault::Links cut;
  for (const auto& [id, begun] : faults_) {
    const auto* one = std::get_if<fault::Cut>(&begun.fault);
    const fault::Links links = one == nullptr ? fault::Links() : one->links();
    cut.insert(cut.end(), links.begin(), links.end());
  }
  const auto reaches = [&](NodeId from, NodeId to) {
    return std::find(cut.begin(), cut.end(), fault::Link{from, to}) == cut.end() &&
           std::find(cut.begin(), cut.end(), fault::Link{to, from}) == cut.end();
  };
  const auto all = running();
  std::vector<std::string> able;
  for (const NodeId node : all) {
    const auto reached = std::count_if(all.begin(), all.end(), [&](NodeId other) { return reaches(node, other); });
    if (static_cast<std::size_t>(reached) * 2 > all.size()) able.push_back(endpoints_.at(node));
  }
  return able;
}

Result<void> LiveStage::change_members(const fault::ChangeMembers& change, const std::vector<std::string>& endpoints) {
  const admin::Members members(endpoints);
  cluster::Supervisor& nodes = cluster_->supervisor();
  switch (change.move) {
    case fault::MemberMove::add: {
      TRY(members.add(endpoints_.at(change.node)));  // it was started and not founded
      const std::uint32_t joined = change.node.value() - experiment_.founders();
      AdminClient admin(endpoints.front());
      for (const topology::KeyspaceSpec& spec : experiment_.keyspaces)
        TRY(admin.alter_keyspace({.name = spec.name, .read = {}, .write = {}, .copies = spec.copies + joined}));
      return {};
    }
    case fault::MemberMove::remove:
      TRY(members.remove(change.node, [](const std::string&) {}));
      return {};
    case fault::MemberMove::replace: {
      (void)nodes.kill(change.node);  // it may be dead already; if it still runs, the start fails
      std::error_code error;
      std::filesystem::remove_all(cluster::node_folder(cluster_->plan(), change.node) + "/data", error);
      if (error) return rift::fail(Code::io, "cannot empty the data directory: " + error.message());
      TRY(nodes.start(change.node));
      TRY(members.replace(change.node, endpoints_.at(change.node), admin::OnLoss::accept));
      return {};
    }
  }
  return {};
}

Result<experiment::Effect> LiveStage::end(experiment::FaultId id) {
  Begun& begun = faults_.at(id);
  begun.is_ended = true;
  cluster::Supervisor& nodes = cluster_->supervisor();
  experiment::Effect effect = TRY(link_faults_->end(id));
  const auto proven = [&](const char* what, std::uint64_t count) {
    effect.proofs.push_back({.what = what, .count = count});
  };
  // A start takes a while, and the load must go on.
  const auto start_again = [&](const fault::Nodes& all) {
    for (const NodeId node : all) {
      if (is_held(node)) continue;
      run_job([&nodes, node]() -> Result<void> {
        for (const auto& report : nodes.report()) {
          if (report.node != node || report.state == cluster::NodeState::running) continue;
          return report.state == cluster::NodeState::paused ? nodes.resume(node) : nodes.start(node);
        }
        return {};
      });
    }
  };
  const auto finished = [&](const char* what) {
    proven(what, static_cast<std::uint64_t>(std::count_if(begun.jobs.begin(), begun.jobs.end(), [](const auto& job) {
             return job->is_done && job->error.empty();
           })));
  };
  const auto ended = std::visit(
      overloaded{
          [](const LinkFault auto&) -> Result<void> { return {}; },
          [&](const fault::Garble&) -> Result<void> { return {}; },
          [&](const fault::Kill& f) -> Result<void> {
            return start_again(f.nodes), proven("killed nodes", begun.done), Result<void>();
          },
          [&](const fault::PowerLoss& f) -> Result<void> {
            return start_again(f.nodes), proven("power losses", begun.done), Result<void>();
          },
          [&](const fault::Pause& f) -> Result<void> {
            for (const NodeId node : f.nodes) {
              if (!is_held(node)) TRY(nodes.resume(node));
            }
            return proven("paused nodes", begun.done), Result<void>();
          },
          [&](const fault::Restart&) -> Result<void> { return finished("clean restarts"), Result<void>(); },
          [&](const fault::StepClock& f) -> Result<void> {
            for (const NodeId node : f.nodes) TRY(nodes.set_clock_offset(node, {}));
            return proven("clock jumps", begun.done), Result<void>();
          },
          [&](const fault::Disk& f) -> Result<void> {
            for (const NodeId node : f.nodes) TRY(nodes.disturb_disk(node, {}));
            start_again(fault::stopped_by(f));
            return proven("disk faults", begun.done), Result<void>();
          },
          [&](const fault::ChangeMembers&) -> Result<void> { return finished("membership changes"), Result<void>(); }},
      begun.fault);
  if (!ended) return tl::unexpected(ended.error());
  TRY(renew_others());
  for (const auto& job : begun.jobs) {
    if (job->is_done && !job->error.empty()) return rift::fail(Code::io, job->error);
  }
  return effect;
}

std::vector<NodeId> LiveStage::members() {
  std::vector<NodeId> members;
  for (const auto& [node, member] : catalog_->members) members.push_back(node);
  return members;
}

std::vector<NodeId> LiveStage::running() {
  std::vector<NodeId> running;
  for (const auto& node : cluster_->supervisor().report()) {
    if (node.state == cluster::NodeState::running && catalog_->members.contains(node.node))
      running.push_back(node.node);
  }
  return running;
}

// The map changes only with members and moves. It is fetched again when a node reports a newer one.
void LiveStage::follow_map(const experiment::Statuses& statuses) {
  for (const auto& [node, status] : statuses) {
    if (status.epoch <= catalog_->epoch) continue;
    auto newer = AdminClient(endpoints_.at(node), call_limit).catalog();
    if (newer && newer->epoch > catalog_->epoch) catalog_ = std::move(*newer);
  }
}

std::optional<topology::Keyspace> LiveStage::keyspace(const std::string& name) {
  const topology::Keyspace* found = catalog_->find(name);
  return found == nullptr ? std::nullopt : std::optional(*found);
}

Result<std::vector<InspectedKey>> LiveStage::copy_of(NodeId node, const std::string& keyspace) {
  AdminClient admin(endpoints_.at(node), call_limit);
  std::vector<InspectedKey> keys;
  std::string cursor;
  for (std::size_t number = 0; number < pages_max; ++number) {
    InspectPage page = TRY(admin.inspect(keyspace, cursor, limits::scan_page_keys_max));
    keys.insert(keys.end(), std::make_move_iterator(page.keys.begin()), std::make_move_iterator(page.keys.end()));
    cursor = std::move(page.next);
    if (cursor.empty()) break;
  }
  return keys;
}

Result<std::vector<ConcurrentLoss>> LiveStage::ledger_of(NodeId node, const std::string& keyspace) {
  AdminClient admin(endpoints_.at(node), call_limit);
  std::vector<ConcurrentLoss> losses;
  std::string cursor;
  for (std::size_t number = 0; number < pages_max; ++number) {
    LossPage page = TRY(admin.conflicts(keyspace, cursor, limits::scan_page_keys_max));
    losses.insert(losses.end(), std::make_move_iterator(page.losses.begin()),
                  std::make_move_iterator(page.losses.end()));
    if (page.next.empty()) break;
    cursor = std::move(page.next);
  }
  return losses;
}

Result<void> LiveStage::start_programs(const experiment::LoadPlan& load) {
  std::map<NodeId, std::string> proxies = client_endpoints(cluster_->plan());
  std::erase_if(proxies, [this](const auto& entry) { return entry.first.value() > experiment_.nodes; });
  const auto keyspaces = experiment_.keyspaces_of(load);
  Programs::Load programs{
      .command = load.command, .endpoints = proxies, .databases = experiment_.keyspaces, .only_prints = load.on_stores};
  if (keyspaces.size() == 1) programs.keyspace = keyspaces.front()->name;
  for (const cluster::NodePlan& node : cluster_->plan().nodes)
    programs.redis[node.node] = TRY(cluster_->network().add_beside({NodeId(), node.node}, node.redis));
  return programs_->start(programs);
}

Result<std::vector<experiment::Stage::Recorded>> LiveStage::stop_programs() {
  std::vector<Recorded> recorded;
  for (history::History& history : TRY(programs_->stop()))
    recorded.push_back({.history = std::move(history), .zero = clock_.start()});
  return recorded;
}

}  // namespace rift::chaos::live
