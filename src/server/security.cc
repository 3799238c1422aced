#include "server/security.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace rift::server {

Result<Security> decide_security(const Config& config, Log& log) {
  Security security;
  security.preflight = TRY(check_before_start(config));
  security.certificate = TRY(CertificateWatch::create(config, log, security.preflight.tls));
  security.gate = {.is_closed = config.tls.is_set(), .requests_per_second_max = config.client_rate};
  if (security.preflight.exposure != Exposure::insecure) return security;
  LOG_WARN(log, "server.insecure",
           "TLS and authentication are off: anyone who can reach {} can read and delete all data{}",
           fmt::join(exposed_listeners(config), " or "),
           security.preflight.is_inherited
               ? ". The node started only because its data directory comes from a release without TLS. Set node.tls to "
                 "secure it, or node.insecure = true to accept the risk"
               : "");
  return security;
}

}  // namespace rift::server
