// Three real nodes in a folder that the test chooses. For integration tests only; nodes.h offers
// more, in a folder of its own.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "tests/integration/nodes.h"

namespace rift::test {

class ClusterAt {
 public:
  explicit ClusterAt(const std::string& folder) : plan_(MUST(cluster::make_plan("test", folder, 3))) {
    supervisor_ = MUST(cluster::Supervisor::create(
        {.plan = plan_, .binary = places::rift_binary(), .start_limit = patience, .stop_limit = patience}));
    for (const auto& node : plan_.nodes) endpoints_.push_back(node.listen);
    MUST(supervisor_->start_all());
    MUST(admin::found_cluster(endpoints_, {.limit = patience}));
    MUST(admin::wait_until_ready(endpoints_, patience));
    EXPECT_THAT(admin::wait_until_connected(endpoints_, patience), testing::IsEmpty());
  }
  // Returns when every node knows the keyspace.
  void create(const topology::KeyspaceSpec& spec) {
    MUST(AdminClient(endpoints_.front(), patience).create_keyspace(spec));
    for (const std::string& endpoint : endpoints_) {
      ASSERT_TRUE(eventually([&] {
        const auto catalog = AdminClient(endpoint).catalog();
        return catalog && catalog->find(spec.name) != nullptr;
      })) << endpoint;
    }
  }
  // Like a power cut, except that the kernel still has what was not synced.
  void kill_and_start() {
    for (const auto& node : plan_.nodes) ASSERT_TRUE(supervisor_->kill(node.node));
    ASSERT_TRUE(supervisor_->start_all());
    const auto ready = admin::wait_until_ready(endpoints_, patience);
    ASSERT_TRUE(ready.has_value()) << ready.error().detail;
  }
  std::vector<cluster::NodeReport> report() const { return supervisor_->report(); }
  std::size_t running() const {
    std::size_t count = 0;
    for (const auto& report : supervisor_->report()) count += report.state == cluster::NodeState::running ? 1U : 0U;
    return count;
  }
  const std::vector<std::string>& endpoints() const { return endpoints_; }
  std::unique_ptr<Client> client(Duration deadline = patience) const {
    return MUST(Client::connect({.endpoints = endpoints_, .deadline = deadline, .connect_deadline = patience}));
  }

 private:
  const cluster::Plan plan_;
  std::vector<std::string> endpoints_;
  std::unique_ptr<cluster::Supervisor> supervisor_;
};

}  // namespace rift::test
