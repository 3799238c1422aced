// The token with which a machine joins a closed cluster: one line of JSON. Pure.
//
// The new node's key is valid for a year, so the token holds it only encrypted. The secret is in
// the cluster map, as the token hash of a temporary administrator whose token nobody has. The join
// token has that user's certificate. Once this expires or the user is removed, it opens nothing.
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
  // The temporary user. Empty: the two keys above are not encrypted, as from earlier releases.
  std::string user{};
  access::KeyPair of_user{};
};

std::string invitation_text(const Invitation& invitation);
// The input is untrusted. An error repeats nothing of it.
Result<Invitation> parse_invitation(const std::string& text);

}  // namespace rift::cli
