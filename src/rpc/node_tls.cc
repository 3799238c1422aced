#include "rpc/node_tls.h"

#include <fcntl.h>
#include <grpc/grpc_security_constants.h>
#include <grpcpp/security/auth_context.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <ctime>

#include "base/wall.h"

namespace rift::rpc {
namespace {

constexpr std::size_t known_chains_max = 1024;

std::string path_of(const Socket& file) { return "/proc/self/fd/" + std::to_string(file.get()); }

Failed cannot_copy() {
  return fail(Code::io,
              std::string("cannot pass the TLS files to gRPC through /proc/self/fd: ") + std::strerror(errno));
}

Result<Socket> file_in_memory(const std::string& text) {
  Socket file(::memfd_create("rift-tls", MFD_CLOEXEC));
  if (file.get() < 0 || ::write(file.get(), text.data(), text.size()) != std::ssize(text) ||
      ::access(path_of(file).c_str(), R_OK) != 0)
    return cannot_copy();
  return file;
}

std::shared_ptr<STACK_OF(X509)> certificates_in(const std::string& pem) {
  std::shared_ptr<STACK_OF(X509)> all(sk_X509_new_null(), [](STACK_OF(X509) * it) { sk_X509_pop_free(it, X509_free); });
  const std::shared_ptr<BIO> reader(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), BIO_free);
  while (X509* one = PEM_read_bio_X509_AUX(reader.get(), nullptr, nullptr, nullptr)) sk_X509_push(all.get(), one);
  return all;
}

// gRPC tells which certificates were shown, but not which chain it has built from them.
WallTime verified_end(const std::string& shown_pem, const std::string& authority_pem) {
  const auto shown = certificates_in(shown_pem);
  const auto trusted = certificates_in(authority_pem);
  const std::shared_ptr<X509_STORE> store(X509_STORE_new(), X509_STORE_free);
  for (int i = 0; i < sk_X509_num(trusted.get()); ++i)
    X509_STORE_add_cert(store.get(), sk_X509_value(trusted.get(), i));
  const std::shared_ptr<X509_STORE_CTX> check(X509_STORE_CTX_new(), X509_STORE_CTX_free);
  const bool is_valid =
      X509_STORE_CTX_init(check.get(), store.get(), sk_X509_value(shown.get(), 0), shown.get()) == 1 &&
      X509_verify_cert(check.get()) == 1;
  ERR_clear_error();
  return is_valid ? chain_end(X509_STORE_CTX_get0_chain(check.get())) : WallTime();
}

}  // namespace

WallTime chain_end(const stack_st_X509* chain) {
  WallTime end = WallTime::max();
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    std::tm parts{};
    ASN1_TIME_to_tm(X509_get0_notAfter(sk_X509_value(chain, i)), &parts);
    end = std::min(end, WallTime(std::chrono::seconds(::timegm(&parts))));
  }
  return end;
}

Result<std::shared_ptr<NodeTls>> NodeTls::create(const Pem& pem) {
  auto tls = std::make_shared<NodeTls>();
  TRY(tls->replace(pem));
  return tls;
}

Result<void> NodeTls::replace(const Pem& pem) {
  std::array<Socket, 3> fresh;
  fresh[0] = TRY(file_in_memory(pem.authority));
  fresh[1] = TRY(file_in_memory(pem.certificate));
  fresh[2] = TRY(file_in_memory(pem.key));
  const Lock lock(mutex_);
  for (std::size_t i = 0; i < fresh.size(); ++i) {
    if (copies_[i].get() < 0) {
      copies_[i] = std::move(fresh[i]);
    } else if (::dup3(fresh[i].get(), copies_[i].get(), O_CLOEXEC) < 0) {
      return cannot_copy();
    }
  }
  authority_ = pem.authority;
  ends_.clear();
  return {};
}

TlsPaths NodeTls::paths() const {
  const Lock lock(mutex_);
  return {.authority = path_of(copies_[0]), .certificate = path_of(copies_[1]), .key = path_of(copies_[2])};
}

WallTime NodeTls::end_of(const grpc::AuthContext& other) {
  std::string shown;
  for (const char* name : {GRPC_X509_PEM_CERT_PROPERTY_NAME, GRPC_X509_PEM_CERT_CHAIN_PROPERTY_NAME}) {
    for (const grpc::string_ref& pem : other.FindPropertyValues(name)) shown.append(pem.data(), pem.size());
  }
  if (shown.empty()) return WallTime::max();
  const Lock lock(mutex_);
  if (ends_.size() >= known_chains_max && !ends_.contains(shown)) ends_.erase(ends_.begin());
  WallTime& end = ends_[shown];
  // A renewed CA certificate may give the same certificate another chain.
  if (end <= wall_now()) end = verified_end(shown, authority_);
  return end;
}

}  // namespace rift::rpc
