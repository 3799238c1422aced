#include "client/channel.h"

#include <absl/synchronization/mutex.h>
#include <fmt/core.h>
#include <grpcpp/client_context.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/support/channel_arguments.h>

#include <algorithm>
#include <cstring>
#include <fstream>

#include <unistd.h>

#include "base/address.h"
#include "base/limits.h"
#include "rpc/keepalive.h"
#include "rpc/tls.h"

namespace rift::client {
namespace {

// Despite its name, gRPC's minimum back-off is only the time limit of a connection attempt, which
// takes two round trips.
constexpr int attempt_ms = 3000;

rpc::Keepalive keepalive(Traffic traffic) {
  switch (traffic) {
    case Traffic::any:
      return {};
    case Traffic::small:
      // A round trip longer than the timeout looks like silence. Our servers accept such frequent
      // pings (rpc/keepalive.cc); by default, gRPC's close the connection.
      return {.time_ms = 500, .timeout_ms = 1000};
  }
  return {};
}

constexpr std::size_t token_bytes_max = 256;

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  return value != nullptr ? value : "";
}

Result<void> check_readable(const std::string& path, const char* what) {
  if (std::ifstream(path)) return {};
  return fail(Code::invalid, fmt::format("cannot read {} ({}): {}", path, what, std::strerror(errno)));
}

// Editors and shells add a line end or a byte order mark, or write UTF-16. A token is ASCII, so
// all of that can simply be left out.
std::string only_token(std::string text) {
  std::erase_if(text, [](char c) { return c <= ' ' || c > '~'; });
  return text;
}

Result<std::string> token_of_environment() {
  const std::string path = variable("RIFT_TOKEN_FILE");
  if (!variable("RIFT_TOKEN").empty() || path.empty()) return variable("RIFT_TOKEN");
  TRY(check_readable(path, "RIFT_TOKEN_FILE"));
  std::string text(4 * token_bytes_max, '\0');
  std::ifstream(path).read(text.data(), std::ssize(text));
  if (only_token(text).empty()) return fail(Code::invalid, path + " (RIFT_TOKEN_FILE) contains no token");
  return text;
}

}  // namespace

Result<Dialer> Dialer::create(Credentials credentials) {
  Dialer dialer;
  if (credentials.uses_environment) {
    if (credentials.token.empty()) credentials.token = TRY(token_of_environment());
    if (credentials.tls.empty()) credentials.tls = variable("RIFT_TLS");
  }
  dialer.token_ = only_token(credentials.token);
  if (dialer.token_.size() > token_bytes_max)
    return fail(Code::invalid, "the access token is too long; use the token printed by `rift auth add`");
  const TlsFolder folder{credentials.tls};
  if (!folder.is_set()) return dialer;
  TRY(check_readable(folder.authority(), "the CA certificate in the TLS directory"));
  if (::access(folder.certificate().c_str(), F_OK) == 0) {
    TRY(check_readable(folder.certificate(), "the certificate in the TLS directory"));
    TRY(check_readable(folder.key(), "the certificate's private key"));
    TRY(rpc::check_key(folder));
  }
  if (rpc::has_expired(folder.authority()))
    return fail(Code::invalid, "the CA certificate " + folder.authority() + " has expired");
  if (rpc::has_expired(folder.certificate()))
    return fail(Code::invalid, "the certificate " + folder.certificate() + " has expired; renew it with `rift certs`");
  dialer.tls_ = rpc::channel_credentials(folder);
  return dialer;
}

void Dialer::authorize(grpc::ClientContext& call, const std::string& address) const {
  if (!token_.empty() && (tls_ || is_loopback(address))) call.AddMetadata("authorization", "Bearer " + token_);
}

std::shared_ptr<grpc::Channel> Dialer::channel(const std::string& address, Traffic traffic) const {
  // Debian's absl checks the order of locks. That costs 5 % of a busy polling thread: turn it off.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  grpc::ChannelArguments arguments;
  arguments.SetMaxReceiveMessageSize(static_cast<int>(limits::grpc_message_bytes_max));
  arguments.SetMaxSendMessageSize(static_cast<int>(limits::grpc_message_bytes_max));
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 100);
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, attempt_ms);
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 500);
  arguments.SetInt(GRPC_ARG_DNS_MIN_TIME_BETWEEN_RESOLUTIONS_MS, 500);  // the default is 30 s
  rpc::set_keepalive(arguments, keepalive(traffic));
  // Do not share connections between the clients of a process: each may simulate a separate client.
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetInt(GRPC_ARG_ENABLE_CHANNELZ, 0);
  if (tls_) rpc::expect_name(arguments, any_node_name);
  return grpc::CreateCustomChannel(address, tls_ ? tls_ : grpc::InsecureChannelCredentials(), arguments);
}

}  // namespace rift::client
