// OpenSSL's settings for the ports of a node.
#pragma once

#include <memory>

#include "access/certificates.h"

struct ssl_ctx_st;

namespace rift::server {

using TlsContext = std::shared_ptr<ssl_ctx_st>;

// For the Redis and HTTP ports. gRPC uses the same OpenSSL, so it accepts what this accepts.
// Errors: invalid, with OpenSSL's reason.
Result<TlsContext> make_tls_context(const access::Identity& identity);

// Makes every TLS server of this process ignore session tickets, because a resumed session skips
// all checks of the client's certificate. Call it once, before the first server starts.
void refuse_resumed_sessions();

}  // namespace rift::server
