#include "topology/address.h"

#include <algorithm>

#include <fmt/format.h>

namespace rift::topology {

Result<void> check_addresses(const Member& member) {
  if (member.client_address.empty() || member.peer_address.empty())
    return fail(Code::invalid, to_string(member.node) + " has not reported its client and peer addresses");
  if (std::max(member.client_address.size(), member.peer_address.size()) > address_bytes_max)
    return fail(Code::too_large, fmt::format("an address can have at most {} bytes", address_bytes_max));
  return {};
}

}  // namespace rift::topology
