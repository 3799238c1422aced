// The cluster of a test: real `rift serve` processes on loopback. The processes and their folder go
// away with the object. One thread.
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "admin/bootstrap.h"
#include "admin/members.h"
#include "client/admin.h"
#include "client/client.h"
#include "cluster/supervisor.h"
#include "tests/integration/program.h"

namespace rift::test {

// Binaries with sanitizers are slow on a busy machine.
constexpr auto patience = std::chrono::seconds(60);

// Calls `done` until it returns true. Returns false after `limit`.
inline bool eventually(const std::function<bool()>& done, Duration limit = patience) {
  const auto deadline = std::chrono::steady_clock::now() + limit;
  for (int pause_ms = 10; !done(); pause_ms = std::min(pause_ms + 5, 100)) {
    if (std::chrono::steady_clock::now() > deadline) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(pause_ms));
  }
  return true;
}

class Nodes {
 public:
  using Words = std::vector<std::string>;
  // Supervised by this process, without proxies.
  struct Options {
    std::uint32_t count = 3;
    std::uint32_t founders = count;  // the others belong to no cluster
    std::string dir{};               // empty: in folder()
    std::string before_start{};      // shell commands, such as "ulimit -n 128"; $0 is in folder()
    std::function<void(cluster::NodePlan&)> change_plan{};
    bool node_faults = false;
    // These keyspaces are created, and get the key "before" through each founder.
    std::vector<topology::KeyspaceSpec> seeded{};
  };
  // Started by `rift cluster up`, so that `rift net` and `rift cluster` work. There is no
  // supervisor() then.
  struct ByCommand {
    std::uint32_t count = 3;
    bool node_faults = false;
  };

  explicit Nodes(std::uint32_t count) : Nodes(count, count) {}
  Nodes(std::uint32_t count, std::uint32_t founders) : Nodes(Options{.count = count, .founders = founders}) {}
  explicit Nodes(const Options& options) {
    auto planned =
        MUST(cluster::make_plan("test", options.dir.empty() ? folder_.path() + "/c" : options.dir, options.count));
    if (options.change_plan) std::ranges::for_each(planned.nodes, options.change_plan);
    const std::string script = "#!/bin/sh\n" + options.before_start + "\nexec '" + rift_binary() + "' \"$@\"\n";
    supervisor_ = MUST(cluster::Supervisor::create(
        {.plan = planned,
         .binary = options.before_start.empty() ? rift_binary() : folder_.write("start-rift", script, true),
         .start_limit = patience,
         .stop_limit = patience,
         .node_faults = options.node_faults}));
    MUST(supervisor_->start_all());
    auto founding = addresses();
    founding.resize(options.founders);
    MUST(admin::found_cluster(founding, {.limit = patience}));
    MUST(admin::wait_until_ready(founding, patience));
    EXPECT_THAT(admin::wait_until_connected(founding, patience), testing::IsEmpty());
    for (const topology::KeyspaceSpec& spec : options.seeded) seed(spec, options.founders);
  }
  explicit Nodes(const ByCommand& options) {
    Words words{"cluster", "up", "--nodes", std::to_string(options.count)};
    if (options.node_faults) words.emplace_back("--faults");
    run_json(words, "cluster_up");
  }
  ~Nodes() {
    if (!supervisor_) must({"cluster", "down"});
  }

  // Runs `rift` on this cluster.
  Finished run(Words words) const {
    if (supervisor_) words.insert(words.end(), {"--endpoints", addresses().front()});
    return program_.run(std::move(words));
  }
  Finished must(const Words& words, int exit = 0) const {
    Finished finished = run(words);
    EXPECT_EQ(finished.exit, exit) << testing::PrintToString(words) << finished.out << finished.err;
    return finished;
  }
  json run_json(Words words, const std::string& schema, int exit = 0) const {
    words.insert(words.end(), {"-o", "json"});
    const std::string out = must(words, exit).out;
    EXPECT_EQ(schema_error(out, schema), "") << out;
    return json::parse(out, nullptr, false);
  }
  const Program& program() const { return program_; }

  cluster::Supervisor& supervisor() { return *supervisor_; }
  const Folder& folder() const { return folder_; }
  cluster::Plan plan() const {
    if (supervisor_) return supervisor_->plan();
    return MUST(cluster::read_plan(folder_.path() + "/rift/default"));
  }
  std::string log(NodeId id) const { return read_text(cluster::node_folder(plan(), id) + "/log"); }
  cluster::NodePlan node(NodeId id) const { return *plan().find(id); }
  std::string data(NodeId id) const { return cluster::node_folder(plan(), id) + "/data"; }
  std::vector<NodeId> ids() const {
    std::vector<NodeId> result;
    for (const auto& node : plan().nodes) result.push_back(node.node);
    return result;
  }
  std::vector<std::string> addresses() const {
    std::vector<std::string> result;
    for (const auto& node : plan().nodes) result.push_back(node.listen);
    return result;
  }
  std::vector<int> pids() const {
    std::vector<int> result;
    for (const auto& node : plan().nodes) result.push_back(node.pid);
    return result;
  }
  cluster::NodeReport report(NodeId id) const {
    for (const auto& report : supervisor_->report()) {
      if (report.node == id) return report;
    }
    return {};
  }

