#include "server/tls_context.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include "base/assert.h"

namespace rift::server {
namespace {

// Without this, OpenSSL would ask on the terminal.
int refuse_passphrase(char*, int, int, void*) { return -1; }

std::shared_ptr<BIO> pem_reader(const std::string& pem) {
  return {BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), BIO_free};
}

std::vector<std::shared_ptr<X509>> certificates_in(const std::string& pem) {
  std::vector<std::shared_ptr<X509>> all;
  const auto reader = pem_reader(pem);
  while (X509* one = PEM_read_bio_X509_AUX(reader.get(), nullptr, refuse_passphrase, nullptr))
    all.emplace_back(one, X509_free);
  ERR_clear_error();
  return all;
}

Failed cannot_use(const char* what) {
  const char* reason = ERR_reason_error_string(ERR_get_error());
  ERR_clear_error();
  return fail(Code::invalid,
              fmt::format("OpenSSL cannot use {}: {}", what, reason != nullptr ? reason : "no reason given"));
}

Result<void> use_identity(SSL_CTX* context, const access::Identity& identity) {
  for (const auto& authority : certificates_in(identity.authority)) {
    if (X509_STORE_add_cert(SSL_CTX_get_cert_store(context), authority.get()) != 1) return cannot_use("ca.crt");
  }
  const auto chain = certificates_in(identity.own.certificate);
  if (chain.empty() || SSL_CTX_use_certificate(context, chain.front().get()) != 1) return cannot_use("tls.crt");
  for (std::size_t i = 1; i < chain.size(); ++i) {
    if (SSL_CTX_add1_chain_cert(context, chain[i].get()) != 1) return cannot_use("tls.crt");
  }
  const std::shared_ptr<EVP_PKEY> key(
      PEM_read_bio_PrivateKey(pem_reader(identity.own.key).get(), nullptr, refuse_passphrase, nullptr), EVP_PKEY_free);
  if (!key || SSL_CTX_use_PrivateKey(context, key.get()) != 1 || SSL_CTX_check_private_key(context) != 1)
    return cannot_use("tls.key");
  return {};
}

SSL_TICKET_RETURN ignore_ticket(SSL*, SSL_SESSION*, const unsigned char*, std::size_t, SSL_TICKET_STATUS, void*) {
  return SSL_TICKET_RETURN_IGNORE;
}

void on_new_context(void* context, void*, CRYPTO_EX_DATA*, int, long, void*) {
  SSL_CTX_set_session_ticket_cb(static_cast<SSL_CTX*>(context), nullptr, ignore_ticket, nullptr);
}

}  // namespace

Result<TlsContext> make_tls_context(const access::Identity& identity) {
  TlsContext context(SSL_CTX_new(TLS_server_method()), SSL_CTX_free);
  SSL_CTX* const made = context.get();
  if (made == nullptr || SSL_CTX_set_min_proto_version(made, TLS1_3_VERSION) != 1) return cannot_use("TLS 1.3");
  TRY(use_identity(made, identity));
  SSL_CTX_set_verify(made, SSL_VERIFY_PEER, nullptr);  // a client need not have a certificate
  SSL_CTX_set_num_tickets(made, 0);
  SSL_CTX_set_options(made, SSL_OP_IGNORE_UNEXPECTED_EOF);  // both protocols mark their own ends
  SSL_CTX_set_mode(made,
                   SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS);
  return context;
}

// gRPC has no such setting, and hides its contexts. But OpenSSL announces each new one.
void refuse_resumed_sessions() {
  const int index = SSL_CTX_get_ex_new_index(0, nullptr, on_new_context, nullptr, nullptr);
  ASSERT(index >= 0);
}

}  // namespace rift::server
