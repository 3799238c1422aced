// A small certificate authority on OpenSSL, and the checks of a node's TLS folder. Keys are ECDSA
// P-256. Certificates and keys are PEM text. Functions with a folder block.
#pragma once

#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/time.h"
#include "base/tls_folder.h"

namespace rift::access {

// From then on, a node warns of the end of its certificate.
constexpr std::chrono::days expiry_notice{30};

constexpr const char* change_authority_hint =
    "change the CA, as docs/reference/security.md describes; a new node certificate does not help";

struct KeyPair {
  std::string certificate;
  std::string key;
};
// The content of a TLS folder.
struct Identity {
  std::string authority;
  KeyPair own;
};

struct Subject {
  NodeId node{};       // either this,
  std::string user{};  // or this
  // A node: the names and IP addresses by which other programs, such as curl, dial it.
  std::vector<std::string> hosts{};
  std::chrono::seconds life{};
};

Result<KeyPair> make_authority(std::chrono::seconds life);
Result<Identity> issue(const KeyPair& authority, const Subject& subject);

// An authority's folder holds ca.crt and ca.key. write_authority() replaces neither.
Result<KeyPair> read_authority(const std::string& folder);
Result<void> write_authority(const std::string& folder, const KeyPair& authority);
Result<void> write_identity(const TlsFolder& folder, const Identity& identity);
// Fails if the folder holds the certificate of somebody else, or does not trust the new authority.
Result<void> check_renewal(const TlsFolder& folder, const Identity& renewed);
Result<Identity> read_identity(const TlsFolder& folder);

// Checks that the key fits the certificate, that the authority has signed it, that it is valid now,
// and that it names the node. Returns the earliest end of a certificate in its chain. Errors:
// invalid, with the cause.
Result<WallTime> check_node_identity(const Identity& identity, NodeId node);
// The end of the first certificate in the text.
Result<WallTime> end_of(const std::string& certificate);

// The hosts that the folder's certificate names; none if it has none.
std::vector<std::string> hosts_of(const TlsFolder& folder);

// "ends in 12 days" or "has ended", if `end` is less than expiry_notice away. Else empty.
std::string expiry_warning(WallTime end, WallTime now);

}  // namespace rift::access
