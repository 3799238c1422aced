// What a node checks before it opens its store: that no newer release has written the data, that
// its certificate is its own, and that it is open to strangers only if somebody has said so.
// `rift config check` makes the same checks. Blocks.
#pragma once

#include "kv/admin.h"
#include "server/config.h"
#include "server/tls_context.h"

namespace rift::server {

// The number of the stored format that this release writes (tests/compat).
constexpr int stored_format = 10;

// The content of a TLS folder that every port can use.
struct CheckedTls {
  access::Identity identity{};
  TlsContext context{};
  WallTime end{};  // the earliest in its chain
};

struct Preflight {
  Exposure exposure = Exposure::loopback;
  CheckedTls tls{};
  // A release without TLS has run this node on exposed addresses. It goes on without
  // node.insecure, so that an upgrade does not stop it.
  bool is_inherited = false;
};

// Changes nothing. Errors: invalid, with the remedy.
Result<Preflight> check_before_start(const Config& config);
// Writes the file `format` of the data folder. Call it once the store is open.
Result<void> mark_data_folder(const Config& config, const Preflight& checked);

// Reads the node's TLS folder again.
Result<CheckedTls> check_certificate(const Config& config);

}  // namespace rift::server
