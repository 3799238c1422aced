#include "bench/split_nodes.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <thread>

#include <fmt/format.h>

#include "admin/bootstrap.h"
#include "bench/pace.h"
#include "client/admin.h"

namespace rift::bench {
namespace {

namespace fs = std::filesystem;

constexpr Duration split_look_limit = std::chrono::seconds(5);

// User and system time of a process. They are fields 14 and 15 of /proc/PID/stat; counting starts
// after the name in parentheses, see proc(5).
Result<double> cpu_seconds_of(int pid) {
  std::ifstream file(fmt::format("/proc/{}/stat", pid));
  std::string line;
  if (!std::getline(file, line)) return fail(Code::io, fmt::format("/proc/{}/stat cannot be read", pid));
  std::istringstream rest(line.substr(line.rfind(')') + 1));
  std::string skipped;
  for (int field = 3; field < 14; ++field) rest >> skipped;
  std::uint64_t user = 0;
  std::uint64_t system = 0;
  if (!(rest >> user >> system)) return fail(Code::io, fmt::format("/proc/{}/stat has an unexpected format", pid));
  return static_cast<double>(user + system) / static_cast<double>(::sysconf(_SC_CLK_TCK));
}

}  // namespace

Result<std::unique_ptr<SplitNodes>> SplitNodes::create(const Options& options) {
  std::unique_ptr<SplitNodes> nodes(new SplitNodes(options.folder, options.keep));
  if (const auto started = nodes->start(options); !started) return tl::unexpected<Error>(started.error());
  return nodes;
}

SplitNodes::~SplitNodes() {
  cluster_.reset();
  std::error_code ignored;
  if (!keep_) fs::remove_all(folder_, ignored);
}

Result<void> SplitNodes::start(const Options& options) {
  cluster_ = TRY(chaos::live::LocalCluster::up({.name = "trial", .dir = folder_ + "/c", .nodes = options.nodes}));
  TRY(admin::found_cluster(endpoints(), {.limit = start_limit}));
  TRY(admin::wait_until_ready(endpoints(), start_limit));
  const topology::KeyspaceSpec spec{
      .name = keyspace, .mode = Mode::ap, .copies = options.copies, .partitions = options.partitions};
  catalog_ = TRY(AdminClient(endpoints().front(), start_limit).create_keyspace(spec));
  for (const Time give_up = now() + start_limit; !runs_every_copy(); std::this_thread::sleep_for(poll_period)) {
    if (now() > give_up) return fail(Code::timeout, "timed out waiting for all replicas of the keyspace to start");
  }
  return {};
}

// Also false until every node reaches all others.
bool SplitNodes::runs_every_copy() const {
  std::size_t running = 0;
  for (const std::string& endpoint : endpoints()) {
    const auto reply = AdminClient(endpoint, split_look_limit).status();
    if (!reply || reply->status.reachable.size() < cluster_->plan().nodes.size()) return false;
    running += static_cast<std::size_t>(std::count_if(reply->status.replicas.begin(), reply->status.replicas.end(),
                                                      [](const ReplicaStatus& it) { return it.mode == Mode::ap; }));
  }
  return running == placement().partitions.size() * placement().copies;
}

std::vector<std::string> SplitNodes::endpoints() const {
  std::vector<std::string> result;
  for (const auto& node : cluster_->plan().nodes) result.push_back(node.listen);
  return result;
}

Result<void> SplitNodes::cut(const chaos::live::Groups& groups) {
  TRY(cluster_->network().cut(groups, chaos::live::CutKind::both_ways));
  return {};
}

Result<void> SplitNodes::heal() {
  TRY(cluster_->network().heal(""));
  return {};
}

Result<std::uint64_t> SplitNodes::undelivered() const {
  std::uint64_t total = 0;
  for (const std::string& endpoint : endpoints()) {
    for (const ReplicaStatus& replica : TRY(AdminClient(endpoint, split_look_limit).status()).status.replicas)
      total += replica.mode == Mode::ap ? replica.hints + replica.pending : 0;
  }
  return total;
}

Result<void> SplitNodes::wait_until_delivered(Duration limit) const {
  for (const Time give_up = now() + limit; now() < give_up; std::this_thread::sleep_for(poll_period)) {
    const auto left = undelivered();
    if (left && *left == 0) return {};
  }
  return fail(Code::timeout, "the nodes still have pending hints");
}

Result<SplitNodes::Usage> SplitNodes::usage() const {
  Usage usage;
  for (const auto& report : cluster_->supervisor().report()) usage.cpu_seconds += TRY(cpu_seconds_of(report.pid));
  for (const auto& link : cluster_->network().show()) {
    if (link.id.from == NodeId()) continue;  // the link of pinned clients
    usage.bytes_between += link.counters.bytes_forward + link.counters.bytes_back;
  }
  return usage;
}

Result<admin::Copies> SplitNodes::compare() const {
  admin::Copies copies = admin::read_copies(catalog_, placement());
  if (copies.silent.empty()) return copies;
  const auto& [node, why] = *copies.silent.begin();
  return fail(Code::unreachable, to_string(node) + ": " + why);
}

TrialResult run_on_split_nodes(const SplitNodes::Options& options,
                               const std::function<Result<TrialReport>(SplitNodes&)>& trial) {
  const auto nodes = SplitNodes::create(options);
  if (!nodes) return {.report = tl::unexpected<Error>(nodes.error())};
  return end_trial(**nodes, trial(**nodes));
}

}  // namespace rift::bench
