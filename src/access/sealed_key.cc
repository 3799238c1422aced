#include "access/sealed_key.h"

#include <memory>

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>

namespace rift::access {
namespace {

// Without a cipher, the result is not encrypted.
Result<std::string> rewrite_key(const std::string& pem, const std::string& secret, const EVP_CIPHER* cipher) {
  std::string passphrase;  // OpenSSL wants one without a zero byte
  for (const char byte : secret) passphrase += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  const std::shared_ptr<BIO> in(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), BIO_free);
  const std::shared_ptr<BIO> out(BIO_new(BIO_s_mem()), BIO_free);
  const std::shared_ptr<EVP_PKEY> key(PEM_read_bio_PrivateKey(in.get(), nullptr, nullptr, passphrase.data()),
                                      EVP_PKEY_free);
  const bool is_written =
      key && PEM_write_bio_PKCS8PrivateKey(out.get(), key.get(), cipher, nullptr, 0, nullptr, passphrase.data()) == 1;
  ERR_clear_error();
  if (!is_written) return fail(Code::invalid, "the private key is damaged, or was encrypted with another secret");
  char* data = nullptr;
  const long size = BIO_get_mem_data(out.get(), &data);
  return std::string(data, static_cast<std::size_t>(size));
}

}  // namespace

Result<std::string> seal_key(const std::string& key, const std::string& secret) {
  return rewrite_key(key, secret, EVP_aes_256_cbc());
}

Result<std::string> unseal_key(const std::string& sealed, const std::string& secret) {
  return rewrite_key(sealed, secret, nullptr);
}

}  // namespace rift::access
