#include "rpc/tls.h"

#include <grpc/grpc_security_constants.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/security/tls_credentials_options.h>
#include <grpcpp/server_context.h>
#include <grpcpp/support/channel_arguments.h>
#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <unistd.h>

namespace rift::rpc {
namespace {

namespace tls = grpc::experimental;
using Provider = std::shared_ptr<tls::CertificateProviderInterface>;

constexpr unsigned reread_seconds = 2;

// OpenSSL frees its tables at exit, and crashes a thread of gRPC that still uses them. Only the
// first call to OpenSSL can turn that off, so this one comes before main().
__attribute__((constructor)) void keep_openssl_at_exit() { OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr); }

Provider watch_all(const TlsPaths& paths) {
  return std::make_shared<tls::FileWatcherCertificateProvider>(paths.key, paths.certificate, paths.authority,
                                                               reread_seconds);
}

// Without this, OpenSSL would ask on the terminal.
int refuse_passphrase(char*, int, int, void*) { return -1; }

// The next three are templates, so that each compiles only the calls that this gRPC has.
template <class Options>
Options options_with_identity(const Provider& files) {
  if constexpr (requires { Options::Create(files); }) {
    return *Options::Create(files);  // fails only without a provider
  } else {
    return Options(files);
  }
}

template <class Options>
void watch_files(Options& options, const Provider& files, bool has_identity) {
  if constexpr (requires { options.set_root_certificate_provider(files); }) {
    options.set_root_certificate_provider(files);
    if (has_identity) options.set_identity_certificate_provider(files);
  } else {
    options.set_certificate_provider(files);
    options.watch_root_certs();
    if (has_identity) options.watch_identity_key_cert_pairs();
  }
}

// For a gRPC without this setting, see refuse_tls_1_2() in server/serve.cc.
template <class Options>
void require_tls_1_3(Options& options) {
  if constexpr (requires { options.set_min_tls_version(TLS1_3); }) options.set_min_tls_version(TLS1_3);
}

}  // namespace

std::shared_ptr<grpc::ServerCredentials> server_credentials(const TlsPaths& paths, ClientCertificate wanted) {
  const Provider files = watch_all(paths);
  auto options = options_with_identity<tls::TlsServerCredentialsOptions>(files);
  watch_files(options, files, true);
  require_tls_1_3(options);
  options.set_cert_request_type(wanted == ClientCertificate::required
                                    ? GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY
                                    : GRPC_SSL_REQUEST_CLIENT_CERTIFICATE_AND_VERIFY);
  return tls::TlsServerCredentials(options);
}

std::shared_ptr<grpc::ChannelCredentials> channel_credentials(const TlsFolder& folder) {
  if (!folder.is_set()) return grpc::InsecureChannelCredentials();
  if (::access(folder.certificate().c_str(), F_OK) != 0)
    return channel_credentials(TlsPaths{.authority = folder.authority()});
  return channel_credentials(
      TlsPaths{.authority = folder.authority(), .certificate = folder.certificate(), .key = folder.key()});
}

std::shared_ptr<grpc::ChannelCredentials> channel_credentials(const TlsPaths& paths) {
  tls::TlsChannelCredentialsOptions options;
  const bool has_identity = !paths.certificate.empty();
  const Provider files = has_identity
                             ? watch_all(paths)
                             : std::make_shared<tls::FileWatcherCertificateProvider>(paths.authority, reread_seconds);
  watch_files(options, files, has_identity);
  options.set_certificate_verifier(std::make_shared<tls::HostNameCertificateVerifier>());
  return tls::TlsCredentials(options);
}

void expect_name(grpc::ChannelArguments& arguments, const std::string& name) {
  arguments.SetSslTargetNameOverride(name);
}

bool has_expired(const std::string& path) {
  BIO* const file = BIO_new_file(path.c_str(), "r");
  int expired = 0;
  int valid = 0;
  while (X509* certificate = file != nullptr ? PEM_read_bio_X509(file, nullptr, refuse_passphrase, nullptr) : nullptr) {
    ++(X509_cmp_current_time(X509_get0_notAfter(certificate)) < 0 ? expired : valid);
    X509_free(certificate);
  }
  BIO_free(file);
  ERR_clear_error();
  return expired > 0 && valid == 0;
}

Result<void> check_key(const TlsFolder& folder) {
  const auto read = [](const std::string& path, auto parse) {
    const std::shared_ptr<BIO> file(BIO_new_file(path.c_str(), "r"), BIO_free);
    return file ? parse(file.get(), nullptr, refuse_passphrase, nullptr) : nullptr;
  };
  const std::shared_ptr<X509> certificate(read(folder.certificate(), PEM_read_bio_X509), X509_free);
  const std::shared_ptr<EVP_PKEY> key(read(folder.key(), PEM_read_bio_PrivateKey), EVP_PKEY_free);
  const bool fits = certificate && key && X509_check_private_key(certificate.get(), key.get()) == 1;
  ERR_clear_error();
  if (!certificate) return fail(Code::invalid, folder.certificate() + " contains no certificate in PEM format");
  if (!key) return fail(Code::invalid, folder.key() + " contains no unencrypted private key in PEM format");
  if (!fits) return fail(Code::invalid, folder.key() + " is the key of another certificate");
  return {};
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
