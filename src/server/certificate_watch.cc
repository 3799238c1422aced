#include "server/certificate_watch.h"

#include "access/certificates.h"

namespace rift::server {
namespace {

rpc::NodeTls::Pem pem_of(const access::Identity& identity) {
  return {.authority = identity.authority, .certificate = identity.own.certificate, .key = identity.own.key};
}

}  // namespace

Result<std::unique_ptr<CertificateWatch>> CertificateWatch::create(const Config& config, Log& log,
                                                                   const CheckedTls& first) {
  std::unique_ptr<CertificateWatch> watch(new CertificateWatch(config, log));
  if (!config.tls.is_set()) return watch;
  watch->grpc_ = TRY(rpc::NodeTls::create(pem_of(first.identity)));
  watch->adopt(first);
  return watch;
}

CertificateWatch::Report CertificateWatch::report() const {
  const Lock lock(mutex_);
  return report_;
}

void CertificateWatch::adopt(const CheckedTls& tls) {
  streams_.use(tls.context);
  in_use_ = pem_of(tls.identity);
  const WallTime own_end = access::end_of(in_use_.certificate).value_or(WallTime());
  const Lock lock(mutex_);
  report_ = {.end = tls.end, .ca_expires_first = tls.end < own_end};
}

Result<void> CertificateWatch::reload() {
  const CheckedTls tls = TRY(check_certificate(config_));
  const rpc::NodeTls::Pem pem = pem_of(tls.identity);
  if (const Report last = report(); pem == in_use_ && last.failures == 0 && last.end == tls.end) return {};
  TRY(grpc_->replace(pem));
  LOG_INFO(log_, "server.certificate", "{}",
           pem.certificate == in_use_.certificate ? "the files in node.tls were reloaded"
                                                  : "the certificate was renewed; new connections use it");
  adopt(tls);
  next_warning_ = {};
  return {};
}

void CertificateWatch::look(WallTime now) {
  if (!config_.tls.is_set()) return;
  if (const auto reloaded = reload(); !reloaded) {
    const std::string& trouble = reloaded.error().detail;
    if (trouble != report().trouble)
      LOG_ERROR(log_, "server.certificate",
                "the reload failed: {}; all ports keep the previous files, but the node would fail to restart",
                trouble);
    const Lock lock(mutex_);
    ++report_.failures;
    report_.trouble = trouble;
  }
  warn_of_expiry(now);
}

void CertificateWatch::warn_of_expiry(WallTime now) {
  const Report current = report();
  const std::string warning = access::expiry_warning(current.end, now);
  if (warning.empty() || now < next_warning_) return;
  next_warning_ = now + std::chrono::days(1);
  if (current.ca_expires_first) {
    LOG_WARN(log_, "server.certificate", "the CA certificate {}; {}", warning, access::change_authority_hint);
    return;
  }
  LOG_WARN(log_, "server.certificate", "the certificate {}; renew it: rift certs node {} --out {}", warning,
           to_string(config_.node), config_.tls.path);
}

}  // namespace rift::server
