#include "rpc/tls.h"

#include <grpc/grpc_security_constants.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/security/tls_credentials_options.h>
#include <grpcpp/server_context.h>
#include <grpcpp/support/channel_arguments.h>
#include <openssl/crypto.h>
#include <unistd.h>

namespace rift::rpc {
namespace {

namespace tls = grpc::experimental;

constexpr unsigned reread_seconds = 2;

// OpenSSL frees its tables at exit, and crashes a thread of gRPC that still uses them. Only the
// first call to OpenSSL can turn that off, so this one comes before main().
__attribute__((constructor)) void keep_openssl_at_exit() { OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr); }

std::shared_ptr<tls::CertificateProviderInterface> watch_all(const TlsFolder& folder) {
  return std::make_shared<tls::FileWatcherCertificateProvider>(folder.key(), folder.certificate(), folder.authority(),
                                                               reread_seconds);
}

}  // namespace

std::shared_ptr<grpc::ServerCredentials> server_credentials(const TlsFolder& folder, ClientCertificate wanted) {
  if (!folder.is_set()) return grpc::InsecureServerCredentials();
  tls::TlsServerCredentialsOptions options(watch_all(folder));
  options.watch_root_certs();
  options.watch_identity_key_cert_pairs();
  options.set_cert_request_type(wanted == ClientCertificate::required
                                    ? GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY
                                    : GRPC_SSL_REQUEST_CLIENT_CERTIFICATE_AND_VERIFY);
  return tls::TlsServerCredentials(options);
}

std::shared_ptr<grpc::ChannelCredentials> channel_credentials(const TlsFolder& folder) {
  if (!folder.is_set()) return grpc::InsecureChannelCredentials();
  tls::TlsChannelCredentialsOptions options;
  if (::access(folder.certificate().c_str(), F_OK) == 0) {
    options.set_certificate_provider(watch_all(folder));
    options.watch_identity_key_cert_pairs();
  } else {
    options.set_certificate_provider(
        std::make_shared<tls::FileWatcherCertificateProvider>(folder.authority(), reread_seconds));
  }
  options.watch_root_certs();
  options.set_certificate_verifier(std::make_shared<tls::HostNameCertificateVerifier>());
  return tls::TlsCredentials(options);
}

void expect_name(grpc::ChannelArguments& arguments, const std::string& name) {
  arguments.SetSslTargetNameOverride(name);
}

std::vector<std::string> certified_names(const grpc::ServerContext& context) {
  std::vector<std::string> names;
  const auto authenticated = context.auth_context();
  if (authenticated == nullptr) return names;
  for (const grpc::string_ref& name : authenticated->FindPropertyValues(GRPC_PEER_DNS_PROPERTY_NAME))
    names.emplace_back(name.data(), name.size());
  return names;
}

}  // namespace rift::rpc
