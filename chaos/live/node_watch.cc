#include "chaos/live/node_watch.h"

#include <algorithm>
#include <chrono>

#include "history/record.h"

namespace rift::chaos::live {
namespace {

constexpr auto period = std::chrono::milliseconds(100);
// The status of many Raft groups is large, and frequent polls would starve a small machine.
constexpr int many_groups = 9;
constexpr auto slow_period = std::chrono::milliseconds(300);
constexpr auto look_limit = std::chrono::seconds(1);
constexpr auto fresh = std::chrono::milliseconds(600);

void nap(const std::stop_token& stop, std::chrono::steady_clock::time_point until) {
  while (!stop.stop_requested() && std::chrono::steady_clock::now() < until)
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
}

}  // namespace

NodeWatch::NodeWatch(const Endpoints& endpoints) : endpoints_(endpoints) {
  for (const auto& [node, endpoint] : endpoints_) {
    threads_.emplace_back(
        [this, node = node, endpoint = endpoint](const std::stop_token& stop) { ask(stop, node, endpoint); });
  }
}

NodeWatch::~NodeWatch() {
  for (std::jthread& thread : threads_) thread.request_stop();  // each may be in a call
}

void NodeWatch::ask(const std::stop_token& stop, NodeId node, const std::string& endpoint) {
  AdminClient admin(endpoint, look_limit);
  while (!stop.stop_requested()) {
    const auto begun = std::chrono::steady_clock::now();
    auto status = admin.status();
    const bool is_large =
        status && std::ranges::count(status->status.replicas, Mode::cp, &ReplicaStatus::mode) >= many_groups;
    if (status) {
      const Lock lock(mutex_);
      heard_[node] = {std::move(status->status), std::chrono::steady_clock::now()};
    }
    nap(stop, begun + (is_large ? slow_period : period));
  }
}

std::map<NodeId, NodeStatus> NodeWatch::statuses() const {
  const auto now = std::chrono::steady_clock::now();
  const Lock lock(mutex_);
  std::map<NodeId, NodeStatus> statuses;
  for (const auto& [node, heard] : heard_) {
    if (now - heard.at < fresh) statuses.emplace(node, heard.status);
  }
  return statuses;
}

void NodeWatch::start_sampling(const RunClock& clock, Samples keys) {
  keys_ = std::move(keys);
  threads_.emplace_back([this, &clock](const std::stop_token& stop) { sample(stop, clock); });
}

void NodeWatch::sample(const std::stop_token& stop, const RunClock& clock) {
  std::map<NodeId, AdminClient> admins;
  for (const auto& [node, endpoint] : endpoints_) admins.emplace(node, AdminClient(endpoint, look_limit));
  while (!stop.stop_requested()) {
    const auto begun = std::chrono::steady_clock::now();
    for (const auto& [keyspace, keys] : keys_) {
      check::VersionSample taken;
      bool is_whole = true;
      for (const std::string& key : keys) {
        for (auto& [node, admin] : admins) {
          const auto view = admin.inspect_key(keyspace, key);
          is_whole = is_whole && view.has_value();
          if (!view) break;
          const bool is_owner = std::find(view->owners.begin(), view->owners.end(), node) != view->owners.end();
          // Two sets of one version may differ.
          if (is_owner)
            taken.versions[key].push_back(history::version_text(view->version) + ' ' +
                                          std::to_string(view->value_hash));
        }
        if (!is_whole || stop.stop_requested()) break;
      }
      if (!is_whole || stop.stop_requested()) continue;  // a node did not answer
      taken.at = clock.now();                            // by now the copies were as found
      const Lock lock(mutex_);
      samples_[keyspace].push_back(std::move(taken));
    }
    nap(stop, begun + check::sample_period);
  }
}

std::vector<check::VersionSample> NodeWatch::samples(const std::string& keyspace) const {
  const Lock lock(mutex_);
  const auto found = samples_.find(keyspace);
  return found == samples_.end() ? std::vector<check::VersionSample>() : found->second;
}

}  // namespace rift::chaos::live
