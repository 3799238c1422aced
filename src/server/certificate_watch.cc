#include "server/certificate_watch.h"

#include "access/certificates.h"
#include "server/preflight.h"

namespace rift::server {

void CertificateWatch::note_who_expires() {
  if (!config_.tls.is_set()) return;
  if (const auto identity = access::read_identity(config_.tls))
    ca_expires_first_ = end_.load() < access::end_of(identity->own.certificate).value_or(WallTime());
}

void CertificateWatch::look(WallTime now) {
  if (!config_.tls.is_set()) return;
  const auto found = check_certificate(config_);
  failures_ = found ? 0 : failures_ + 1;
  const std::string trouble = found ? "" : found.error().detail;
  if (std::exchange(trouble_, trouble) != trouble && !found) LOG_ERROR(log_, "server.certificate", "{}", trouble);
  if (found && end_.exchange(*found) != *found) {
    LOG_INFO(log_, "server.certificate", "the certificate was renewed; new connections use it");
    next_warning_ = {};
    note_who_expires();
  }
  const std::string warning = access::expiry_warning(end_, now);
  if (warning.empty() || now < next_warning_) return;
  next_warning_ = now + std::chrono::days(1);
  if (ca_expires_first_) {
    LOG_WARN(log_, "server.certificate", "the CA certificate {}; {}", warning, access::change_authority_hint);
    return;
  }
  LOG_WARN(log_, "server.certificate", "the certificate {}; renew it: rift certs node {} --out {}", warning,
           to_string(config_.node), config_.tls.path);
}

}  // namespace rift::server
