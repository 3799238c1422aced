#include "chaos/storm/availability/sim_calls.h"

#include <utility>

namespace rift::chaos::storm {

void SimCalls::begin_command(Duration limit, std::function<void()> on_overrun) {
  command_end_ = now() + limit;
  on_overrun_ = std::move(on_overrun);
}

Result<sim::SimNode*> SimCalls::running_at(const std::string& address) {
  for (const auto& [id, node] : cluster_.nodes()) {
    if (sim::SimNetwork::address_of(id) == address && node->is_up()) return node.get();
  }
  return fail(Code::unreachable, "no node responds at " + address);
}

Result<IdentityReply> SimCalls::identity(const std::string& address) {
  return IdentityReply{TRY(call<NodeIdentity>(address, &Admin::identity)), address, address};
}

// Adds what only the process of a real node knows.
Result<StatusReply> SimCalls::status(const std::string& address, Wait) {
  sim::SimNode& node = *TRY(running_at(address));
  StatusReply reply{.status = cluster_.status(node.id()), .client_address = address, .peer_address = address};
  reply.status.counters.set(NodeCounter::protocol, node.protocol());
  if (node.disk().pressure() == env::Pressure::disk_full) reply.status.disk = env::Space{.reserve_bytes = 1};
  return reply;
}

std::vector<Result<StatusReply>> SimCalls::statuses(const std::vector<std::string>& addresses) {
  std::vector<Result<StatusReply>> replies;
  replies.reserve(addresses.size());
  for (const std::string& address : addresses) replies.push_back(status(address, Wait::brief));
  return replies;
}

Result<topology::Catalog> SimCalls::catalog(const std::string& address, Wait) {
  if (now() > command_end_) {
    if (on_overrun_) std::exchange(on_overrun_, nullptr)();
    return fail(Code::timeout, "the command has run for too long");
  }
  return call<topology::Catalog>(address, &Admin::catalog);
}

Result<topology::Catalog> SimCalls::change(const std::string& address, const topology::MemberChange& change) {
  return call<topology::Catalog>(address,
                                 [change](Admin& admin, auto done) { admin.change_members(change, std::move(done)); });
}

Result<topology::Catalog> SimCalls::alter(const std::string& address, const topology::KeyspaceAlteration& change) {
  return call<topology::Catalog>(address,
                                 [change](Admin& admin, auto done) { admin.alter_keyspace(change, std::move(done)); });
}

Result<topology::Catalog> SimCalls::recover(const std::string& address, const topology::AcceptedLoss& loss) {
  return call<topology::Catalog>(address, [loss](Admin& admin, auto done) { admin.recover(loss, std::move(done)); });
}

Result<void> SimCalls::join(const std::string& address, const topology::Catalog& map) {
  return call<void>(address, [map](Admin& admin, auto done) { admin.join(map, std::move(done)); });
}

}  // namespace rift::chaos::storm