  // Returns when every running node of the cluster knows the keyspace and, in cp, it has a leader.
  void create(const topology::KeyspaceSpec& spec) {
    MUST(AdminClient(addresses().front(), patience).create_keyspace(spec));
    ASSERT_TRUE(eventually([&] { return everybody_knows(spec.name); })) << spec.name;
    if (spec.mode == Mode::cp) {
      ASSERT_TRUE(eventually([&] { return leader(spec.name).has_value(); })) << spec.name;
    }
  }

  // Like a power cut, except that the kernel still has what was not synced.
  void kill_and_start() {
    for (const NodeId id : ids()) ASSERT_TRUE(supervisor_->kill(id));
    ASSERT_TRUE(supervisor_->start_all());
    const auto ready = admin::wait_until_ready(addresses(), patience);
    ASSERT_TRUE(ready.has_value()) << ready.error().detail;
  }

  // Makes the first owner the leader. Otherwise leadership may move there by itself, ten seconds
  // after the first election, and a request that is sent only once may be refused.
  void lead_from_first_owner(const std::string& name) {
    MUST(admin::Members(addresses()).transfer(name, keyspace(name).value().partitions.front().owners.front()));
  }

  std::optional<topology::Keyspace> keyspace(const std::string& name) const {
    for (const std::string& address : running()) {
      const auto catalog = AdminClient(address).catalog();
      if (catalog && catalog->find(name) != nullptr) return *catalog->find(name);
    }
    return std::nullopt;
  }

  // Waits until every running node reaches `count` nodes, itself included.
  bool reach_each_other(std::size_t count) const {
    return eventually([&] {
      for (const std::string& address : running()) {
        const auto status = AdminClient(address).status();
        if (!status || status->status.reachable.size() < count) return false;
      }
      return true;
    });
  }

  // Returns the leader of the keyspace's first partition: the node that reports itself as leader in
  // the highest term.
  std::optional<NodeId> leader(const std::string& name) const {
    const auto wanted = keyspace(name);
    std::optional<NodeId> result;
    Term term;
    for (const std::string& address : running()) {
      const auto status = AdminClient(address).status();
      if (!wanted || !status) continue;
      for (const ReplicaStatus& replica : status->status.replicas) {
        if (replica.partition != wanted->partitions.front().id || replica.role != ReplicaRole::leader ||
            replica.term < term)
          continue;
        term = replica.term;
        result = status->status.identity.node;
      }
    }
    return result;
  }
  // The same, after an election that may be under way.
  NodeId next_leader(const std::string& name) const {
    std::optional<NodeId> result;
    EXPECT_TRUE(eventually([&] { return (result = leader(name)).has_value(); })) << name;
    return result.value_or(NodeId());
  }
  NodeId follower(const std::string& name) const {
    const NodeId leads = next_leader(name);
    for (const NodeId id : ids()) {
      if (id != leads) return id;
    }
    return {};
  }

  std::unique_ptr<Client> client(Duration deadline = patience) const {
    return MUST(Client::connect({.endpoints = addresses(), .deadline = deadline, .connect_deadline = patience}));
  }
  // A client that sends to this node only.
  std::unique_ptr<Client> client_of(NodeId id, Duration deadline = patience, bool retry = true) const {
    return MUST(Client::connect({.endpoints = {node(id).listen},
                                 .pin = node(id).listen,
                                 .deadline = deadline,
                                 .connect_deadline = patience,
                                 .attempt_timeout = deadline,
                                 .retry = retry}));
  }

  // The addresses of the nodes that run.
  std::vector<std::string> running() const {
    std::vector<std::string> result;
    for (const auto& planned : plan().nodes) {
      if (supervisor_ ? report(planned.node).state == cluster::NodeState::running : planned.pid != 0)
        result.push_back(planned.listen);
    }
    return result;
  }

 private:
  void seed(const topology::KeyspaceSpec& spec, std::uint32_t founders) {
    create(spec);
    for (std::uint32_t id = 1; id <= founders; ++id) {
      const auto writer = client_of(NodeId(id));
      EXPECT_TRUE(eventually([&] { return writer->put(spec.name, "before", "kept").is_done(); })) << id;
    }
  }
  bool everybody_knows(const std::string& name) const {
    for (const std::string& address : running()) {
      const auto identity = AdminClient(address).identity();
      if (identity && identity->identity.cluster.is_zero()) continue;  // it belongs to no cluster
      const auto catalog = AdminClient(address).catalog();
      if (!catalog || catalog->find(name) == nullptr) return false;
    }
    return true;
  }

  Folder folder_;
  Program program_{folder_, {"XDG_STATE_HOME=" + folder_.path()}};
  std::unique_ptr<cluster::Supervisor> supervisor_;
};

// Returns the node's own copy of a keyspace.
inline std::vector<InspectedKey> own_copy(const std::string& address, const std::string& keyspace) {
  AdminClient admin(address, patience);
  std::vector<InspectedKey> keys;
  std::string cursor;
  do {
    auto page = admin.inspect(keyspace, cursor, 1000);
    EXPECT_TRUE(page) << page.error().detail;
    if (!page) break;
    keys.insert(keys.end(), page->keys.begin(), page->keys.end());
    cursor = page->next;
  } while (!cursor.empty());
  return keys;
}

inline std::string describe(const Answer& answer) {
  return std::string(to_string(answer.outcome)) + " " + std::string(to_string(answer.code)) + " " + answer.why;
}

}  // namespace rift::test
