// The token with which a machine joins a closed cluster: one line of JSON. It holds the new node's
// private key, and one of root that soon expires. Pure.
#pragma once

#include <string>
#include <vector>

#include "access/certificates.h"

namespace rift::cli {

struct Invitation {
  NodeId node;
  std::vector<std::string> endpoints;  // of the members
  access::Identity identity;
  access::KeyPair root{};  // adds the node, whose own certificate counts only after that
};

std::string invitation_text(const Invitation& invitation);
// The input is untrusted. An error repeats nothing of it.
Result<Invitation> parse_invitation(const std::string& text);

}  // namespace rift::cli
