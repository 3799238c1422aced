#include "admin/outsiders.h"

#include <algorithm>
#include <future>

#include <fmt/format.h>

namespace rift::admin {
namespace {

constexpr auto outsider_limit = std::chrono::seconds(2);

// A node with a newer map may have joined just now. A node that knows of its removal is not ready.
bool serves_as_former_member(const NodeStatus& status, const topology::Catalog& catalog) {
  if (!status.ready || status.identity.cluster != catalog.cluster || status.epoch >= catalog.epoch) return false;
  const topology::Member* member = catalog.member(status.identity.node);
  return member == nullptr || member->state == topology::MemberState::lost || member->disk != status.identity.disk;
}

}  // namespace

std::vector<Diagnosis> diagnose_outsiders(const std::vector<std::string>& endpoints, const topology::Catalog& catalog) {
  std::map<std::string, std::future<Result<StatusReply>>> asked;
  for (const std::string& address : endpoints) {
    const auto is_there = [&](const auto& entry) {
      return entry.second.client_address == address && entry.second.state != topology::MemberState::lost;
    };
    if (std::ranges::none_of(catalog.members, is_there))
      asked[address] = std::async([address] { return AdminClient(address, outsider_limit).status(); });
  }
  std::vector<Diagnosis> found;
  for (auto& [address, answer] : asked) {
    const Result<StatusReply> reply = answer.get();
    if (!reply || !serves_as_former_member(reply->status, catalog)) continue;
    found.push_back({.topic = "endpoints",
                     .severity = Diagnosis::Severity::problem,
                     .cause = fmt::format("the former member {} still serves at {}; the cluster never gets its writes",
                                          to_string(reply->status.identity.node), address),
                     .remedy = "stop that node for good, and remove its address from the clients' endpoints"});
  }
  return found;
}

}  // namespace rift::admin
