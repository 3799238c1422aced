// The simulated cluster as the commands of src/admin see it. They reach every node that runs. Each
// call runs the world until it has its answer.
#pragma once

#include "admin/members.h"
#include "chaos/sim/cluster.h"

namespace rift::chaos::storm {

class SimCalls : public admin::Calls {
 public:
  explicit SimCalls(sim::Cluster& cluster) : cluster_(cluster) {}

  // Ends a command that would wait for ever. After `limit`, catalog() fails until the next command
  // begins. Its first failure calls `on_overrun`.
  void begin_command(Duration limit, std::function<void()> on_overrun);

  Time now() override { return cluster_.world().now(); }
  void wait(Duration time) override { cluster_.world().run_for(time); }
  Result<IdentityReply> identity(const std::string& address) override;
  Result<StatusReply> status(const std::string& address, Wait wait) override;
  std::vector<Result<StatusReply>> statuses(const std::vector<std::string>& addresses) override;
  Result<topology::Catalog> catalog(const std::string& address, Wait wait) override;
  Result<topology::Catalog> change(const std::string& address, const topology::MemberChange& change) override;
  Result<topology::Catalog> alter(const std::string& address, const topology::KeyspaceAlteration& change) override;
  Result<topology::Catalog> recover(const std::string& address, const topology::AcceptedLoss& loss) override;
  Result<void> join(const std::string& address, const topology::Catalog& map) override;

  template <class T>
  Result<T> call(const std::string& address, std::function<void(Admin&, Admin::Done<T>)> verb) {
    sim::SimNode& node = *TRY(running_at(address));
    const auto answer = std::make_shared<std::optional<Result<T>>>();
    node.executor().post([&node, verb = std::move(verb), answer] {
      verb(node.admin(), [answer](Result<T> result) { answer->emplace(std::move(result)); });
    });
    if (!cluster_.wait([&] { return answer->has_value(); }, std::chrono::seconds(15)))
      return fail(Code::timeout, "no answer");
    return std::move(**answer);
  }

 private:
  Result<sim::SimNode*> running_at(const std::string& address);

  sim::Cluster& cluster_;
  Time command_end_ = Time::max();
  std::function<void()> on_overrun_;  // empty once it has been called
};

}  // namespace rift::chaos::storm
