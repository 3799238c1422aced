#include "topology/move.h"

#include "topology/address.h"

namespace rift::topology {

Result<Catalog> move_member(const Catalog& catalog, const Member& member) {
  const std::string name = to_string(member.node);
  const Member* known = catalog.member(member.node);
  if (known == nullptr) return fail(Code::invalid, name + " is not a member of this cluster");
  if (known->disk != member.disk || known->state == MemberState::lost)
    return fail(
        Code::invalid,
        name +
            " cannot change its address: it joined with a different data directory, or was declared permanently lost");
  TRY(check_addresses(member));
  if (known->client_address == member.client_address && known->peer_address == member.peer_address) return catalog;
  Catalog result = catalog;
  result.epoch = MapEpoch(catalog.epoch.value() + 1);
  Member& moved = result.members.at(member.node);
  moved.client_address = member.client_address;
  moved.peer_address = member.peer_address;
  return result;
}

}  // namespace rift::topology
