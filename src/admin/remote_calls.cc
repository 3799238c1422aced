// RemoteCalls: the calls of calls.h over gRPC.
#include <future>
#include <thread>

#include "admin/calls.h"
#include "admin/kept_connections.h"
#include "base/address.h"
#include "base/steady.h"

namespace rift::admin {
namespace {

// Longer than the nodes' own limits: edit_budget in node/map/map_editor.cc, join_patience in
// node/peers/roster.cc.
constexpr auto call_limit = std::chrono::seconds(6);
constexpr auto brief_call_limit = std::chrono::seconds(2);
// Includes an election before the map can change.
constexpr auto recovery_limit = std::chrono::seconds(15);

class RemoteCalls final : public Calls {
 public:
  Time now() override { return steady_now(); }
  void wait(Duration time) override { std::this_thread::sleep_for(time); }

  Result<IdentityReply> identity(const std::string& address) override {
    TRY(check_endpoint(address));
    AdminClient admin(address, call_limit);
    if (const auto reached = admin.wait_until_reachable(brief_call_limit); !reached)
      return rift::fail(Code::unreachable, "no node responds at " + address);
    return admin.identity();
  }
  Result<StatusReply> status(const std::string& address, Wait wait) override {
    return connections(wait).ask(address, &AdminClient::status);
  }
  std::vector<Result<StatusReply>> statuses(const std::vector<std::string>& addresses) override {
    std::vector<std::future<Result<StatusReply>>> asked;
    asked.reserve(addresses.size());
    for (const std::string& address : addresses)
      asked.push_back(std::async([this, &address] { return status(address, Wait::brief); }));
    std::vector<Result<StatusReply>> replies;
    replies.reserve(asked.size());
    for (auto& reply : asked) replies.push_back(reply.get());
    return replies;
  }
  Result<topology::Catalog> catalog(const std::string& address, Wait wait) override {
    return connections(wait).ask(address, &AdminClient::catalog);
  }
  Result<topology::Catalog> change(const std::string& address, const topology::MemberChange& change) override {
    return AdminClient(address, call_limit).change_members(change);
  }
  Result<topology::Catalog> alter(const std::string& address, const topology::KeyspaceAlteration& change) override {
    return AdminClient(address, call_limit).alter_keyspace(change);
  }
  Result<topology::Catalog> recover(const std::string& address, const topology::AcceptedLoss& loss) override {
    return AdminClient(address, recovery_limit).recover(loss);
  }
  Result<void> join(const std::string& address, const topology::Catalog& map) override {
    return AdminClient(address, call_limit).join(map);
  }

 private:
  KeptConnections& connections(Wait wait) { return wait == Wait::brief ? brief_ : usual_; }

  KeptConnections brief_{brief_call_limit};
  KeptConnections usual_{call_limit};
};

}  // namespace

std::shared_ptr<Calls> make_remote_calls() { return std::make_shared<RemoteCalls>(); }

}  // namespace rift::admin
