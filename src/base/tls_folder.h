// The files of a TLS folder, and the names in their certificates. A node or a client has one such
// folder. The file names are those of a Kubernetes secret.
#pragma once

#include <string>
#include <string_view>

#include "base/ids.h"

namespace rift {

struct TlsFolder {
  std::string path;  // empty: no TLS
  bool is_set() const { return !path.empty(); }
  std::string authority() const { return path + "/ca.crt"; }
  std::string certificate() const { return path + "/tls.crt"; }
  std::string key() const { return path + "/tls.key"; }
};

// These are DNS names in certificates, but nobody resolves them. So a node may change its address
// and keep its certificate.
inline constexpr const char* any_node_name = "riftkv";  // every node has it; clients check it
inline constexpr std::string_view node_name_suffix = ".riftkv";
inline constexpr std::string_view user_name_suffix = ".user.riftkv";
inline std::string certified_name(NodeId node) { return to_string(node).append(node_name_suffix); }

}  // namespace rift
