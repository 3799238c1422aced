// Real `rift serve` processes with settings that the test chooses, founded as one cluster with a
// keyspace `bank`. For integration tests only.
#pragma once

#include "tests/integration/nodes.h"

namespace rift::test {

class Planned {
 public:
  struct Options {
    std::uint32_t nodes = 3;
    std::uint32_t founders = 3;
    // A shell command that runs before each node, such as "ulimit -n 128".
    std::string limits = {};
    // Replaces an address of the plan, such as "127.0.0.1:20001", by another one.
    std::function<std::string(std::string)> address = nullptr;
  };
  explicit Planned(const Options& options) {
    auto plan = MUST(cluster::make_plan("test", folder_.path() + "/c", options.nodes));
    for (cluster::NodePlan& node : plan.nodes) {
      if (options.address == nullptr) break;
      for (std::string* text : {&node.listen, &node.peer_listen, &node.http}) *text = options.address(*text);
    }
    const std::string script = "#!/bin/sh\n" + options.limits + "\nexec '" + places::rift_binary() + "' \"$@\"\n";
    supervisor_ = MUST(cluster::Supervisor::create({.plan = plan,
                                                    .binary = folder_.write("limited-rift", script, true),
                                                    .start_limit = patience,
                                                    .stop_limit = patience}));
    MUST(supervisor_->start_all());
    founders_ = addresses();
    founders_.resize(options.founders);
    MUST(admin::found_cluster(founders_, {.limit = patience}));
    MUST(admin::wait_until_ready(founders_, patience));
    EXPECT_THAT(admin::wait_until_connected(founders_, patience), testing::IsEmpty());
    MUST(AdminClient(founders_.front(), patience).create_keyspace({.name = "bank", .mode = Mode::cp}));
    // Waits until every founder knows the keyspace.
    for (std::uint32_t id = 1; id <= options.founders; ++id) {
      const auto client = client_of(id);
      EXPECT_TRUE(eventually([&] { return client->put("bank", "before", "kept").is_done(); })) << id;
    }
  }

  cluster::Supervisor& supervisor() { return *supervisor_; }
  const Folder& folder() const { return folder_; }
  cluster::NodePlan node(std::uint32_t id) const { return *supervisor_->plan().find(NodeId(id)); }
  const std::vector<std::string>& founders() const { return founders_; }
  std::vector<std::string> addresses() const {
    std::vector<std::string> result;
    for (const auto& node : supervisor_->plan().nodes) result.push_back(node.listen);
    return result;
  }
  std::string log(std::uint32_t id) const { return folder_.read("c/n" + std::to_string(id) + "/log"); }

  // A new connection to this node only.
  std::unique_ptr<Client> client_of(std::uint32_t id) const {
    return MUST(Client::connect({.endpoints = {node(id).listen},
                                 .pin = node(id).listen,
                                 .deadline = patience,
                                 .connect_deadline = patience,
                                 .attempt_timeout = patience}));
  }

 private:
  Folder folder_;
  std::unique_ptr<cluster::Supervisor> supervisor_;
  std::vector<std::string> founders_;
};

}  // namespace rift::test
