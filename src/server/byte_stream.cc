#include "server/byte_stream.h"

#include <sys/socket.h>

#include <cerrno>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "base/assert.h"
#include "base/wall.h"
#include "rpc/node_tls.h"

namespace rift::server {
namespace {

using State = ByteStream::Progress::State;

ByteStream::Progress progress_of(ssize_t result) {
  if (result > 0) return {.bytes = static_cast<std::size_t>(result)};
  if (result == 0) return {.state = State::ended};
  return {.state = errno == EAGAIN || errno == EINTR ? State::open : State::broken};
}

// A handshake fits into the buffer of a new socket, and TLS 1.3 has no second one. So a read waits
// only for input, and a write only for room.
State state_after_failure(SSL* tls, int awaited) {
  const int error = SSL_get_error(tls, 0);
  ERR_clear_error();
  return error == awaited ? State::open : error == SSL_ERROR_ZERO_RETURN ? State::ended : State::broken;
}

}  // namespace

ByteStream::Progress ByteStream::read(std::span<char> buffer) {
  if (!tls_) return progress_of(::recv(descriptor_, buffer.data(), buffer.size(), 0));
  ASSERT(buffer.size() >= read_bytes_min);
  Progress progress;
  for (std::size_t more = 0; buffer.size() - progress.bytes >= read_bytes_min; progress.bytes += more) {
    if (SSL_read_ex(tls_.get(), buffer.data() + progress.bytes, buffer.size() - progress.bytes, &more) == 1) continue;
    progress.state = state_after_failure(tls_.get(), SSL_ERROR_WANT_READ);
    break;
  }
  if (!is_secured() && (progress.bytes > 0 || SSL_is_init_finished(tls_.get()) == 1))
    certificate_end_ = rpc::chain_end(SSL_get0_verified_chain(tls_.get()));
  if (certificate_end() <= wall_now()) return {.state = State::broken};
  return progress;
}

ByteStream::Progress ByteStream::write(ByteView bytes) {
  if (!tls_) return progress_of(::send(descriptor_, bytes.data(), bytes.size(), MSG_NOSIGNAL));
  if (certificate_end() <= wall_now()) return {.state = State::broken};
  Progress progress;
  for (std::size_t more = 0; progress.bytes < bytes.size(); progress.bytes += more) {
    if (SSL_write_ex(tls_.get(), bytes.data() + progress.bytes, bytes.size() - progress.bytes, &more) == 1) continue;
    progress.state = state_after_failure(tls_.get(), SSL_ERROR_WANT_WRITE);
    break;
  }
  return progress;
}

void ByteStream::end_output() {
  if (tls_) SSL_shutdown(tls_.get());
  ERR_clear_error();
  ::shutdown(descriptor_, SHUT_WR);
}

std::vector<std::string> ByteStream::certified_names() const {
  const X509* certificate = tls_ ? SSL_get0_peer_certificate(tls_.get()) : nullptr;
  if (certificate == nullptr) return {};
  const std::shared_ptr<GENERAL_NAMES> all(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)),
      GENERAL_NAMES_free);
  std::vector<std::string> names;
  for (int i = 0; i < sk_GENERAL_NAME_num(all.get()); ++i) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(all.get(), i);
    if (name->type != GEN_DNS) continue;
    names.emplace_back(reinterpret_cast<const char*>(ASN1_STRING_get0_data(name->d.dNSName)),
                       static_cast<std::size_t>(ASN1_STRING_length(name->d.dNSName)));
  }
  return names;
}

void StreamMaker::use(TlsContext context) {
  const Lock lock(current_->mutex);
  current_->context = std::move(context);
}

Result<ByteStream> StreamMaker::accept(int descriptor) {
  const Lock lock(current_->mutex);
  if (!current_->context) return ByteStream(descriptor, nullptr);
  std::shared_ptr<SSL> tls(SSL_new(current_->context.get()), SSL_free);
  if (!tls || SSL_set_fd(tls.get(), descriptor) != 1)
    return fail(Code::io, "cannot allocate memory for a TLS connection");
  SSL_set_accept_state(tls.get());
  return ByteStream(descriptor, std::move(tls));
}

}  // namespace rift::server
