// The nodes of a real cluster. It remembers those that do not answer, and waits less long for them.
#pragma once

#include <functional>
#include <map>
#include <set>

#include "backup/nodes.h"
#include "client/admin.h"
#include "client/client.h"

namespace rift::backup {

class RemoteNodes final : public Nodes {
 public:
  // Calls `on_page` for each page of a dump, also for one without records.
  explicit RemoteNodes(Client& client, std::function<void()> on_page = {})
      : client_(client), on_page_(std::move(on_page)) {}

  Time now() override;
  void wait(Duration time) override;
  std::shared_ptr<const topology::Catalog> catalog() override { return client_.catalog(); }
  Result<topology::Catalog> catalog_of(const topology::Member& member) override { return admin_of(member).catalog(); }
  Result<DumpPage> dump(const topology::Member& member, const DumpRequest& request) override;
  std::vector<Result<DumpPage>> dump_all(const std::vector<DumpCall>& calls) override;
  Result<std::vector<Response>> execute(std::vector<caller::Operation> operations) override;

 private:
  AdminClient& admin_of(const topology::Member& member);

  Client& client_;
  std::function<void()> on_page_;
  std::map<std::string, AdminClient> admins_;        // by address
  std::map<std::string, AdminClient> brief_admins_;  // those of dump_all()
  std::set<NodeId> silent_;
};

}  // namespace rift::backup
