// How a node guards its ports: its certificate, and the checks that all listeners make. It is
// decided once, before the store is opened.
#pragma once

#include <memory>

#include "access/gate.h"
#include "base/log.h"
#include "server/certificate_watch.h"
#include "server/config.h"
#include "server/preflight.h"

namespace rift::server {

struct Security {
  Preflight preflight;
  std::unique_ptr<CertificateWatch> certificate;
  access::Gate::Options gate;
};

// Warns in the log if the node is open to strangers. Returns the errors of check_before_start().
// `config` and `log` must outlive the result.
Result<Security> decide_security(const Config& config, Log& log);

}  // namespace rift::server
